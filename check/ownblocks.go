package check

import (
	"cmp"
	"iter"
	"slices"

	"github.com/risknet/risknet/risk"
)

// An own block is an entry of a private list, or a manual exception, that is stricter than observe.

func (e *Exception) isBlock(now int64) bool {
	return e != nil && e.InForce(now) && e.Advice > risk.Observe && !e.HasListing()
}

// blockSets returns the sets that can hold own blocks. v may be nil.
func (v *View) blockSets() []*Exceptions {
	switch {
	case v == nil:
		return nil
	case v.ownLists == nil:
		return []*Exceptions{v.Exceptions()}
	}
	return append(slices.Clip(v.ownLists.byAdvice), v.Exceptions())
}

// HasOwnBlock reports whether a token has an own block. An allow exception may still hide the block from a check.
func (v *View) HasOwnBlock(k Key, now int64) bool { return strictestBlock(v.blockSets(), k, now) != 0 }

func strictestBlock(sets []*Exceptions, k Key, now int64) (advice risk.Advice) {
	for _, set := range sets {
		if e := set.Lookup(k); e.isBlock(now) {
			advice = max(advice, e.Advice)
		}
	}
	return advice
}

// ChangedOwnBlocks yields the tokens whose own blocks differ from those in an older view, which may be nil. It may
// repeat a token, and reads only the sets that were replaced.
func (v *View) ChangedOwnBlocks(old *View, now int64) iter.Seq[Key] {
	before, after := old.blockSets(), v.blockSets()
	return func(yield func(Key) bool) {
		for _, set := range slices.Concat(before, after) {
			if slices.Contains(before, set) && slices.Contains(after, set) {
				continue
			}
			for token, e := range set.All() {
				k := Key{e.Kind, token}
				if e.isBlock(now) && strictestBlock(before, k, now) != strictestBlock(after, k, now) && !yield(k) {
					return
				}
			}
		}
	}
}

// OwnBlockSince returns when a token last got an own block that is still in force, or zero.
func (v *View) OwnBlockSince(k Key, now int64) (since int64) {
	for _, set := range v.blockSets() {
		if e := set.Lookup(k); e.isBlock(now) {
			since = max(since, cmp.Or(e.Since, e.Changed))
		}
	}
	return since
}
