package cli

import (
	"errors"
	"strings"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// This file is the only one in which the command line searches the errors and reasons of nodes.

// nodeRetryAdvice is how nodes tell a program to repeat a command.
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

// IsAboutFacts reports whether a reason is a note about own facts. A stored answer of any release has the
// field of a note only in its text.
func IsAboutFacts(r *apiv1.Reason) bool {
	return r.Rule == risk.ReasonInput && strings.HasPrefix(r.Text, "facts:")
}

// OutcomeError returns the error of an outcome that a node has not recorded. Nodes send
// only its text, which begins with the field.
func OutcomeError(text string) error {
	field, fault, hasColon := strings.Cut(text, ": ")
	if !hasColon || !problem.IsFieldName(field) {
		return errors.New(text)
	}
	return problem.InField(field, errors.New(fault))
}
