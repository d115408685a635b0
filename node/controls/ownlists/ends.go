package ownlists

import (
	"bytes"
	"cmp"
	"maps"
	"slices"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/node/tasks/endings"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/duty"
	"github.com/risknet/risknet/risk/listname"
)

// endCache has what is known about the ends of the applied imports. It is computed without the lock, so that
// no import waits for it.
type endCache struct {
	values map[string][]string // the stored parts, by import

	// The following fields are owned by the caller of Parts and IsImportedAgain.
	parts      []endings.Part
	hasParts   bool
	importedAt map[listedKey]int64 // when each identifier that was asked for was last imported
}

// listedKey is an identifier in a named list, or with an empty name in the imports that give an advice.
type listedKey struct {
	name string
	key  check.Key
}

// Parts returns the entries that no other import outlasts with at least the same advice. So a later import of
// the same identifiers is a renewal, whatever its source. A named list is renewed only by an import into it.
func (k *Keeper) Parts() []endings.Part {
	lists, cache := k.appliedEnds()
	if !cache.hasParts {
		cache.parts, cache.hasParts = lastingParts(lists, cache.values), true
	}
	return cache.parts
}

// IsImportedAgain reports whether an import after a time has synced this source, or has this identifier.
func (k *Keeper) IsImportedAgain(after int64, source string, example check.Key) bool {
	lists, cache := k.appliedEnds()
	hasSynced := func(l *apiv1.OwnList) bool {
		_, rest := listname.Parse(source).Split(listname.Parse(l.Source))
		isSameList := listname.Parse(source).Overlaps(listname.Parse(l.Source)) && len(rest.Kinds) == 0
		return l.AtMs > after && l.Sync && isSameList
	}
	if slices.ContainsFunc(lists, hasSynced) {
		return true
	}
	listed := listedKey{listname.InSource(source), example}
	importedAt, isKnown := cache.importedAt[listed]
	if !isKnown {
		importedAt = lastImportOf(listed, lists, cache.values)
		cache.importedAt[listed] = importedAt
	}
	return importedAt > after
}

func (k *Keeper) appliedEnds() ([]*apiv1.OwnList, *endCache) {
	k.applying.Lock()
	defer k.applying.Unlock()
	return *k.applied.Load(), k.ends
}

func newEndCache(values map[string][]string) *endCache {
	return &endCache{values: values, importedAt: map[listedKey]int64{}}
}

// groupsOf skips unreadable parts, which apply has logged.
func groupsOf(list *apiv1.OwnList, values map[string][]string) (groups []check.ExceptionChange) {
	for _, value := range values[list.Id] {
		more, _ := decodePart(list, []byte(value))
		groups = append(groups, more...)
	}
	return groups
}

func lastImportOf(listed listedKey, lists []*apiv1.OwnList, values map[string][]string) (madeAt int64) {
	key := listed.key
	for _, list := range slices.Backward(lists) {
		if nameOf(list) != listed.name {
			continue
		}
		for _, group := range groupsOf(list, values) {
			if group.Kind == key.Kind && slices.Contains(group.Tokens, key.Token) {
				return list.AtMs
			}
		}
	}
	return 0
}

// entry is a token of an own list, and the index of its part.
type entry struct {
	token  risk.Token
	part   uint32
	advice risk.Advice
}

func lastingParts(lists []*apiv1.OwnList, values map[string][]string) (parts []endings.Part) {
	byName := map[string][]*apiv1.OwnList{}
	for _, list := range lists {
		byName[nameOf(list)] = append(byName[nameOf(list)], list)
	}
	for _, name := range slices.Sorted(maps.Keys(byName)) {
		parts = append(parts, lastingPartsAmong(byName[name], values)...)
	}
	return parts
}

// lastingPartsAmong takes imports that can renew each other.
func lastingPartsAmong(lists []*apiv1.OwnList, values map[string][]string) []endings.Part {
	parts, entries := readEntries(lists, values)
	// The entries of a token follow each other, the one that ends last first. Tokens differ between kinds.
	slices.SortFunc(entries, func(a, b entry) int {
		if order := bytes.Compare(a.token[:], b.token[:]); order != 0 {
			return order
		}
		return cmp.Or(cmp.Compare(parts[b.part].EndsAt, parts[a.part].EndsAt), cmp.Compare(b.advice, a.advice),
			cmp.Compare(parts[b.part].ControlID, parts[a.part].ControlID))
	})
	var lasting duty.Set // of the token's entries that end later
	for i, e := range entries {
		if i == 0 || e.token != entries[i-1].token {
			lasting = 0
		} else if duty.Of(e.advice)&^lasting == 0 {
			continue
		}
		lasting |= duty.Of(e.advice)
		parts[e.part].Count++
		parts[e.part].Example.Token = e.token
	}
	return slices.DeleteFunc(parts, func(p endings.Part) bool { return p.Count == 0 })
}

// readEntries returns a part for each group of each import, without counts.
func readEntries(lists []*apiv1.OwnList, values map[string][]string) (parts []endings.Part, entries []entry) {
	for _, list := range lists {
		control := endings.OwnList
		if isNamed(list) {
			control = endings.NamedList
		}
		for _, group := range groupsOf(list, values) {
			for _, token := range group.Tokens {
				entries = append(entries, entry{token, uint32(len(parts)), group.Advice})
			}
			parts = append(parts, endings.Part{
				ControlID: list.Id, Control: control, Name: list.Source,
				MadeAt: list.AtMs, EndsAt: group.Expires, Example: check.Key{Kind: group.Kind},
			})
		}
	}
	return parts, entries
}
