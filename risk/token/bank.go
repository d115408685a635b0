package token

import (
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"
)

var (
	errCardChar    = newIdentifierError("contains a character that is not a digit; use only digits, spaces and dashes")
	errCardLen     = newIdentifierError("is not 12 to 19 digits long; enter the full card number")
	errCardCheck   = newIdentifierError("fails its check digit (Luhn); check the digits")
	errIBANCheck   = newIdentifierError("fails its check digits (IBAN, mod 97); check the characters")
	errIBANForm    = newIdentifierError("is not an IBAN and has no bank code; enter an IBAN or use the format bank code/number")
	errAccountForm = newIdentifierError("does not have two parts; use the format bank code/number")
)

// removeGroupSeparators removes the characters that people write between the groups of a number.
func removeGroupSeparators(number string) string {
	return strings.Map(func(r rune) rune {
		if isSpaceOrDash(r) {
			return -1
		}
		return r
	}, number)
}

// isSpaceOrDash reports whether a character is a space or a dash of any width.
func isSpaceOrDash(r rune) bool {
	return r == ' ' || r == '-' || r >= utf8.RuneSelf && unicode.In(r, unicode.Zs, unicode.Pd)
}

// normaliseCard returns the digits of a card number (ISO/IEC 7812-1), and verifies the Luhn digit
// at the end.
func normaliseCard(raw string) (string, error) {
	number := raw
	if !isDigits(number) {
		if number = removeGroupSeparators(norm.NFKC.String(raw)); !isDigits(number) {
			return "", errCardChar
		}
	}
	if len(number) < 12 || len(number) > 19 {
		return "", errCardLen
	}
	sum := 0
	for i := range len(number) {
		digit := int(number[len(number)-1-i] - '0')
		if i%2 == 1 {
			digit = digit*2/10 + digit*2%10
		}
		sum += digit
	}
	if sum%10 != 0 {
		return "", errCardCheck
	}
	return number, nil
}

// normaliseAccount returns an IBAN (ISO 13616) without spaces, or "bank code/number", in upper
// case.
func normaliseAccount(raw string) (string, error) {
	raw = toUpperNFKC(raw)
	if slash := strings.IndexByte(raw, '/'); slash >= 0 {
		if isPair(raw) && !strings.ContainsAny(raw[slash:], " -") {
			return raw, nil
		}
		parts, ok := splitAtSlashes(raw, 2)
		if !ok {
			return "", errAccountForm
		}
		number := toUpperNFKC(removeGroupSeparators(parts[1]))
		if number == "" {
			return "", errAccountForm
		}
		return parts[0] + "/" + number, nil
	}
	iban := removeGroupSeparators(raw)
	if !looksLikeIBAN(iban) {
		return "", errIBANForm
	}
	if mod97(iban[4:]+iban[:4]) != 1 {
		return "", errIBANCheck
	}
	return iban, nil
}

// looksLikeIBAN reports whether s consists of a country code, two check digits, and 11 to 30 more
// letters or digits.
func looksLikeIBAN(s string) bool {
	if len(s) < 15 || len(s) > 34 || !isCountry(s[:2]) || !isDigits(s[2:4]) {
		return false
	}
	for i := range len(s) {
		if !isDigit(s[i]) && !isCapital(s[i]) {
			return false
		}
	}
	return true
}

// mod97 computes the remainder for ISO/IEC 7064, MOD 97-10. Letters count as 10 to 35.
func mod97(s string) int {
	rest := 0
	for i := range len(s) {
		if isDigit(s[i]) {
			rest = (rest*10 + int(s[i]-'0')) % 97
		} else {
			rest = (rest*100 + int(s[i]-'A') + 10) % 97
		}
	}
	return rest
}

func isCapital(c byte) bool { return 'A' <= c && c <= 'Z' }

func isCountry(s string) bool { return len(s) == 2 && isCapital(s[0]) && isCapital(s[1]) }

func isDigits(s string) bool {
	for i := range len(s) {
		if !isDigit(s[i]) {
			return false
		}
	}
	return s != ""
}
