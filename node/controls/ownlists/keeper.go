// Package ownlists keeps the lists that an institution has imported only for itself. An import is a head
// and its parts, as shared records that never change. They are not exceptions, which hide listings: a node
// that does not know them applies nothing. An import either gives an advice, or fills a named list for own rules.
//
// A named list has "list:NAME" in its advice field, so it is stored, copied and expired like the other lists.
// A rule can name a list only by a constant, so a check looks up only the lists that the own rule set names.
package ownlists

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/node/base/shared"
	"github.com/risknet/risknet/node/base/wire"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/listname"
)

const (
	tokenBytes = len(risk.Token{})
	// maxBytes holds about four million entries. Replaced imports count until they are replaced again.
	maxBytes = 64 << 20
)

// Keeper serves the own lists.
type Keeper struct {
	apiv1.UnimplementedOwnListsServer
	*env.Env
	// Epochs returns the open token keys. If it is nil, every key counts as open.
	Epochs func() (risk.Epochs, error)

	records   *shared.Set
	checker   *check.Checker
	useScopes func([]risk.Scope)

	applying sync.Mutex
	applied  atomic.Pointer[[]*apiv1.OwnList]
	ends     *endCache // guarded by applying
}

// Open puts the stored imports in force. useScopes must make checks look up these prefixes and domains.
func Open(e *env.Env, store *shared.Store, checker *check.Checker, useScopes func([]risk.Scope)) (k *Keeper, err error) {
	k = &Keeper{Env: e, checker: checker, useScopes: useScopes, ends: newEndCache(nil)}
	k.applied.Store(new([]*apiv1.OwnList))
	k.records, err = store.Open(shared.Kind{
		Name: "own-lists", MaxRecords: 100_000, MaxBytes: maxBytes, TombstoneRetention: 180 * 24 * time.Hour,
		OnChange: func([]shared.Record) { k.apply() },
		Count:    func() int { return len(k.inForce()) },
	})
	if err != nil {
		return nil, err
	}
	k.apply()
	return k, nil
}

func partID(list string, number uint32) string { return fmt.Sprint(list, "/", number) }

// stored is what the records have.
type stored struct {
	lists []*apiv1.OwnList // with all their parts, the oldest first
	parts map[string][]string
	ends  map[string]int64 // when the records of an import are deleted
}

func (k *Keeper) read() stored {
	s := stored{parts: map[string][]string{}, ends: map[string]int64{}}
	for r := range k.records.Retained() {
		list := &apiv1.OwnList{}
		if id, _, isPart := strings.Cut(r.ID, "/"); isPart {
			s.parts[id] = append(s.parts[id], r.Value)
		} else if list.UnmarshalVT([]byte(r.Value)) == nil {
			s.lists, s.ends[id] = append(s.lists, list), r.EndsAt
		}
	}
	// There can be more parts if two nodes have taken the same import, and one has taken over more entries.
	s.lists = slices.DeleteFunc(s.lists, func(l *apiv1.OwnList) bool { return len(s.parts[l.Id]) < int(l.Parts) })
	slices.SortFunc(s.lists, func(a, b *apiv1.OwnList) int { return cmp.Or(cmp.Compare(a.AtMs, b.AtMs), cmp.Compare(a.Id, b.Id)) })
	s.replaceConcurrentSyncs()
	return s
}

func (s stored) replacerOf(id string) *apiv1.OwnList {
	if i := slices.IndexFunc(s.lists, func(l *apiv1.OwnList) bool { return slices.Contains(l.Replaces, id) }); i >= 0 {
		return s.lists[i]
	}
	return nil
}

func (s stored) unreplaced() []*apiv1.OwnList {
	return slices.DeleteFunc(slices.Clone(s.lists), func(l *apiv1.OwnList) bool { return s.replacerOf(l.Id) != nil })
}

func isSameImport(a, b *apiv1.OwnList) bool { return a.Id == b.Id }

// apply gives the checker what the records say.
func (k *Keeper) apply() {
	k.applying.Lock()
	defer k.applying.Unlock()
	s := k.read()
	lists := s.unreplaced()
	if slices.EqualFunc(lists, *k.applied.Load(), isSameImport) {
		return
	}
	var scopes []risk.Scope
	entries := map[string][]check.ExceptionChange{} // by the name of the list; "" for the imports with an advice
	for _, list := range lists {
		for _, value := range s.parts[list.Id] {
			more, err := decodePart(list, []byte(value))
			if err != nil {
				k.Log.Error("a part of an own list cannot be read; upgrade the node, or import the list again", "import", list.Id, "error", err)
			}
			entries[nameOf(list)] = append(entries[nameOf(list)], more...)
			scopes = addScopes(scopes, more)
		}
	}
	k.useScopes(scopes)
	k.checker.SetOwnLists(entries[""])
	delete(entries, "")
	k.checker.SetNamedLists(entries)
	k.applied.Store(&lists)
	k.ends = newEndCache(s.parts)
}

func addScopes(scopes []risk.Scope, entries []check.ExceptionChange) []risk.Scope {
	for i := range entries {
		if scope := entries[i].Scope; scope != (risk.Scope{}) && !slices.Contains(scopes, scope) {
			scopes = append(scopes, scope)
		}
	}
	return scopes
}

func decodePart(list *apiv1.OwnList, value []byte) (entries []check.ExceptionChange, err error) {
	part := &apiv1.OwnListPart{}
	advice, err := adviceOf(list)
	if err = cmp.Or(err, part.UnmarshalVT(value)); err != nil {
		return nil, err
	}
	var addedAloneAt int64
	if listname.IsSingle(list.Source) {
		addedAloneAt = list.AtMs
	}
	for _, group := range part.Groups {
		e := check.ExceptionChange{}
		e.Advice, e.Scope, e.Expires, e.Comment = advice, wire.ScopeOf(group.Scope), group.ExpiresAtMs, list.Id
		e.Since, e.Changed = cmp.Or(group.SinceMs, list.AtMs), addedAloneAt
		if e.Kind, err = risk.ParseKind(group.Kind); err != nil {
			return nil, err
		}
		if len(group.Tokens)%tokenBytes != 0 || !e.Scope.FitsKind(e.Kind) {
			return nil, problem.Errorf("groups: a group has an invalid scope, or tokens that are not 16 bytes long; use risknet list import")
		}
		for token := range slices.Chunk(group.Tokens, tokenBytes) {
			e.Tokens = append(e.Tokens, risk.Token(token))
		}
		entries = append(entries, e)
	}
	return entries, nil
}

func (k *Keeper) inForce() []*apiv1.OwnList {
	now := k.Now().UnixMilli()
	return slices.DeleteFunc(slices.Clone(*k.applied.Load()), func(l *apiv1.OwnList) bool { return l.ExpiresAtMs <= now })
}

// ImportsWith returns the imports in force that have one of some tokens.
func (k *Keeper) ImportsWith(kind risk.Kind, tokens []risk.Token) []*apiv1.OwnList {
	var ids []string
	for _, token := range tokens {
		ids = append(ids, k.checker.Load().OwnImportsWith(check.Key{Kind: kind, Token: token}, k.Now().UnixMilli())...)
	}
	return slices.DeleteFunc(k.inForce(), func(l *apiv1.OwnList) bool { return !slices.Contains(ids, l.Id) })
}

// CountBefore returns the number of entries whose tokens are from an earlier key.
func (k *Keeper) CountBefore(epoch risk.Epoch) (count uint64) {
	for _, list := range k.inForce() {
		if list.Epoch < uint32(epoch) {
			count += uint64(list.Entries)
		}
	}
	return count
}

// InForce returns the imports in force, the oldest first. They must not be changed.
func (k *Keeper) InForce() []*apiv1.OwnList { return k.inForce() }
