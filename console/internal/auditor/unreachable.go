package auditor

import (
	"slices"
	"strings"
)

// connectionFailures are phrases in the errors of packages net and context.
var connectionFailures = []string{
	"connection refused", "connection reset", "deadline exceeded", "no such host", "no route to host", "EOF",
}

// hasNotResponded reports whether a node has not responded. Reports of earlier releases have only the
// text of the error.
func (n *verifiedNode) hasNotResponded() bool {
	if n.IsUnreachable != nil {
		return *n.IsUnreachable
	}
	return slices.ContainsFunc(connectionFailures, func(phrase string) bool { return strings.Contains(n.Error, phrase) })
}
