// Package explain describes administrative commands, rule set changes, trial results, inbox entries and
// alarms in English and Chinese. The command line and the web console share it, so a person who signs a
// command sees the same description in both. A command's description is derived from the signed bytes and the
// current state of the network.
package explain

import (
	"github.com/risknet/risknet/internal/i18n"
)

// Text is a message that can be rendered in English or Chinese. String and Chinese return it in one
// language. In(isChinese, translate) does the same, and calls translate for each [Keyword].
type Text = i18n.Text

// Keyword is a protocol keyword, such as hold_funds. The command line prints it unchanged, and the
// console translates it.
type Keyword = i18n.Keyword

// Textf returns a text from an English and a Chinese format. Arguments of type [Text] or [Keyword] are
// printed in the language of the whole text.
func Textf(english, chinese string, args ...any) Text { return i18n.Pair(english, chinese, args...) }

func keywordList(names []string) (list i18n.List) {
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
func FormatNumber[N ~int | ~int64 | ~uint64](n N) string { return i18n.Number(n) }

// pairText returns a text of which the caller has both languages. Neither is read as a format.
func pairText(english, chinese string) Text { return i18n.Pair("%[1]s", "%[2]s", english, chinese) }

// joinClauses joins texts with semicolons. There must be at least one.
func joinClauses(clauses []Text) Text {
	text := clauses[0]
	for _, clause := range clauses[1:] {
		text = i18n.Textf("%s; %s", text, clause)
	}
	return text
}
