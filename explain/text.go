// Package explain produces English and Chinese descriptions of administrative commands, rule set
// changes and trial results. The command line and the web console share it, so a person who
// signs a command sees the same description in both. Descriptions are derived from the signed bytes
// and the current state of the network.
package explain

import (
	"fmt"
	"strings"
)

// Text is a message that can be rendered in English or Chinese.
type Text struct {
	english, chinese string // fmt format strings; both use args
	args             []any
}

// Keyword is a protocol keyword, such as hold_funds. The command line prints it unchanged, and the
// console translates it.
type Keyword string

// commaList is a list of values that is printed with commas between them.
type commaList []any

// Textf returns a text from an English and a Chinese format. Arguments of type [Text] or [Keyword] are
// printed in the language of the whole text.
func Textf(english, chinese string, args ...any) Text { return Text{english, chinese, args} }

// String returns the English text.
func (t Text) String() string { return t.In(false, func(w string) string { return w }) }

// Chinese returns the Chinese text, leaving each [Keyword] untranslated.
func (t Text) Chinese() string { return t.In(true, func(w string) string { return w }) }

// In renders the text in Chinese or English. It calls translate for each [Keyword].
func (t Text) In(isChinese bool, translate func(string) string) string {
	format := t.english
	if isChinese {
		format = t.chinese
	}
	if len(t.args) == 0 {
		return format
	}
	args := make([]any, len(t.args))
	for i, arg := range t.args {
		args[i] = render(arg, isChinese, translate)
	}
	return fmt.Sprintf(format, args...)
}

func render(arg any, isChinese bool, translate func(string) string) any {
	switch arg := arg.(type) {
	case Text:
		return arg.In(isChinese, translate)
	case Keyword:
		return translate(string(arg))
	case commaList:
		parts := make([]string, len(arg))
		for i, part := range arg {
			parts[i] = fmt.Sprint(render(part, isChinese, translate))
		}
		return strings.Join(parts, map[bool]string{false: ", ", true: "，"}[isChinese])
	}
	return arg
}

func keywordList(names []string) (list commaList) {
	for _, name := range names {
		list = append(list, Keyword(name))
	}
	return list
}

// Strings renders each text in English.
func Strings(texts []Text) []string {
	out := make([]string, 0, len(texts))
	for _, t := range texts {
		out = append(out, t.String())
	}
	return out
}

// FormatNumber formats a number with separators, as in 120,430.
func FormatNumber[N ~int | ~int64 | ~uint64](n N) string {
	digits := fmt.Sprint(n)
	for i := len(digits) - 3; i > 0 && digits[i-1] != '-'; i -= 3 {
		digits = digits[:i] + "," + digits[i:]
	}
	return digits
}

// FormatCount formats a number with its noun, as in 1 rule or 23 rules.
func FormatCount(n int, noun string) string {
	if n != 1 {
		noun += "s"
	}
	return FormatNumber(n) + " " + noun
}

// countText returns a number with its noun in both languages. The Chinese noun includes its measure
// word, as in 条规则.
func countText(n int, english, chinese string) Text {
	return Textf("%[1]s", "%[2]s", FormatCount(n, english), FormatNumber(n)+" "+chinese)
}

// oneLine removes line breaks from untrusted text, so that no part of the text can be mistaken for a
// separate line of this program's output.
func oneLine(text string) string { return strings.Join(strings.Fields(text), " ") }
