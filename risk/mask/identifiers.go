package mask

import (
	"net/netip"
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/net/publicsuffix"
)

const (
	// hidden replaces a whole identifier.
	hidden = "***"
	// minIdentifierBytes is the length of the shortest identifier that is masked. Shorter ones are common in any text.
	minIdentifierBytes = 4
)

// Identifiers masks the given identifiers in a text. People also write them without a prefix such as the
// acquirer's code, in groups, in another case, or with full-width characters.
func Identifiers(text string, identifiers ...string) string {
	if len(text) < minIdentifierBytes {
		return text
	}
	squeezed, offsets := squeeze(text)
	var isHidden []bool // for each byte of text
	for _, identifier := range identifiers {
		for form, _ := squeeze(identifier); len(form) >= minIdentifierBytes; form = withoutPrefix(form) {
			for at := range len(squeezed) {
				if !strings.HasPrefix(squeezed[at:], form) {
					continue
				}
				from, last := offsets[at], offsets[at+len(form)-1]
				_, size := utf8.DecodeRuneInString(text[last:])
				if isPartOfWord(text, from, last+size) {
					continue
				}
				if isHidden == nil {
					isHidden = make([]bool, len(text))
				}
				for i := from; i < last+size; i++ {
					isHidden[i] = true
				}
			}
		}
	}
	if isHidden == nil {
		return text
	}
	var out strings.Builder
	for i := range len(text) {
		if !isHidden[i] {
			out.WriteByte(text[i])
		} else if i == 0 || !isHidden[i-1] {
			out.WriteString(hidden)
		}
	}
	return out.String()
}

// squeeze returns text in lower case, without spaces, dashes and invisible characters. offsets has the position
// in text of each byte's character.
func squeeze(text string) (squeezed string, offsets []int) {
	out := make([]byte, 0, len(text))
	offsets = make([]int, 0, len(text))
	for i, r := range text {
		if r = fold(r); unicode.IsSpace(r) || r == '-' || r > unicode.MaxASCII && unicode.In(r, unicode.Pd, unicode.Cf) {
			continue
		}
		out = utf8.AppendRune(out, unicode.ToLower(r))
		for len(offsets) < len(out) {
			offsets = append(offsets, i)
		}
	}
	return string(out), offsets
}

// withoutPrefix removes the first prefix, such as +86, 0102/ or alipay:. It returns "" if there is none. A host
// is no prefix, because a URL's path identifies nobody by itself.
func withoutPrefix(identifier string) string {
	if rest, isChinesePhone := strings.CutPrefix(identifier, "+86"); isChinesePhone {
		return rest
	}
	end := strings.IndexAny(identifier, "/:.")
	if end < 0 || identifier[end] == '.' {
		return ""
	}
	return identifier[end+1:]
}

// isPartOfWord reports whether text[from:to] has no digit and continues a word, as Anna does in Savannah.
func isPartOfWord(text string, from, to int) bool {
	isLetterAt := func(i int) bool { return i >= 0 && i < len(text) && isLetter(rune(text[i])) }
	continuesWord := isLetterAt(from-1) && isLetterAt(from) || isLetterAt(to-1) && isLetterAt(to)
	return continuesWord && !strings.ContainsFunc(text[from:to], unicode.IsDigit)
}

var (
	codeAndNumber = regexp.MustCompile(`\p{Nd}{4,}[/／][\w\p{Nd}-]+|\p{Nd}{3}[/／]\p{Nd}{6,}`)
	// harmlessPair matches a date or a file number (2026/117), a rate (5000/day, 20000/24h) and a short number with
	// a suffix (88812/A). An acquirer's code differs from an amount by a leading zero, or by having eight digits.
	harmlessPair = regexp.MustCompile(`^(20\d\d/.*|[1-9]\d*/\d{0,3}[a-z][a-z-]*|[1-9]\d{3,6}/(\d{0,3}[A-Za-z-]+|[A-Z]?\d))$`)
	address      = regexp.MustCompile(`(?i)https?://[!-~]+|0x[0-9a-f]{40}|[0-9a-f]*:[0-9a-f]*:[0-9a-f:]+|[a-z0-9-]+(\.[a-z0-9-]+)+`)
)

// Merchants masks everything that is written like a merchant, a terminal or an account: code/number.
func Merchants(text string) string {
	return codeAndNumber.ReplaceAllStringFunc(text, func(pair string) string {
		if harmlessPair.MatchString(strings.Map(fold, pair)) {
			return pair
		}
		return hidden
	})
}

var (
	amountOrWord = regexp.MustCompile(`\d+(\.\d\d?\b|/\d{0,3}[a-z天日周月年]| ?(元|yuan|fen|CNY))|[\w\p{Nd}-]+`)
	amountUnit   = regexp.MustCompile(`[./元]|^\d+ ?(yuan|fen|CNY)$`)
	longRun      = regexp.MustCompile(`\p{Nd}{6}|\w{8,}`)
)

// Serials masks the words that may be a merchant's bare number, or the id of a device or wallet: those with six
// digits in a row, or with a digit among eight characters in a row. Amounts stay.
func Serials(text string) string {
	hasDigit := func(run string) bool { return strings.ContainsFunc(run, unicode.IsDigit) }
	return amountOrWord.ReplaceAllStringFunc(text, func(word string) string {
		if slices.ContainsFunc(longRun.FindAllString(word, -1), hasDigit) && !amountUnit.MatchString(word) {
			return hidden
		}
		return word
	})
}

// Addresses masks URLs, domains, IP addresses and hexadecimal wallet addresses.
func Addresses(text string) string {
	return address.ReplaceAllStringFunc(text, func(word string) string {
		lower := strings.ToLower(word)
		_, ipErr := netip.ParseAddr(lower)
		_, isDomain := publicsuffix.PublicSuffix(lower)
		if ipErr == nil || isDomain || strings.Contains(lower, "://") || strings.HasPrefix(lower, "0x") {
			return hidden
		}
		return word
	})
}
