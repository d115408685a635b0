package apiv1

import "slices"

const ownListTokenBytes = 16

// SplitBySince splits the groups of a valid part by when their entries were first imported. It is for this module's use.
func (p *OwnListPart) SplitBySince(sinceOf func(group *OwnListGroup, token []byte) int64) {
	var groups []*OwnListGroup
	for _, group := range p.Groups {
		if len(group.Tokens) == 0 { // it holds the date of the source
			groups = append(groups, group)
		}
		bySince := map[int64]*OwnListGroup{}
		for token := range slices.Chunk(group.Tokens, ownListTokenBytes) {
			since := sinceOf(group, token)
			if bySince[since] == nil {
				bySince[since] = &OwnListGroup{Kind: group.Kind, Scope: group.Scope, ExpiresAtMs: group.ExpiresAtMs, SinceMs: since}
				groups = append(groups, bySince[since])
			}
			bySince[since].Tokens = append(bySince[since].Tokens, token...)
		}
	}
	p.Groups = groups
}
