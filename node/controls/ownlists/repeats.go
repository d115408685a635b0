package ownlists

import (
	"maps"
	"slices"
	"strings"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/node/base/wire"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/listname"
)

// A nightly import without a sync would store another copy of its list every night. So an import replaces each
// earlier one of which it repeats at least half, and takes over the other entries. Imports with little in common
// stay apart, so that each can be undone. An expiry that the user has chosen also replaces longer entries.

// targetPartBytes is the size at which a part with entries that were taken over is full.
const targetPartBytes = 128 << 10

// fileDate stands for the token of a group without tokens, whose expiry is the date of the imported file.
var fileDate risk.Token

// absorbRepeated adds to u the entries that it takes over, and returns the imports that it replaces.
func (s stored) absorbRepeated(u *upload, now int64) (replaced []*apiv1.OwnList, err error) {
	list := u.list
	candidates := slices.DeleteFunc(s.unreplaced(), func(old *apiv1.OwnList) bool {
		return old.Source != list.Source || old.Advice != list.Advice || old.Epoch != list.Epoch
	})
	isRemovedByID := listname.IsSingle(list.Source) || strings.HasPrefix(list.Source, listname.InterimPrefix)
	if len(candidates) == 0 || isRemovedByID {
		return nil, nil
	}
	expiries := map[risk.Token]int64{}
	for _, group := range groupsOf(list, map[string][]string{list.Id: u.parts}) {
		if len(group.Tokens) == 0 {
			expiries[fileDate] = group.Expires
		}
		for _, token := range group.Tokens {
			expiries[token] = max(expiries[token], group.Expires)
		}
	}
	var chosen map[risk.Token]int64
	if u.hasChosenExpiry {
		chosen = maps.Clone(expiries)
	}
	isShortened := func(g check.ExceptionChange) bool {
		return slices.ContainsFunc(g.Tokens, func(t risk.Token) bool { return chosen[t] != 0 && chosen[t] < g.Expires })
	}
	for _, old := range candidates {
		groups := slices.DeleteFunc(groupsOf(old, s.parts), func(g check.ExceptionChange) bool { return len(g.Tokens) > 0 && g.Expires <= now })
		if !isMostlyRepeated(groups, expiries) && !slices.ContainsFunc(groups, isShortened) {
			continue
		}
		if err := u.takeOver(groups, expiries, chosen); err != nil {
			return nil, err
		}
		replaced = append(replaced, old)
	}
	return replaced, nil
}

func isMostlyRepeated(groups []check.ExceptionChange, expiries map[risk.Token]int64) bool {
	total, repeated := 0, 0
	for _, group := range groups {
		total += len(group.Tokens)
		for _, token := range group.Tokens {
			if expiries[token] != 0 {
				repeated++
			}
		}
	}
	return repeated > 0 && 2*repeated >= total
}

// takeOver adds the entries that outlast those of u, except for the chosen ones. expiries has the ends of u's
// entries, and is kept up to date.
func (u *upload) takeOver(groups []check.ExceptionChange, expiries, chosen map[risk.Token]int64) error {
	part, size := &apiv1.OwnListPart{}, 0
	for _, old := range groups {
		group := &apiv1.OwnListGroup{Kind: old.Kind.String(), Scope: wire.Scope(old.Scope), ExpiresAtMs: old.Expires, SinceMs: old.Since}
		for _, token := range old.Tokens {
			if expiries[token] == 0 {
				u.list.Entries++
			}
			if expiries[token] < old.Expires && chosen[token] == 0 {
				expiries[token] = old.Expires
				group.Tokens = append(group.Tokens, token[:]...)
			}
		}
		if isLaterDate := len(old.Tokens) == 0 && old.Expires > expiries[fileDate]; isLaterDate || len(group.Tokens) > 0 {
			part.Groups = append(part.Groups, group)
			size += group.SizeVT()
		}
		if size >= targetPartBytes {
			if err := u.store(part); err != nil {
				return err
			}
			part, size = &apiv1.OwnListPart{}, 0
		}
	}
	return u.store(part)
}
