package history

import (
	"strings"

	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// ListKind returns the kind of the identifiers in a named list. field is a kind, or one of the columns payer and payee.
func ListKind(field string) (risk.Kind, error) {
	column, isSubject := parseSubjectField(field)
	if !isSubject || strings.Contains(field, ".") {
		return 0, problem.Errorf("list: %.40q is not an identifier kind; use a kind such as merchant, or payer or payee", field)
	}
	return column.kind, nil
}

// FindTokens returns the tokens of those values that occur in the payments. It tries each value as it is written,
// which is how the columns payer and payee are read, and in its normal form.
func (h *History) FindTokens(kind risk.Kind, values []string) (tokens []risk.Token) {
	column, wanted := subjectColumn{kind: kind, isTyped: true}, NewBuilder()
	for _, value := range values {
		wanted.Identify(kind, value)
		if normal, _ := column.normalise(value); normal != "" {
			wanted.Identify(kind, normal)
		}
	}
	for i := range h.Identifiers {
		token := h.Identifiers[i].Lookup.Token
		if _, isWanted := wanted.idsByToken[token]; isWanted {
			tokens = append(tokens, token)
		}
	}
	return tokens
}
