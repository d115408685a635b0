package main

import (
	"io"
	"slices"
	"strings"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
)

// A fraud report with several identifiers creates a "case", with one listing per identifier. The
// output shows each case once. It shows only the kinds of the identifiers, because the network does
// not know their values.

// identifierJSON is the listing for one identifier in a case.
type identifierJSON struct {
	Listing string `json:"listing"`
	Kind    string `json:"kind"`
}

func identifiersOf(listings []*apiv1.CaseListing) (identifiers []identifierJSON) {
	for _, l := range listings {
		identifiers = append(identifiers, identifierJSON{l.Listing, l.Kind})
	}
	return identifiers
}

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
		out.Around = slices.DeleteFunc(out.Around, func(around listingJSON) bool {
			if around.CaseID == l.CaseID && !slices.Contains(l.Matched, around.Kind) {
				l.Matched = append(l.Matched, around.Kind)
			}
			return around.CaseID == l.CaseID
		})
	}
}

// printCases prints the kinds of identifiers in each case, and the kinds that matched.
func printCases(w io.Writer, listings []listingJSON) {
	for _, l := range listings {
		if l.CaseID == "" {
			continue
		}
		printf(w, "%s is a case with these identifiers: %s; matched: %s\n",
			l.ID, kindList(identifierKinds(l.Identifiers)), kindList(l.Matched))
	}
}

func identifierKinds(identifiers []identifierJSON) (kinds []string) {
	for _, identifier := range identifiers {
		kinds = append(kinds, identifier.Kind)
	}
	return kinds
}

func kindList(names []string) string {
	texts := make([]string, len(names))
	for i, name := range names {
		texts[i] = kindText(name)
	}
	return strings.Join(texts, tr("{cases}, "))
}

// kindText returns the name of a kind, beside the Chinese one in a Chinese locale.
func kindText(name string) string {
	kind, err := risk.ParseKind(name)
	if err != nil {
		return name
	}
	return termBeside(name, kind.Chinese())
}

// matchedText formats the identifiers of a case that also appear in the payment. It returns "" if
// there are none.
func matchedText(matched []apiv1.AnswerMatched) string {
	if len(matched) == 0 {
		return ""
	}
	var parts []string
	for _, m := range matched {
		parts = append(parts, subjectText(m.Role, m.Kind))
	}
	return tr(" (one case, matched: %s)", strings.Join(parts, tr("{cases}, ")))
}

// subjectText formats a subject's role and kind, such as "payee merchant".
func subjectText(roleName, kind string) string {
	role, err := risk.ParseRole(roleName)
	if err != nil || role == risk.RoleOther {
		return kindText(kind)
	}
	parsedKind, err := risk.ParseKind(kind)
	if err != nil {
		return roleName + " " + kind
	}
	return termBeside(roleName+" "+kind, rules.RoleInChinese(role)+parsedKind.Chinese())
}
