package listname

import (
	"regexp"
	"strings"

	"github.com/risknet/risknet/internal/problem"
)

// A named list gives no advice, and own rules read it. Its imports have "list:NAME" in place of an advice, which
// v0.4.0 refuses to read. Their source is "list:NAME" too, or "list:NAME/SOURCE".

// Prefix precedes the name of a named list.
const Prefix = "list:"

var namePattern = regexp.MustCompile(`^[a-z][a-z0-9_-]{0,31}$`)

// IsValid reports whether a named list can have this name.
func IsValid(name string) bool { return namePattern.MatchString(name) }

// Validate returns an error about the field if a named list cannot have this name.
func Validate(field, name string) error {
	if IsValid(name) {
		return nil
	}
	return problem.InField(field, problem.Usage.Errorf(
		"%s: %.40q is not a valid list name; start with a letter, and use at most 32 characters from a to z, 0 to 9, - and _", field, name))
}

// InAdvice returns the name of the list that an import fills, or "" if the import gives an advice.
func InAdvice(advice string) string {
	if name, isNamed := strings.CutPrefix(advice, Prefix); isNamed {
		return name
	}
	return ""
}

// InSource is like [InAdvice], for the source of an import.
func InSource(source string) string {
	name, _, _ := strings.Cut(InAdvice(Parse(source).Name), "/")
	return name
}

// SourceName returns the name in the source of a named list's import. chosen may be empty.
func SourceName(name, chosen string) string {
	if chosen == "" {
		return Prefix + name
	}
	return Prefix + name + "/" + chosen
}
