// Package mask finds and masks personal numbers in free text: identity, card, account and phone
// numbers, and e-mail addresses. It uses package token to validate the numbers. It also masks other
// identifiers, which are either given or have a typical shape.
package mask

import (
	"strings"
	"unicode"

	"github.com/risknet/risknet/risk"
)

// Match is a personal number that was found in a text.
type Match struct {
	Kind     risk.Kind // person, card, account, phone or email
	From, To int       // byte offsets in the text
}

// Text masks the personal numbers in a text. It replaces their letters and digits with asterisks,
// except the first two and the last two: 13*******00. A text without such numbers, or whose numbers
// are already masked, is returned unchanged.
func Text(text string) string { return maskMatches(text, Find(text)) }

func maskMatches(text string, matches []Match) string {
	if len(matches) == 0 {
		return text
	}
	var out strings.Builder
	pos := 0
	for _, m := range matches {
		out.WriteString(text[pos:m.From])
		out.WriteString(maskNumber(m.Kind, text[m.From:m.To]))
		pos = m.To
	}
	out.WriteString(text[pos:])
	return out.String()
}

// IfPersonalNumber masks text only if the whole text is a single personal number. It leaves digits
// that merely look like one unchanged, as in the case number 2026/13800138000. See also [Reference].
func IfPersonalNumber(text string) string {
	trimmed := strings.TrimSpace(text)
	if matches := Find(trimmed); len(matches) != 1 || matches[0].From != 0 || matches[0].To != len(trimmed) {
		return text
	}
	return Text(text)
}

// shownCharacters is the number of characters at each end that stay readable.
const shownCharacters = 2

// maskNumber masks one number. It keeps punctuation, so that the kind of number remains
// recognisable.
func maskNumber(kind risk.Kind, text string) string {
	runes := []rune(text)
	var maskable []int // indexes of letters and digits
	nameLength := 0    // number of letters and digits before the @
	for i, r := range runes {
		switch r = fold(r); {
		case isDigit(r) || isLetter(r) || r > unicode.MaxASCII && !isSeparator(r):
			maskable = append(maskable, i)
		case r == '@':
			nameLength = len(maskable)
		}
	}
	shownPrefix := shownCharacters
	if kind == risk.KindEmail { // reveal less of a short mailbox name
		shownPrefix = min(shownCharacters, max(0, nameLength-1)/2)
	}
	for _, i := range maskable[min(shownPrefix, len(maskable)):max(shownPrefix, len(maskable)-shownCharacters)] {
		runes[i] = '*'
	}
	return string(runes)
}

// minDigits is the length of the shortest number that is masked.
const minDigits = 7

// MayContainNumber reports whether text might contain a personal number. It is a fast prefilter.
func MayContainNumber[T string | []byte](text T) bool {
	digits := 0
	for i := range len(text) {
		switch c := text[i]; {
		case !mayBeInNumber[c]:
		case '0' <= c && c <= '9':
			digits++
		case c == '@' && i > 0 && i+1 < len(text) && text[i-1] > ' ' && text[i+1] > ' ':
			return true
		case c == 0xef && i+2 < len(text) && text[i+1] == 0xbc && (text[i+2] == 0xa0 || 0x90 <= text[i+2] && text[i+2] <= 0x99): // ＠, ０ to ９
			return true
		case c == 0xf0 && i+1 < len(text) && text[i+1] == 0x9d: // mathematical digits
			return true
		}
	}
	return digits >= minDigits
}

// mayBeInNumber has the bytes at which MayContainNumber looks. It spares the others five comparisons.
var mayBeInNumber = func() (table [256]bool) {
	for _, c := range []byte("0123456789@\xef\xf0") {
		table[c] = true
	}
	return table
}()

// fold converts a full-width character or mathematical digit to ASCII.
func fold(r rune) rune {
	switch {
	case '！' <= r && r <= '～':
		return r - '！' + '!'
	case '𝟎' <= r && r <= '𝟿':
		return '0' + (r-'𝟎')%10
	default:
		return r
	}
}

func isDigit(r rune) bool  { return '0' <= r && r <= '9' }
func isLetter(r rune) bool { return 'a' <= r|0x20 && r|0x20 <= 'z' }

// isSeparator reports whether r may separate the digit groups of a number.
func isSeparator(r rune) bool {
	return r == ' ' || r == '-' || r == '.' || r == ')' || r > unicode.MaxASCII && unicode.In(r, unicode.Zs, unicode.Pd)
}
