package web

import (
	"slices"

	apiv1 "github.com/risknet/risknet/api/v1"
)

// SearchedSubject returns the subject by which to search recorded checks. If the session knows the identifier of s,
// the result also has its tokens under the other token keys. Otherwise the search says from when it is complete.
func (pc *Page) SearchedSubject(s *apiv1.Subject) *apiv1.Subject {
	if s == nil {
		return nil
	}
	value := pc.Session.Identifiers.Lookup(s)
	if value == "" {
		return s
	}
	node := pc.Session.Node
	if counting, isAtDesk := node.(countingNode); isAtDesk {
		node = counting.Client // the subject was counted when it was typed or opened
	}
	underAllKeys, err := node.DecisionSubject(pc.Context(), s.Kind, value)
	if err != nil {
		return s
	}
	searched := &apiv1.Subject{Kind: s.Kind, Role: s.Role, Tokens: slices.Clone(s.Tokens)}
	for _, t := range underAllKeys.GetTokens() {
		isOfSameKey := func(known *apiv1.AskedToken) bool { return known.Epoch == t.Epoch }
		if !slices.ContainsFunc(s.Tokens, isOfSameKey) {
			searched.Tokens = append(searched.Tokens, t)
		}
	}
	return searched
}

// OtherKeyCaveat explains ListDecisionsResponse.SearchedFromMs.
func (l Locale) OtherKeyCaveat(searchedFrom int64) string {
	return l.Translate("This search is complete only from %s on, because earlier answers were recorded under another token key. Type the identifier into the search. If this notice stays, your node lacks that key.",
		FormatTime(searchedFrom))
}
