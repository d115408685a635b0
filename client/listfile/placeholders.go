package listfile

import (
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
	return digits >= minDigits && !IsPlaceholder(text) && !token.IsEmptyHash(text)
}

// withoutInstitution removes a prefix such as 0102/. It leaves a hash in base64 whole, which may end in /0.
func withoutInstitution(text string) string {
	const maxCodeLength = 14
	if code, number, hasCode := strings.Cut(text, "/"); hasCode && len(code) <= maxCodeLength {
		return number
	}
	return text
}
