package token

import (
	"encoding/json"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/risknet/risknet/risk"
)

// A value that is copied from a text or a serialised list may come in brackets, with a comma at its
// end, or with the escapes of JSON. Kinds with a strict syntax refuse such a value. The others accept
// it, and its normal form keeps the marks. Its plain form does not.

// wrappableKinds marks the kinds whose normal form can keep such marks, and those whose slashes separate
// parts that can be wrapped one by one.
var wrappableKinds = [risk.Kinds]struct{ isWrappable, hasParts bool }{
	risk.KindMerchant: {true, true}, risk.KindTerminal: {true, true}, risk.KindStore: {true, true}, risk.KindAccount: {true, true},
	risk.KindPerson: {true, true}, risk.KindCompany: {true, true}, risk.KindAgent: {true, true},
	risk.KindDevice: {true, false}, risk.KindMiniProgram: {true, false}, risk.KindEmail: {true, false},
	risk.KindURL: {true, false}, risk.KindWallet: {true, false},
}

// recordUnwrapped sets s.unwrapped if raw has another normal form without the marks around it.
func (s *Subject) recordUnwrapped(raw string) {
	kind := wrappableKinds[s.Kind]
	if !kind.isWrappable || !kind.hasParts && hasPlainEnds(raw) && strings.IndexByte(raw, '\\') < 0 {
		return
	}
	raw = TrimQuotationMarks(raw)
	text := unwrap(s.Kind, raw)
	if text == raw {
		return
	}
	inner := Subject{Kind: s.Kind}
	text, err := validateInput(s.Kind, text)
	if err == nil && inner.setNormalForm(text, validators[s.Kind]) == nil && inner.Value != s.Value {
		s.unwrapped, s.orderedName = inner.Value, inner.orderedName
	}
}

func unwrap(kind risk.Kind, raw string) string {
	if strings.IndexByte(raw, '\\') >= 0 {
		raw = unescapeJSON(raw)
	}
	if _, isName := cutNamePrefix(raw); isName && wrappableKinds[kind].hasParts {
		return raw // the plain form of a name has no marks anywhere
	}
	raw = trimMarks(raw)
	if !wrappableKinds[kind].hasParts {
		return raw
	}
	for rest := raw; rest != ""; {
		var part string
		if part, rest, _ = strings.Cut(rest, "/"); trimMarks(part) != part {
			return trimMarksOfParts(raw)
		}
	}
	return raw
}

// unescapeJSON returns text unchanged unless it is the content of a JSON string.
func unescapeJSON(text string) string {
	var unescaped string
	if json.Unmarshal([]byte(`"`+text+`"`), &unescaped) != nil {
		return text
	}
	return unescaped
}

func trimMarksOfParts(text string) string {
	parts := strings.Split(text, "/")
	for i := range parts {
		parts[i] = trimMarks(parts[i])
	}
	return strings.Join(parts, "/")
}

// maxMarkLayers limits the work for a value that consists of marks.
const maxMarkLayers = 8

// trimMarks removes brackets, quotation marks, commas and semicolons from both ends of text, and a
// Chinese full stop from its end.
func trimMarks(text string) string {
	for range maxMarkLayers {
		if text == "" || hasPlainEnds(text) {
			break
		}
		inner := trimMarkLayer(strings.TrimSuffix(strings.TrimFunc(text, isListSeparator), "。"))
		if inner == text {
			break
		}
		text = inner
	}
	return text
}

// trimMarkLayer keeps a bracket that closes another one within the text, as in /wiki/Mercury_(planet).
func trimMarkLayer(text string) string {
	if inner := TrimQuotationMarks(text); inner != text {
		return inner
	}
	first, firstSize := utf8.DecodeRuneInString(text)
	isOpened := isOpeningBracket(first) || isQuotationMark(first)
	if isOpened {
		text = text[firstSize:]
	}
	last, lastSize := utf8.DecodeLastRuneInString(text)
	if isQuotationMark(last) || isClosingBracket(last) && (isOpened || !strings.ContainsFunc(text, isOpeningBracket)) {
		text = text[:len(text)-lastSize]
	}
	return text
}

// hasPlainEnds reports whether text, which is not empty, begins and ends with an ASCII letter or digit.
func hasPlainEnds(text string) bool {
	return isAlphanumeric(text[0]) && isAlphanumeric(text[len(text)-1])
}

func isAlphanumeric(c byte) bool { return isDigit(c) || 'a' <= c|0x20 && c|0x20 <= 'z' }

func isMark(r rune) bool {
	return isListSeparator(r) || isOpeningBracket(r) || isClosingBracket(r) || isQuotationMark(r)
}

func isOpeningBracket(r rune) bool { return r == '<' || r == '＜' || unicode.Is(unicode.Ps, r) }

func isClosingBracket(r rune) bool { return r == '>' || r == '＞' || unicode.Is(unicode.Pe, r) }

func isQuotationMark(r rune) bool {
	return r == '`' || unicode.In(r, unicode.Quotation_Mark, unicode.Pi, unicode.Pf)
}

func isListSeparator(r rune) bool {
	return strings.ContainsRune(",;，；、", r) || unicode.IsSpace(r)
}
