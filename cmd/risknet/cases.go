package main

import (
	"io"
	"slices"
	"strings"

	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/cmd/risknet/internal/shared"
)

// mergeCases removes duplicate cases from the output. out.Listings holds exact matches, and
// out.Around holds matches of enclosing ranges and domains. A case can appear in both, for example
// if it contains an e-mail address and its domain. The duplicate is then removed from out.Around,
// and its kind is added to the Matched field of the exact match.
func (out *listGetOutputJSON) mergeCases() {
	for i := range out.Listings {
		l := &out.Listings[i]
		if l.CaseID == "" {
			continue
		}
		l.Matched = []string{l.Kind}
		out.Around = slices.DeleteFunc(out.Around, func(around shared.ListingJSON) bool {
			if around.CaseID == l.CaseID && !slices.Contains(l.Matched, around.Kind) {
				l.Matched = append(l.Matched, around.Kind)
			}
			return around.CaseID == l.CaseID
		})
	}
}

// printCases prints the kinds of identifiers in each case, and the kinds that matched.
func printCases(w io.Writer, listings []shared.ListingJSON) {
	for _, l := range listings {
		if l.CaseID == "" {
			continue
		}
		cli.Printf(w, "%s is a case with these identifiers: %s; matched: %s\n",
			l.ID, kindList(identifierKinds(l.Identifiers)), kindList(l.Matched))
	}
}

func identifierKinds(identifiers []shared.IdentifierJSON) (kinds []string) {
	for _, identifier := range identifiers {
		kinds = append(kinds, identifier.Kind)
	}
	return kinds
}

func kindList(names []string) string {
	texts := make([]string, len(names))
	for i, name := range names {
		texts[i] = shared.KindText(name)
	}
	return strings.Join(texts, cli.Tr("{cases}, "))
}
