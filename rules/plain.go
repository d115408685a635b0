package rules

import (
	"regexp"
	"strings"

	"github.com/risknet/risknet/internal/i18n"
)

// messageRewrites maps cel-go's most common error messages to clearer ones.
var messageRewrites = []struct {
	pattern     *regexp.Regexp
	replacement string
}{
	{regexp.MustCompile(`^comprehension exceeds nesting limit$`), "loops cannot be nested; loop over one list at a time"},
	{regexp.MustCompile(`^undeclared reference to '([^']*)'(?: \(in container ''\))?$`), "unknown function %q; a rule may call size, startsWith, endsWith, contains, exists, all, exists_one, filter and map"},
	{regexp.MustCompile(`^Syntax error: (?:mismatched|extraneous) input '<EOF>'`), "the expression ends too early"},
	{regexp.MustCompile(`^Syntax error: (?:mismatched|extraneous) input '(.*?)' expecting`), "%q is not expected here"},
	{regexp.MustCompile(`^found no matching overload for '(.*?)' applied to '(.*)'$`), "%s cannot be applied to %s"},
}

// clarifyMessage returns a clearer version of a cel-go error message, or the original if none is
// known.
func clarifyMessage(message string) i18n.Text {
	if text := suggestOperator(message); text.String() != "" {
		return text
	}
	for _, m := range messageRewrites {
		found := m.pattern.FindStringSubmatch(message)
		if found == nil {
			continue
		}
		parts := make([]any, 0, 2)
		for _, part := range found[1:] {
			parts = append(parts, strings.Trim(part, "_@"))
		}
		return i18n.Textf(m.replacement, parts...)
	}
	return i18n.Textf("%s", strings.TrimPrefix(message, "Syntax error: "))
}
