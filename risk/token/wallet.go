package token

import (
	"encoding/hex"
	"strings"

	"golang.org/x/crypto/sha3"
)

var (
	errWalletChain       = newIdentifierError("does not specify a chain or wallet operator; use the format chain:address or operator:number, as in ltc:… or kplus:…")
	errWalletName        = newIdentifierError("has an invalid chain name; use the format chain:address, as in btc:…, where chain is a short name of letters, digits and hyphens")
	errWalletForm        = newIdentifierError("is not an address on this chain; check the address and the chain")
	errAssetWithoutChain = newIdentifierError("specifies an asset that exists on several chains, and the chain cannot be inferred from the address; replace the asset name with the chain name")
	errWalletChars       = newIdentifierError("has invalid characters in its address; use only letters and digits")
	errBase58Check       = newIdentifierError("fails its checksum (base58check); check the characters, including their case")
	errBech32Check       = newIdentifierError("fails its checksum (bech32); check the characters")
	errEIP55             = newIdentifierError("fails its checksum (EIP-55); check the characters, or write the address in lower case")
)

// firstReleaseChains maps the name of a blockchain or asset to the chain name used in listings. All
// Ethereum-compatible (EVM) chains map to eth, because a wallet has the same address on each. An
// asset that exists on several chains maps to "", and its chain is inferred from the address. A name
// that is not in the map is used as is, unless the address is an EVM address.
var firstReleaseChains = map[string]string{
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

// base58Versions maps each chain to the version bytes that begin its base58check addresses. The
// values come from each chain's source code (for Bitcoin, chainparams.cpp).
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

// Litecoin script addresses originally used Bitcoin's version byte, and now have their own.
const litecoinOldScript, litecoinScript = "\x05", "\x32"

// segwitPrefixes maps each chain to the prefix of its segregated witness (SegWit) addresses.
var segwitPrefixes = map[string]string{"btc": "bc", "ltc": "ltc", "btg": "btg"}

// normaliseWallet normalises a blockchain wallet to chain:address. It lower-cases the chain name,
// resolves it with firstReleaseChains, and verifies and normalises the address according to the
// chain's rules.
func normaliseWallet(raw string) (string, error) {
	chain, addr, hasChain := strings.Cut(raw, ":")
	if !hasChain {
		chain, addr = "", raw
	}
	chain, addr = strings.ToLower(strings.TrimSpace(chain)), strings.TrimSpace(addr)
	if hasChain && !isChainName(chain) {
		return "", errWalletName
	}
	canonical, isAlias := firstReleaseChains[chain]
	if isAlias {
		chain = canonical
	}
	if chain == "" {
		if chain = inferChain(addr); chain == "" {
			if hasChain {
				return "", errAssetWithoutChain
			}
			return "", errWalletChain
		}
	}
	if isEVM(addr) && base58Versions[chain] == nil {
		chain = "eth"
	}
	addr, err := normaliseChainAddress(chain, addr)
	return chain + ":" + addr, err
}

func isChainName(s string) bool {
	return s != "" && len(s) <= 32 && strings.Trim(s, "abcdefghijklmnopqrstuvwxyz0123456789-") == ""
}

// inferChain infers the chain from the format of an address. It returns "" unless the format is
// specific to one well-known chain.
func inferChain(addr string) string {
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

// normaliseChainAddress verifies an address and returns its normal form.
func normaliseChainAddress(chain, addr string) (string, error) {
	if chain == "eth" {
		return normaliseEVMAddress(addr)
	}
	if prefix := segwitPrefixes[chain]; prefix != "" && strings.HasPrefix(strings.ToLower(addr), prefix+"1") {
		return segwitAddress(prefix, addr)
	}
	if chain == "bch" && len(addr) > 35 {
		return cashAddress(addr)
	}
	versions, isBase58 := base58Versions[chain]
	if !isBase58 || chain == "zec" && !strings.HasPrefix(addr, "t") {
		return validateGenericAddress(addr)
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

// validateGenericAddress validates only the characters of an address, and returns the address
// unchanged.
func validateGenericAddress(addr string) (string, error) {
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

// normaliseEVMAddress returns an address in lower case. In a mixed-case address, the case encodes a
// checksum (EIP-55), which normaliseEVMAddress verifies. It hashes the lower-case digits with
// Keccak-256. A letter must be upper case exactly when the corresponding hex digit of the hash is 8
// or more.
func normaliseEVMAddress(addr string) (string, error) {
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
