package cli

import (
	"strings"
)

// This file is the only one in which the command line searches the errors of nodes.

// nodeRetryAdvice is how nodes of all releases tell a program to repeat a command.
const nodeRetryAdvice = "send the same bytes again"

// withoutAPIRetryHint returns err's message without the retry instructions meant for API clients.
func withoutAPIRetryHint(err error) string {
	text, _, _ := strings.Cut(err.Error(), "; "+nodeRetryAdvice)
	return text
}

// ErrorInEnglish returns the text of an error for a person. A node's advice to repeat a command is
// worded for programs, so it is replaced.
func ErrorInEnglish(err error) string {
	return strings.ReplaceAll(err.Error(), nodeRetryAdvice, "run the same command again")
}
