package i18n

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// Text is a message that can be shown in English or Chinese.
type Text struct {
	english string // a format of package fmt
	chinese string // a format; empty if the catalogue has it
	args    []any
}

// Keyword is a protocol keyword, such as hold_funds. The command line prints it unchanged, and the
// console translates it.
type Keyword string

// List is a list of values that is printed with commas between them.
type List []any

// Textf returns a text that the catalogue translates. Arguments that have a Chinese method, such as
// other texts, appear in the language of the whole text. Without arguments, the format is used as it is.
//
// If the English has two meanings, a context in braces before it selects one: "{button}Open".
func Textf(english string, args ...any) Text { return Text{english: english, args: args} }

// Pair returns a text whose Chinese does not come from the catalogue, but from a code table or a node.
// Neither format is a key, so both may be a user's own words. If chinese is empty, the English is used.
func Pair(english, chinese string, args ...any) Text {
	return Text{english, cmp.Or(chinese, english), args}
}

// KeyOf splits a text of the source into its context and its English.
func KeyOf(text string) Key {
	rest, hasBrace := strings.CutPrefix(text, "{")
	if !hasBrace {
		return Key{English: text}
	}
	context, english, isClosed := strings.Cut(rest, "}")
	if !isClosed || context == "" || strings.Trim(context, "abcdefghijklmnopqrstuvwxyz ") != "" {
		return Key{English: text}
	}
	return Key{context, english}
}

// String returns the English text.
func (t Text) String() string { return t.In(false, nil) }

// Chinese returns the Chinese text, leaving each [Keyword] untranslated.
func (t Text) Chinese() string { return t.In(true, nil) }

// In renders the text in Chinese or English. It calls translate, unless that is nil, for each [Keyword].
func (t Text) In(isChinese bool, translate func(string) string) string {
	format := t.format(isChinese)
	if len(t.args) == 0 {
		return format
	}
	args := make([]any, len(t.args))
	for i, arg := range t.args {
		args[i] = render(arg, isChinese, translate)
	}
	return Format(format, args)
}

func (t Text) format(isChinese bool) string {
	isPair := t.chinese != ""
	switch {
	case isPair && isChinese:
		return t.chinese
	case isPair:
		return t.english
	case isChinese:
		return KeyOf(t.english).Chinese()
	}
	return KeyOf(t.english).English
}

// Translated is implemented by errors and format arguments that have a Chinese text.
type Translated interface{ Chinese() string }

func render(arg any, isChinese bool, translate func(string) string) any {
	switch arg := arg.(type) {
	case Text:
		return arg.In(isChinese, translate)
	case Keyword:
		if translate != nil {
			return translate(string(arg))
		}
	case List:
		parts := make([]string, len(arg))
		for i, part := range arg {
			parts[i] = fmt.Sprint(render(part, isChinese, translate))
		}
		if isChinese {
			return strings.Join(parts, "，")
		}
		return strings.Join(parts, ", ")
	case Translated:
		if isChinese && arg.Chinese() != "" {
			return arg.Chinese()
		}
	}
	return arg
}

// Format is like [fmt.Sprintf], but a format may leave out the last arguments, as translations do.
func Format(format string, args []any) string {
	if !usesIndex(format) {
		verbs := strings.Count(format, "%") - 2*strings.Count(format, "%%")
		args = args[:min(verbs, len(args))]
	}
	return fmt.Sprintf(format, args...)
}

// usesIndex reports whether a verb names its argument, as in %[2]s.
func usesIndex(format string) bool {
	return slices.ContainsFunc(strings.Split(format, "%")[1:], func(verb string) bool {
		return strings.HasPrefix(strings.TrimLeft(verb, "+-#.0123456789"), "[")
	})
}

const countContext = "count"

// Counted is a number with its noun, as an argument of a text.
type Counted struct {
	n    int
	noun Key
}

// Count returns a number with its noun, as in 1 rule or 1,023 rules. The catalogue has the singular noun
// in the context "count", and its translation includes the measure word, as in 条规则.
func Count(n int, noun string) Counted {
	key := KeyOf(noun)
	key.Context = strings.TrimSpace(key.Context + " " + countContext)
	return Counted{n, key}
}

func (c Counted) String() string {
	if c.n == 1 {
		return "1 " + c.noun.English
	}
	return Number(c.n) + " " + c.noun.English + "s"
}

// Chinese returns the number with the Chinese noun.
func (c Counted) Chinese() string { return Number(c.n) + " " + c.noun.Chinese() }

// Number formats a number with separators, as in 120,430.
func Number[N ~int | ~int64 | ~uint64](n N) string {
	digits := fmt.Sprint(n)
	for i := len(digits) - 3; i > 0 && digits[i-1] != '-'; i -= 3 {
		digits = digits[:i] + "," + digits[i:]
	}
	return digits
}
