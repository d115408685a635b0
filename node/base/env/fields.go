package env

import (
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// ErrCursor is the error for an invalid pagination cursor. Its text begins with the name of the
// request field that holds the cursor, "after".
var ErrCursor = problem.Errorf("after: the value is not a complete cursor; copy the whole cursor of the previous page, or leave it out to start from the beginning")

// ParseOptional parses an optional field of a request. It returns the zero value for an empty field.
func ParseOptional[T any](text string, parse func(string) (T, error)) (value T, err error) {
	if text != "" {
		value, err = parse(text)
	}
	return value, err
}

// ParseReporter parses a request's reporter field, the pseudonymous ID of an institution.
func ParseReporter(text string) (risk.ID, error) {
	id, err := risk.ParseID(text)
	if err != nil {
		err = problem.Errorf("reporter: %w; see `risknet institution list`", err)
	}
	return id, err
}
