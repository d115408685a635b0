package ownlists

import (
	"slices"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/risk"
)

// markRenewals splits the groups of a valid part by when their entries were first imported. An exception yields only
// to newer entries, and the imports that could tell their age are deleted after two syncs.
func markRenewals(part *apiv1.OwnListPart, advice risk.Advice, view *check.View, now int64) {
	var groups []*apiv1.OwnListGroup
	for _, group := range part.Groups {
		if len(group.Tokens) == 0 { // it holds the date of the source
			groups = append(groups, group)
		}
		kind, _ := risk.ParseKind(group.Kind)
		bySince := map[int64]*apiv1.OwnListGroup{}
		for token := range slices.Chunk(group.Tokens, tokenBytes) {
			since := view.OwnListedSince(check.Key{Kind: kind, Token: risk.Token(token)}, advice, now)
			if bySince[since] == nil {
				bySince[since] = &apiv1.OwnListGroup{Kind: group.Kind, Scope: group.Scope, ExpiresAtMs: group.ExpiresAtMs, SinceMs: since}
				groups = append(groups, bySince[since])
			}
			bySince[since].Tokens = append(bySince[since].Tokens, token...)
		}
	}
	part.Groups = groups
}
