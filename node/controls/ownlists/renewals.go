package ownlists

import (
	"cmp"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/duty"
	"github.com/risknet/risknet/risk/listname"
)

// listedSince returns since when the imports with the name of list have given each token the duties of its advice.
// Other lists do not count: an entry in a second list is a new decision.
func (k *Keeper) listedSince(list *apiv1.OwnList, advice risk.Advice, now int64) map[risk.Token]int64 {
	since := map[risk.Token]int64{}
	lists, cache := k.appliedEnds()
	for _, old := range lists {
		if listname.Parse(old.Source).Name != listname.Parse(list.Source).Name {
			continue
		}
		for _, group := range groupsOf(old, cache.values) {
			if !group.InForce(now) || !duty.Covers(group.Advice, advice) {
				continue
			}
			for _, token := range group.Tokens {
				since[token] = min(cmp.Or(since[token], group.Since), group.Since)
			}
		}
	}
	return since
}

// markRenewals splits the groups of a valid part by when their entries were first imported. An exception yields only
// to newer entries, and the imports that could tell their age are deleted after two syncs.
func markRenewals(part *apiv1.OwnListPart, since map[risk.Token]int64, now int64) {
	part.SplitBySince(func(group *apiv1.OwnListGroup, token []byte) int64 {
		return cmp.Or(since[risk.Token(token)], min(group.SinceMs, now)) // only the caller can recognize an entry whose token has changed
	})
}
