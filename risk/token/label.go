package token

import (
	"cmp"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/risknet/risknet/risk"
)

// minLabelledDigits keeps numbers such as "12 AB" whole.
const minLabelledDigits = 4

// WithoutLabel returns the merchant behind a label such as "0102/880202 Lotus Tickets", whose number is followed by a
// name. A name has two letters in a row, or one that is not ASCII.
func (s *Subject) WithoutLabel() (merchant Subject, isLabel bool) {
	if s.Kind != risk.KindMerchant {
		return merchant, false
	}
	value := cmp.Or(s.unwrapped, s.Value)
	start := strings.IndexByte(value, '/') + 1
	number, name, hasName := strings.Cut(value[start:], " ")
	if !hasName || len(number) < minLabelledDigits || !isDigits(number) {
		return merchant, false
	}
	followsLetter := false
	for _, r := range name {
		if unicode.IsLetter(r) && (followsLetter || r >= utf8.RuneSelf) {
			return Subject{Kind: s.Kind, Value: value[:start+len(number)]}, true
		}
		followsLetter = unicode.IsLetter(r)
	}
	return merchant, false
}
