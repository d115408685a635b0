package auditor

import (
	"slices"
	"strings"
)

// connectionFailures are phrases in the errors of packages net and context.
var connectionFailures = []string{
	"connection refused", "connection reset", "deadline exceeded", "no such host", "no route to host", "EOF",
}

// isConnectionFailure reports whether an error, as a saved report has it, says that a node did not respond.
func isConnectionFailure(text string) bool {
	return slices.ContainsFunc(connectionFailures, func(phrase string) bool { return strings.Contains(text, phrase) })
}
