package token

import (
	"encoding/base32"
	"encoding/base64"
	"encoding/binary"
	"encoding/hex"
	"strings"

	"golang.org/x/text/unicode/norm"
)

var (
	errChainUnknown = newIdentifierError("specifies a chain that this version does not know, and the chain cannot be inferred from the address; use the short name of a chain (such as btc, tron or sol) or of a wallet operator (such as kplus or ecny)")
	errWalletCheck  = newIdentifierError("fails its checksum; check the characters, including their case")
)

// respellWallet determines the blockchain of an address and returns chain:address in a uniform
// spelling.
func respellWallet(raw string) (string, error) {
	if !isASCII(raw) {
		raw = norm.NFKC.String(raw) // this also changes a full-width colon
	}
	name, addr, hasChain := strings.Cut(raw, ":")
	if !hasChain {
		return respellWalletWithoutColon(raw)
	}
	lowerName, addr := strings.ToLower(strings.TrimSpace(name)), strings.TrimSpace(addr)
	if walletOperators[lowerName] != nil {
		return normaliseOperatorWallet(raw, lowerName, addr)
	}
	if network, account, isCAIP := strings.Cut(addr, ":"); isCAIP && lowerName == "eip155" && isDigits(network) {
		raw, addr = "eth:"+account, account // CAIP-10 names one of the chains that share their addresses
	}
	chain, known := findChain(lowerName)
	if chain == "" {
		chain = inferChain(addr)
	}
	switch {
	case chain == "" && known:
		return "", errAssetWithoutChain // such as USDT, which exists on several chains
	case chain == "":
		return normaliseOperatorWallet(raw, lowerName, addr)
	case isEVM(addr) && base58Versions[chain] == nil:
		chain = "eth"
	}
	respelled := addr
	if respellAddress := addressNormalisers[chain]; respellAddress != nil {
		var err error
		if respelled, err = respellAddress(addr); err != nil {
			return "", err
		}
	}
	if respelled == addr && (lowerName == chain || firstReleaseChains[lowerName] == chain) {
		return raw, nil
	}
	return chain + ":" + respelled, nil
}

// addressNormalisers verify and normalise the addresses of some chains. The general wallet
// normaliser runs afterwards. It handles these chains only in part, and cannot be changed, because
// existing listings depend on its results.
var addressNormalisers = map[string]func(addr string) (string, error){
	"ada": normaliseCardanoAddress, "atom": normaliseBech32Address, "osmo": normaliseBech32Address, "inj": normaliseBech32Address, "tia": normaliseBech32Address,
	"sol": normaliseSolanaAddress, "ton": normaliseTONAddress, "tron": normaliseTronAddress, "xlm": normaliseStellarAddress, "xrp": normaliseRippleAddress,
}

// normaliseBech32Address verifies a Bech32 address (BIP 173) and returns it in lower case.
func normaliseBech32Address(addr string) (string, error) {
	separator := strings.LastIndexByte(addr, '1')
	if separator <= 0 || len(addr)-separator < 8 {
		return "", errWalletForm
	}
	lower, digits, err := bech32Values(addr, separator+1)
	if err != nil {
		return "", err
	}
	if bech32Polymod(lower[:separator], digits) != bech32Sum {
		return "", errBech32Check
	}
	return lower, nil
}

// normaliseCardanoAddress verifies a Bech32 address. It returns addresses in Cardano's legacy
// format unverified.
func normaliseCardanoAddress(addr string) (string, error) {
	if lower := strings.ToLower(addr); strings.HasPrefix(lower, "addr") || strings.HasPrefix(lower, "stake") {
		return normaliseBech32Address(addr)
	}
	return addr, nil
}

// normaliseSolanaAddress verifies an address, which is a public key of 32 bytes in base 58.
func normaliseSolanaAddress(addr string) (string, error) {
	if key, ok := base58(addr); !ok || len(key) != 32 {
		return "", errWalletForm
	}
	return addr, nil
}

// normaliseTronAddress converts a hex-encoded 21-byte address to base 58. It returns other forms
// unchanged, and the general wallet normaliser verifies them.
func normaliseTronAddress(addr string) (string, error) {
	if len(addr) == 42 && addr[:2] == "41" {
		if payload, err := hex.DecodeString(addr); err == nil {
			return encodeBase58Check(payload), nil
		}
	}
	return addr, nil
}

// rippleDigits are the digits of base 58 in the order that the XRP Ledger uses.
const rippleDigits = "rpshnaf39wBUDNEGHJKLM4PQRST7VWXYZ2bcdeCg65jkm8oFqi1tuvAxyz"

// normaliseRippleAddress verifies a classic address, or an address with a tag. The tag identifies
// one customer of an exchange, so it stays in the normal form.
func normaliseRippleAddress(addr string) (string, error) {
	payload, err := decodeRippleAddress(addr)
	if err != nil {
		return "", err
	}
	if isClassic := len(payload) == 21 && payload[0] == 0; !isClassic && !strings.HasPrefix(payload, xAddressVersion) {
		return "", errWalletForm
	}
	return addr, nil
}

func decodeRippleAddress(addr string) (payload string, err error) {
	digits := []byte(addr)
	for i, c := range digits {
		value := strings.IndexByte(rippleDigits, c)
		if value < 0 {
			return "", errWalletForm
		}
		digits[i] = base58Digits[value]
	}
	return base58Check(string(digits))
}

// An X-address consists of its version, the account, a byte that is 1 if there is a tag, and 8 bytes for
// the tag (XLS-5d).
const (
	xAddressVersion = "\x05\x44"
	xAddressBytes   = 2 + 20 + 1 + 8
)

// classicRippleWallet returns the wallet with the classic address of an X-address's account. It returns
// "" for any other wallet.
func classicRippleWallet(value string) (classic string, hasTag bool) {
	if !strings.HasPrefix(value, "xrp:X") {
		return "", false
	}
	payload, err := decodeRippleAddress(value[len("xrp:"):])
	if err != nil || len(payload) != xAddressBytes {
		return "", false
	}
	digits := []byte(encodeBase58Check([]byte("\x00" + payload[2:22])))
	for i, c := range digits {
		digits[i] = rippleDigits[strings.IndexByte(base58Digits, c)]
	}
	return "xrp:" + string(digits), payload[22] != 0
}

// normaliseStellarAddress verifies a base 32 address, which consists of a version, a key and a
// checksum (SEP 23).
func normaliseStellarAddress(addr string) (string, error) {
	upper := strings.ToUpper(addr)
	data, err := base32.StdEncoding.WithPadding(base32.NoPadding).DecodeString(upper)
	if err != nil || len(data) < 35 || strings.IndexByte("GMC", upper[0]) < 0 {
		return "", errWalletForm
	}
	end := len(data) - 2
	if crc16(data[:end]) != binary.LittleEndian.Uint16(data[end:]) {
		return "", errWalletCheck
	}
	return upper, nil
}

// The first byte of a TON address specifies whether undeliverable money bounces back to the sender.
// Every account has a bounceable and a non-bounceable address. The bounceable address is the normal
// form.
const (
	tonBounceable, tonNonBounceable = 0x11, 0x51
	tonBytes                        = 36
)

func normaliseTONAddress(addr string) (string, error) {
	var data [tonBytes]byte
	if chain, account, isRawForm := strings.Cut(addr, ":"); isRawForm {
		id, err := hex.DecodeString(account)
		if err != nil || len(id) != 32 || chain != "0" && chain != "-1" {
			return "", errWalletForm
		}
		if chain == "-1" {
			data[1] = 0xff
		}
		copy(data[2:], id)
		return formatTON(data, tonBounceable), nil
	}
	decoded, err := base64.RawURLEncoding.DecodeString(tonURLSafe.Replace(addr))
	if err != nil || len(decoded) != tonBytes || decoded[0] != tonBounceable && decoded[0] != tonNonBounceable {
		return "", errWalletForm
	}
	copy(data[:], decoded)
	if crc16(data[:34]) != binary.BigEndian.Uint16(data[34:]) {
		return "", errWalletCheck
	}
	return formatTON(data, tonBounceable), nil
}

var tonURLSafe = strings.NewReplacer("+", "-", "/", "_")

func formatTON(data [tonBytes]byte, flag byte) string {
	data[0] = flag
	binary.BigEndian.PutUint16(data[34:], crc16(data[:34]))
	return base64.RawURLEncoding.EncodeToString(data[:])
}

// otherTONSpellings returns the other spellings of a normalised TON address.
func otherTONSpellings(addr string) []string {
	decoded, err := base64.RawURLEncoding.DecodeString(addr)
	if err != nil || len(decoded) != tonBytes {
		return nil
	}
	data := [tonBytes]byte(decoded)
	chain := "0:"
	if data[1] != 0 {
		chain = "-1:"
	}
	nonBounceable := formatTON(data, tonNonBounceable)
	forms := []string{nonBounceable, chain + hex.EncodeToString(data[2:34])}
	for _, text := range []string{addr, nonBounceable} {
		if standard := strings.NewReplacer("-", "+", "_", "/").Replace(text); standard != text {
			forms = append(forms, standard)
		}
	}
	return forms
}

// crc16 returns the CRC-16/XMODEM checksum. It uses no table, so it is slow for long data.
func crc16(data []byte) uint16 {
	sum := uint16(0)
	for _, b := range data {
		sum ^= uint16(b) << 8
		for range 8 {
			if sum&0x8000 != 0 {
				sum = sum<<1 ^ 0x1021
			} else {
				sum <<= 1
			}
		}
	}
	return sum
}
