package listfile

import (
	"crypto/md5"
	"crypto/sha1"
	"crypto/sha256"
	"crypto/sha512"
	"encoding/base64"
	"encoding/hex"
	"strings"

	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/token"
)

// IsPlaceholder reports whether an identifier of any kind stands for a missing value, such as N/A, 102/未知
// or 9999999999. A masked number does not, because it still tells some payers apart.
func IsPlaceholder(text string) bool {
	number := withoutInstitution(text)
	if token.IsMissing(text) || token.IsMissingNumber(number) {
		return true
	}
	mayBeMasked := strings.ContainsAny(number, "*xX+") // or rounded, as in 6.2E+18
	return !mayBeMasked && number != "" && token.WhyNonIdentifying(token.Subject{Kind: risk.KindDevice, Value: number}) == token.Placeholder
}

// IsPlaceholderOfKind is like [IsPlaceholder], but also knows the placeholders that a node ignores for one kind,
// such as none@none.com or 102/6222****1234.
func IsPlaceholderOfKind(kind risk.Kind, text string) bool {
	if IsPlaceholder(text) {
		return true
	}
	if token.HasPlausibleNumber(text) {
		return false
	}
	subject, err := token.Normalise(kind, text)
	if err != nil {
		_, number, _ := strings.Cut(text, ":")
		return kind == risk.KindWallet && IsPlaceholder(number)
	}
	return token.WhyNonIdentifying(subject) == token.Placeholder
}

// IsMasked reports whether a part of an identifier is hidden, as in 6222****1234.
func IsMasked(text string) bool {
	return strings.ContainsAny(text, "*xX") &&
		token.WhyNonIdentifying(token.Subject{Kind: risk.KindDevice, Value: withoutInstitution(text)}) == token.Placeholder
}

// TellsPayersApart reports whether an invalid identifier can still stand for one payer, as 622202******1234 or a
// hash can. A word, a prefix such as 622202****** and a rounded number such as 6.22202E+15 cannot.
func TellsPayersApart(text string) bool {
	const minDigits = 4
	number, digits := withoutInstitution(text), 0
	for _, r := range number {
		if strings.ContainsRune("*＊•xX+", r) {
			digits = 0
		} else if '0' <= r && r <= '9' {
			digits++
		}
	}
	return digits >= minDigits && !IsPlaceholder(text) && !IsEmptyHash(text)
}

// withoutInstitution removes a prefix such as 0102/. It leaves a hash in base64 whole, which may end in /0.
func withoutInstitution(text string) string {
	const maxCodeLength = 14
	if code, number, hasCode := strings.Cut(text, "/"); hasCode && len(code) <= maxCodeLength {
		return number
	}
	return text
}

// hashPrefixLength is how much of a hash is compared, because exports often shorten their hashes.
const hashPrefixLength = 16

// emptyHashes holds the prefixes of the unsalted hashes of an empty cell, in hex and in base64.
var emptyHashes = func() map[string]bool {
	emptySM3, _ := hex.DecodeString("1ab21d8355cfa17f8e61194831e81a8f") // the standard library has no SM3
	sums := [][]byte{emptySM3}
	for _, text := range []string{"", " ", "null", "NULL", "None", "nan", "NaN", "NA", "N/A", `\N`, "undefined"} {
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
