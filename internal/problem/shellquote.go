package problem

import (
	"regexp"
	"strings"
)

var plainShellWord = regexp.MustCompile(`^[\w./@+-]+$`)

// ShellQuote returns text as one word of a POSIX shell.
func ShellQuote(text string) string {
	if plainShellWord.MatchString(text) {
		return text
	}
	return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'"
}

// Mapping is a value of --column that a message suggests. A file's title can be any text, so a Mapping prints as one
// quoted word. Only the console's wording of a [Remedy] shows it unquoted.
type Mapping struct{ Title, Field string }

func (m Mapping) String() string { return ShellQuote(m.unquoted()) }

func (m Mapping) unquoted() string { return m.Title + "=" + m.Field }
