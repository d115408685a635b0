package token

import (
	"bytes"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"

	"github.com/risknet/risknet/risk"
)

// appendPlainName appends the plain form of a name that is already folded to lower case.
func appendPlainName(dst []byte, kind risk.Kind, name string) []byte {
	var buffer [plainBufferBytes]byte
	words := appendPlainWords(buffer[:0], kind, name)
	if len(words) == 0 {
		return dst
	}
	dst = append(dst, namePrefix...)
	if kind == risk.KindPerson {
		return appendSortedWords(dst, words)
	}
	return appendCompanyWords(dst, words)
}

// appendPlainWords appends the words of a name with single spaces between them. Latin letters lose
// their accents. Chinese characters form one word, whatever is written between them.
func appendPlainWords(dst []byte, kind risk.Kind, name string) []byte {
	previous, isAfterBreak := rune(0), false
	for i, r := range name {
		switch {
		case r == '\'' || r == 'ʿ' || r == 'ʾ' || r >= utf8.RuneSelf && unicode.Is(unicode.Mn, r) && isLatin(previous):
			continue
		case isWordBreak(r) || r == '/' && kind == risk.KindPerson: // cards and tickets have ZHAO/LIULI
			isAfterBreak = true
			continue
		}
		isNewWord := isAfterBreak && !isUnspaced(r) || isUnspaced(r) != isUnspaced(previous) || r == '&' || previous == '&'
		if isNewWord && previous != 0 {
			dst = append(dst, ' ')
		}
		dst = appendPlainLetter(dst, r, name[i:])
		previous, isAfterBreak = r, false
	}
	return dst
}

// appendPlainLetter appends r, which is the first character of text.
func appendPlainLetter(dst []byte, r rune, text string) []byte {
	if r == '&' {
		return append(dst, "and"...)
	}
	if r < utf8.RuneSelf || !isLatin(r) {
		return utf8.AppendRune(dst, r)
	}
	if parts := norm.NFD.PropertiesString(text).Decomposition(); parts != nil {
		r, _ = utf8.DecodeRune(parts)
	}
	if letters, isSpecial := specialLatinLetters[r]; isSpecial {
		return append(dst, letters...)
	}
	return utf8.AppendRune(dst, r)
}

// specialLatinLetters are those that Unicode does not divide into a letter and an accent.
var specialLatinLetters = map[rune]string{'æ': "ae", 'œ': "oe", 'ø': "o", 'ł': "l", 'đ': "d", 'ð': "d", 'þ': "th", 'ı': "i", 'ħ': "h", 'ŧ': "t"}

func isLatin(r rune) bool { return unicode.Is(unicode.Latin, r) }

// isUnspaced reports whether r belongs to a script that needs no spaces between the parts of a name.
func isUnspaced(r rune) bool {
	return r >= 0x1100 && (r == 'ー' || unicode.In(r, unicode.Han, unicode.Hiragana, unicode.Katakana, unicode.Hangul))
}

func isWordBreak(r rune) bool {
	if 'a' <= r && r <= 'z' || 0x4e00 <= r && r <= 0x9fff { // fast path
		return false
	}
	return strings.ContainsRune(" _·.。−", r) || unicode.Is(unicode.Pd, r) || isMark(r)
}

func appendSortedWords(dst, text []byte) []byte {
	type span struct{ from, to int } // slices of text would move it to the heap
	var buffer [16]span
	words, from := buffer[:0], 0
	for i := range len(text) + 1 {
		if i == len(text) || text[i] == ' ' {
			words, from = append(words, span{from, i}), i+1
		}
	}
	slices.SortFunc(words, func(a, b span) int { return bytes.Compare(text[a.from:a.to], text[b.from:b.to]) })
	for _, word := range words {
		dst = append(append(dst, text[word.from:word.to]...), ' ')
	}
	return dst[:len(dst)-1]
}

// appendCompanyWords appends the words in their order, with each legal form in its short spelling.
// It joins initials, as the normal form does.
func appendCompanyWords(dst, text []byte) []byte {
	for isFirst, isAfterInitial := true, false; len(text) > 0; isFirst = false {
		word, _, _ := bytes.Cut(text, []byte(" "))
		short, length := shortLegalForm(text)
		isInitial := length == 0 && len(word) == 1 && 'a' <= word[0] && word[0] <= 'z'
		if !isFirst && (!isInitial || !isAfterInitial) {
			dst = append(dst, ' ')
		}
		if isAfterInitial = isInitial; length > 0 {
			dst = append(dst, short...)
		} else {
			dst, length = appendCompanyWord(dst, word), len(word)
		}
		text = text[min(length+1, len(text)):]
	}
	return dst
}

// appendCompanyWord shortens 有限责任公司 to 有限公司. China's Company Law allows both for one legal form.
func appendCompanyWord(dst, word []byte) []byte {
	before, after, isLong := bytes.Cut(word, []byte("有限责任公司"))
	if dst = append(dst, before...); isLong {
		dst = append(append(dst, "有限公司"...), after...)
	}
	return dst
}

// shortLegalForm returns the short spelling of the legal form with which text begins, and the length
// of that form in text. The length is zero if there is none.
func shortLegalForm(text []byte) (short string, length int) {
	for _, form := range legalForms {
		n := len(form.long)
		if n <= len(text) && text[0] == form.long[0] && string(text[:n]) == form.long && (n == len(text) || text[n] == ' ') {
			return form.short, n
		}
	}
	return "", 0
}

// legalForms has each phrase before the shorter ones with which it begins.
var legalForms = []struct{ long, short string }{
	{"limited liability company", "llc"}, {"limited liability co", "llc"}, {"limited liability partnership", "llp"},
	{"public limited company", "plc"}, {"open joint stock company", "ojsc"}, {"closed joint stock company", "cjsc"},
	{"public joint stock company", "pjsc"}, {"joint stock company", "jsc"},
	{"limited", "ltd"}, {"company", "co"}, {"corporation", "corp"}, {"incorporated", "inc"},
	{"private", "pvt"}, {"proprietary", "pty"}, {"sendirian", "sdn"}, {"berhad", "bhd"}, {"limitada", "ltda"},
	{"gesellschaft mit beschrankter haftung", "gmbh"}, {"aktiengesellschaft", "ag"}, {"kommanditgesellschaft", "kg"},
	{"societe anonyme", "sa"}, {"sociedad anonima", "sa"}, {"sociedade anonima", "sa"}, {"sociedad limitada", "sl"},
	{"societe a responsabilite limitee", "sarl"}, {"s a rl", "sarl"}, {"sa rl", "sarl"}, {"societa per azioni", "spa"},
	{"besloten vennootschap", "bv"}, {"naamloze vennootschap", "nv"}, {"aktiebolag", "ab"}, {"a/s", "as"},
}
