package listname

import (
	"fmt"
	"regexp"
)

// An entry that was added on its own is an import with one identifier, so nodes of all releases apply it. Its
// source is "single/" and the start of its token, after the usual prefix if it fills a named list.

var singlePattern = regexp.MustCompile(`(^|/)single/[0-9a-f]{16}$`)

// SingleName returns the name in the source of a single entry. namedList may be empty.
func SingleName(namedList string, token []byte) string {
	name := fmt.Sprintf("single/%.8x", token)
	if namedList != "" {
		return SourceName(namedList, name)
	}
	return name
}

// InterimPrefix starts the name of an interim block, which stands in for a report that the network has not confirmed.
const InterimPrefix = "unconfirmed-"

// IsSingle reports whether a source is that of a single entry.
func IsSingle(source string) bool { return singlePattern.MatchString(Parse(source).Name) }
