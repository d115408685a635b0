package cli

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
