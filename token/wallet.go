package token

import (
	"encoding/hex"
	"strings"

	"golang.org/x/crypto/sha3"
)

var (
	errWalletChain       = &fault{"does not tell its chain", "write chain:address, or the name and number of a wallet, as in ltc:… or kplus:…", "无法判断所属链或钱包，请按 链:地址 或 钱包名称:编号 填写，如 ltc:…、ecny:…"}
	errWalletName        = &fault{"has a chain that is not a short name of letters, digits and hyphens", "write chain:address, as in btc:…", "链的简称不正确，请按 链:地址 填写"}
	errWalletForm        = &fault{"is not an address of its chain", "check the address and the chain", "不是该链的地址，请核对"}
	errAssetWithoutChain = &fault{"names an asset that is held on several chains, and an address that is of none known", "write the chain's name in the place of the asset's", "该资产存在于多条链上，请填写链的名称"}
	errWalletChars       = &fault{"has an address with characters that none has", "write letters and digits only", "地址含有不允许的字符，请仅填写字母和数字"}
	errBase58Check       = &fault{"fails its checksum (base58check)", "check the characters, also capitals", "地址校验不通过，请核对字符及大小写"}
	errBech32Check       = &fault{"fails its checksum (bech32)", "check the characters", "地址校验不通过，请核对字符及大小写"}
	errEIP55             = &fault{"fails its checksum (EIP-55)", "check the characters, or write the address in lower case", "地址校验不通过，请核对字符及大小写"}
)

// chainOf maps names of chains, and of assets on one chain, to the name under which addresses are
// listed. One key has the same address on every EVM chain, so all these chains are eth, and a
// wallet is one subject everywhere. Assets on several chains have an empty name here; their address
// shows the chain. Other names are the names of their own chains, unless the address is one of EVM.
var chainOf = map[string]string{
	"xbt": "btc", "bitcoin": "btc",
	"ethereum": "eth", "evm": "eth", "eip155": "eth", "etc": "eth",
	"arb": "eth", "arbitrum": "eth", "avax": "eth", "avalanche": "eth", "base": "eth",
	"bnb": "eth", "bsc": "eth", "ftm": "eth", "fantom": "eth", "gnosis": "eth", "xdai": "eth",
	"linea": "eth", "matic": "eth", "op": "eth", "optimism": "eth", "pol": "eth",
	"polygon": "eth", "scroll": "eth", "zksync": "eth",
	"erc20": "eth", "bep20": "eth", "trc20": "tron", "bitcoincash": "bch", "bitcoin-cash": "bch",
	"trx": "tron", "litecoin": "ltc", "dogecoin": "doge", "zcash": "zec", "monero": "xmr",
	"ripple": "xrp", "xrpl": "xrp", "solana": "sol", "verge": "xvg",
	"usdt": "", "usdc": "", "tusd": "", "usdd": "", "dai": "", "busd": "", "weth": "", "wbtc": "",
}

// base58Versions has the first bytes of base58check addresses for each chain, from the source code
// of the chains (for Bitcoin, chainparams.cpp).
var base58Versions = map[string][]string{
	"btc":  {"\x00", "\x05"},
	"bch":  {"\x00", "\x05"},
	"bsv":  {"\x00", "\x05"},
	"btg":  {"\x26", "\x17"},
	"dash": {"\x4c", "\x10"},
	"doge": {"\x1e", "\x16"},
	"ltc":  {"\x30", "\x05", "\x32"},
	"tron": {"\x41"},
	"xvg":  {"\x1e", "\x21"},
	"zec":  {"\x1c\xb8", "\x1c\xbd"},
}

// Scripts of Litecoin first had the same version as those of Bitcoin, and now have another one.
const litecoinOldScript, litecoinScript = "\x05", "\x32"

// segwitPrefixes has the first parts of segregated-witness addresses.
var segwitPrefixes = map[string]string{"btc": "bc", "ltc": "ltc", "btg": "btg"}

// wallet returns chain:address. The chain has its name from chainOf in lower case. The address is
// in the normal form of its chain, and its checksum is verified.
func wallet(raw string) (string, error) {
	chain, addr, named := strings.Cut(raw, ":")
	if !named {
		chain, addr = "", raw
	}
	chain, addr = strings.ToLower(strings.TrimSpace(chain)), strings.TrimSpace(addr)
	if named && !isChainName(chain) {
		return "", errWalletName
	}
	known, alias := chainOf[chain]
	if alias {
		chain = known
	}
	if chain == "" {
		if chain = chainByForm(addr); chain == "" {
			if named {
				return "", errAssetWithoutChain
			}
			return "", errWalletChain
		}
	}
	if isEVM(addr) && base58Versions[chain] == nil {
		chain = "eth"
	}
	addr, err := onChain(chain, addr)
	return chain + ":" + addr, err
}

func isChainName(s string) bool {
	return s != "" && len(s) <= 32 && strings.Trim(s, "abcdefghijklmnopqrstuvwxyz0123456789-") == ""
}

// chainByForm returns the chain of an address without a chain, if its form is used by one
// well-known chain only.
func chainByForm(addr string) string {
	switch {
	case isEVM(addr):
		return "eth"
	case strings.HasPrefix(strings.ToLower(addr), "bc1"):
		return "btc"
	case len(addr) == 34 && addr[0] == 'T':
		return "tron"
	case len(addr) >= 25 && len(addr) <= 35 && (addr[0] == '1' || addr[0] == '3'):
		return "btc"
	default:
		return ""
	}
}

// onChain verifies an address and returns its normal form.
func onChain(chain, addr string) (string, error) {
	if chain == "eth" {
		return evmAddress(addr)
	}
	if prefix := segwitPrefixes[chain]; prefix != "" && strings.HasPrefix(strings.ToLower(addr), prefix+"1") {
		return segwitAddress(prefix, addr)
	}
	if chain == "bch" && len(addr) > 35 {
		return cashAddress(addr)
	}
	versions, checked := base58Versions[chain]
	if !checked || chain == "zec" && !strings.HasPrefix(addr, "t") {
		return genericAddress(addr)
	}
	payload, err := base58Check(addr)
	if err != nil {
		return "", err
	}
	for _, version := range versions {
		if strings.HasPrefix(payload, version) && len(payload) == len(version)+20 {
			if chain == "ltc" && version == litecoinOldScript {
				return encodeBase58Check([]byte(litecoinScript + payload[1:])), nil
			}
			return addr, nil
		}
	}
	return "", errWalletForm
}

// genericAddress returns the address of an unknown chain unchanged.
func genericAddress(addr string) (string, error) {
	for i := range len(addr) {
		if c := addr[i]; !isUnreserved(c) && c != ':' && c != '/' && c != '+' && c != '=' {
			return "", errWalletChars
		}
	}
	if addr == "" {
		return "", errWalletForm
	}
	return addr, nil
}

func isEVM(addr string) bool {
	if len(addr) != 42 || addr[0] != '0' || addr[1]|0x20 != 'x' {
		return false
	}
	_, err := hex.DecodeString(addr[2:])
	return err == nil
}

// evmAddress returns an address in lower case. If it has mixed case, this is a checksum: a letter
// is a capital if the Keccak-256 of the digits in lower case has a value of 8 or more at this place
// (EIP-55).
func evmAddress(addr string) (string, error) {
	if !isEVM(addr) {
		return "", errWalletForm
	}
	digits := addr[2:]
	lower := strings.ToLower(digits)
	if digits == lower || digits == strings.ToUpper(digits) {
		return "0x" + lower, nil
	}
	keccak := sha3.NewLegacyKeccak256()
	keccak.Write([]byte(lower))
	sum := keccak.Sum(nil)
	for i := range len(digits) {
		if nibble := sum[i/2] >> (4 - i%2*4) & 15; !isDigit(lower[i]) && (nibble >= 8) != isCapital(digits[i]) {
			return "", errEIP55
		}
	}
	return "0x" + lower, nil
}
