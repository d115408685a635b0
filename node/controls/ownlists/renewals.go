package ownlists

import (
	"cmp"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/risk"
)

// markRenewals splits the groups of a valid part by when their entries were first imported. An exception yields only
// to newer entries, and the imports that could tell their age are deleted after two syncs.
func markRenewals(part *apiv1.OwnListPart, advice risk.Advice, view *check.View, now int64) {
	part.SplitBySince(func(group *apiv1.OwnListGroup, token []byte) int64 {
		kind, _ := risk.ParseKind(group.Kind)
		since := view.OwnListedSince(check.Key{Kind: kind, Token: risk.Token(token)}, advice, now)
		return cmp.Or(since, min(group.SinceMs, now)) // only the caller can recognize an entry whose token has changed
	})
}
