package token

import (
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"
)

// missingValueWords are the words that people and systems write for a missing value, in lower case.
var missingValueWords = newSet("null", "\\n", "nil", "none", "n/a", "n.a.", "#n/a", "unknown", "undefined", "unavailable", "not available",
	"not applicable", "missing", "empty", "blank", "无", "空", "空白", "空值", "未知", "没有", "暂无", "不详", "不适用", "未提供", "未填写", "暂缺", "缺失", "无设备", "无数据", "无记录")

// ambiguousMissingValueWords are further words that [IsMissing] accepts. They are separate from
// missingValueWords because they can be real names, such as Nan, and real names must remain
// listable.
var ambiguousMissingValueWords = newSet("na", "nan", "nat")

// maxMissingBytes is the longest text that IsMissing examines. All words above are shorter, even in
// brackets.
const maxMissingBytes = 32

// IsMissing reports whether text is a marker for a missing value, such as null, N/A, --, (空) or \N.
// It returns false for "". NA is also a country code, so callers that parse countries must handle
// NA first.
func IsMissing(text string) bool {
	isDigitAt := func(i int) bool { return text[i] >= '0' && text[i] <= '9' } // no marker has a digit
	if text == "" || len(text) > maxMissingBytes || isDigitAt(0) || isDigitAt(len(text)-1) {
		return false
	}
	word := strings.ToLower(strings.TrimSpace(norm.NFKC.String(text)))
	for {
		inner := strings.TrimSpace(trimBrackets(word))
		if missingValueWords[word] || ambiguousMissingValueWords[word] || word != "" && strings.Trim(word, fillerCharacters) == "" {
			return true
		}
		if inner == word {
			return false
		}
		word = inner
	}
}

// fillerCharacters are the characters that people use to fill an empty cell.
const fillerCharacters = "-‐‑‒–—―−ー_/\\.…?~·"

// trimBrackets removes one pair of brackets or quotation marks around a text.
func trimBrackets(text string) string {
	first, size := utf8.DecodeRuneInString(text)
	if unicode.IsLetter(first) {
		return text
	}
	last, lastSize := utf8.DecodeLastRuneInString(text)
	for _, pair := range []string{"()", "[]", "<>", "{}", `""`, "''", "“”", "‘’", "【】", "〈〉", "《》", "「」"} {
		openingBracket, openingSize := utf8.DecodeRuneInString(pair)
		closingBracket, _ := utf8.DecodeRuneInString(pair[openingSize:])
		if first == openingBracket && last == closingBracket && len(text) >= size+lastSize {
			return text[size : len(text)-lastSize]
		}
	}
	return text
}

// IsMissingNumber is like [IsMissing], but also returns true if text consists of zeros.
func IsMissingNumber(text string) bool { return isZeros(strings.TrimSpace(text)) || IsMissing(text) }
