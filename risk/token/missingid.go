package token

import (
	"crypto/md5"
	"crypto/sha1"
	"crypto/sha256"
	"crypto/sha512"
	"encoding/base64"
	"encoding/hex"
	"strings"

	"golang.org/x/text/unicode/norm"

	"github.com/risknet/risknet/risk"
)

// LacksID reports whether a program has built an identifier around an id that it did not have, as in
// wechatpay:APPID.null or the MD5 of an empty device id. Such a value identifies nobody, but it has tokens and can be
// listed; see [WhyNonIdentifying] for the values that cannot. value may be raw. LacksID does not allocate.
func LacksID(kind risk.Kind, value string) bool {
	const kindsWithFreeIDs risk.KindSet = 1<<risk.KindAccount | 1<<risk.KindWallet | 1<<risk.KindDevice
	if !kindsWithFreeIDs.Has(kind) {
		return false
	}
	value = strings.TrimSpace(value)
	start := len(value)
	for start > 0 && value[start-1] != '.' && value[start-1] != ':' && value[start-1] != '/' {
		start--
	}
	id := value[start:]
	if kind == risk.KindWallet && strings.Trim(id, "0") == "" {
		return true
	}
	return isMissingWord(id) || hasEmptyHashPrefix(id) || start > 0 && kind == risk.KindDevice && hasEmptyHashPrefix(value)
}

// isMissingWord reports whether text is how a program prints a missing value, in any case.
func isMissingWord(text string) bool {
	var buffer [len("undefined")]byte
	if len(text) > len(buffer) {
		return false
	}
	lower := buffer[:copy(buffer[:], text)]
	for i, c := range lower {
		if 'A' <= c && c <= 'Z' {
			lower[i] += 'a' - 'A'
		}
	}
	return missingValueWords[string(lower)] || string(lower) == "nan"
}

// IsRawName is like [Weak] for an identifier that may not be normalised.
func IsRawName(kind risk.Kind, raw string) bool {
	if !Weak(kind, namePrefix) {
		return false
	}
	_, isName := cutNamePrefix(norm.NFKC.String(strings.TrimSpace(raw)))
	return isName
}

// hashPrefixLength is how much of a hash is compared, because exports often shorten their hashes.
const hashPrefixLength = 16

// hashedPlaceholders are what an export or a device library hashes if it has no id.
var hashedPlaceholders = []string{
	"", " ", "null", "NULL", "None", "nan", "NaN", "NA", "N/A", `\N`, "undefined", "unknown", "0",
	"00000000-0000-0000-0000-000000000000", "00000000000000000000000000000000", "000000000000000", "02:00:00:00:00:00",
}

// emptyHashes holds the prefixes of the unsalted hashes of an empty cell, in hex and in base64.
var emptyHashes = func() map[string]bool {
	emptySM3, _ := hex.DecodeString("1ab21d8355cfa17f8e61194831e81a8f") // the standard library has no SM3
	sums := [][]byte{emptySM3}
	for _, text := range hashedPlaceholders {
		cell := []byte(text)
		a, b, c, d := md5.Sum(cell), sha1.Sum(cell), sha256.Sum256(cell), sha512.Sum512(cell)
		sums = append(sums, a[:], b[:], c[:], d[:])
	}
	prefixes := map[string]bool{}
	for _, sum := range sums {
		digits := hex.EncodeToString(sum)
		for _, text := range []string{digits, strings.ToUpper(digits), base64.StdEncoding.EncodeToString(sum), base64.URLEncoding.EncodeToString(sum)} {
			prefixes[text[:hashPrefixLength]] = true
		}
	}
	return prefixes
}()

// IsEmptyHash reports whether an identifier, or its part after an institution's code, is the hash of an empty cell.
func IsEmptyHash(text string) bool {
	return hasEmptyHashPrefix(text) || hasEmptyHashPrefix(text[strings.LastIndexByte(text, '/')+1:])
}

func hasEmptyHashPrefix(text string) bool {
	text = strings.TrimPrefix(strings.TrimPrefix(text, `\x`), "0x") // as databases print bytes
	return len(text) >= hashPrefixLength && emptyHashes[text[:hashPrefixLength]]
}
