package root

import (
	"strings"
	"unicode/utf8"

	"github.com/jedib0t/go-pretty/v6/text"
)

// wrapChinese breaks a Chinese paragraph into lines of about the given number of columns. It breaks no Latin word,
// and begins no line with a mark that belongs to the word before.
func wrapChinese(paragraph string, columns int) string {
	var out strings.Builder
	width, previous := 0, ' '
	for word := range splitWords(paragraph) {
		first, _ := utf8.DecodeRuneInString(word)
		mayBreak := !strings.ContainsRune("，。；：、！？）”’》 ", first) && !strings.ContainsRune("（“‘《", previous)
		if width > 0 && width+text.StringWidth(word) > columns && mayBreak {
			trimmed := strings.TrimRight(out.String(), " ")
			out.Reset()
			out.WriteString(trimmed + "\n")
			width = 0
		}
		out.WriteString(word)
		width += text.StringWidth(word)
		previous, _ = utf8.DecodeLastRuneInString(word)
	}
	return out.String()
}

// splitWords yields each run of printable ASCII characters, and each other character by itself.
func splitWords(text string) func(yield func(string) bool) {
	return func(yield func(string) bool) {
		for text != "" {
			end := strings.IndexFunc(text, func(r rune) bool { return r <= ' ' || r >= utf8.RuneSelf })
			switch end {
			case -1:
				end = len(text)
			case 0:
				_, end = utf8.DecodeRuneInString(text)
			}
			if !yield(text[:end]) {
				return
			}
			text = text[end:]
		}
	}
}
