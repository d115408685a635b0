package check

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/risknet/risknet/risk/listinghint"
)

// layer holds changes to the set of listed keys. A key is a hashed identifier with its kind. Here,
// a key is "listed" if it has at least one listing, regardless of the list or the listing's state.
//
// For an added key, the layer stores only a fingerprint (a short hash), a checksum and a hint. A removed
// key is stored in full, because two keys can share a fingerprint, and removing the fingerprint
// would remove both.
type layer struct {
	added   *index
	removed []Key // sorted; these keys were listed before
}

func emptyLayer() *layer { return &layer{added: newIndex(nil, bloomBlocks(0))} }

func (l *layer) size() int { return len(l.added.fingerprints) + len(l.removed) }

func (l *layer) isRemoved(k Key) bool {
	_, found := slices.BinarySearchFunc(l.removed, k, compareKeys)
	return found
}

// listedKey is a key with the checksum of its listings, and their hint.
type listedKey struct {
	KeySum
	hint listinghint.Hint
}

// with returns a layer that combines l with the given changes. It does not modify l. No key may be in both lists.
func (l *layer) with(h hasher, listed []listedKey, unlisted []Key) *layer {
	if len(listed) == 0 && len(unlisted) == 0 {
		return l
	}
	removed := l.removed
	if len(unlisted) > 0 || len(removed) > 0 {
		isListed := make(map[Key]bool, len(listed))
		for _, keySum := range listed {
			isListed[keySum.Key] = true
		}
		removed = slices.Concat(removed, unlisted)
		removed = slices.DeleteFunc(removed, func(k Key) bool { return isListed[k] })
		slices.SortFunc(removed, compareKeys)
		removed = slices.Compact(removed)
	}
	return &layer{added: l.added.with(entriesOf(h, listed)), removed: removed}
}

// mergeOver returns one layer that has the effect of applying old first and then l.
func (l *layer) mergeOver(h hasher, old *layer) *layer {
	// If old removed a key and l adds it again, the key must no longer count as removed. But l has
	// only the fingerprints of its added keys, so this code compares fingerprints. If two keys
	// share a fingerprint, a removed key may count as listed until the filter is rebuilt. That is
	// safe, because a listed key is never lost.
	stillRemoved := slices.DeleteFunc(slices.Clone(old.removed), func(k Key) bool {
		_, added := l.added.find(h.fingerprint(k))
		return added
	})
	removed := slices.Concat(stillRemoved, l.removed)
	slices.SortFunc(removed, compareKeys)
	return &layer{added: old.added.with(l.added.entries()), removed: slices.Compact(removed)}
}

func entriesOf(h hasher, listed []listedKey) []entry {
	list := make([]entry, len(listed))
	for i, keySum := range listed {
		list[i] = entry{h.fingerprint(keySum.Key), keySum.Sum, keySum.hint}
	}
	return sortEntries(list)
}

func compareKeys(a, b Key) int {
	if c := cmp.Compare(a.Kind, b.Kind); c != 0 {
		return c
	}
	return bytes.Compare(a.Token[:], b.Token[:])
}

// filter is the in-memory set of listed keys at one version of the state. It consists of a large
// base and up to two layers of later changes. From time to time, the base is rebuilt from the
// store.
type filter struct {
	recent *layer // the newest changes
	frozen *layer // changes made before the current rebuild began, or nil
	base   *index
}

// lookupResult is the result of a lookup in the filter. The base and each layer have a Bloom filter,
// which is tested before their fingerprints.
type lookupResult uint8

const (
	miss     lookupResult = iota // no Bloom filter matches
	falseHit                     // a Bloom filter matches, but the key is absent or removed
	hit                          // the fingerprint was found, and the key not removed
)

// mayContain reports whether any of the Bloom filters matches the fingerprint.
func (f *filter) mayContain(fingerprint uint64) bool {
	return f.base.mayContain(fingerprint) || f.recent.added.mayContain(fingerprint) || f.frozen != nil && f.frozen.added.mayContain(fingerprint)
}

// prefetch loads the parts of the Bloom filters that the fingerprints need into the CPU cache. The
// reads do not depend on each other, so the processor runs them in parallel. Without prefetch, each
// lookup would wait for its own cache miss. The returned sum has no meaning.
func (f *filter) prefetch(fingerprints []uint64) (sum uint64) {
	for _, idx := range [...]*index{f.base, f.recent.added} {
		if len(idx.fingerprints) > 0 {
			sum ^= idx.prefetch(fingerprints)
		}
	}
	return sum
}

// lookup searches for the fingerprint of k. For a hit, it also returns the key's slot.
func (f *filter) lookup(fingerprint uint64, k Key) (lookupResult, slot) {
	if !f.mayContain(fingerprint) {
		return miss, slot{}
	}
	if s, found := f.find(fingerprint, k); found {
		return hit, s
	}
	return falseHit, slot{}
}

// find searches the fingerprints from the newest layer to the base, for a caller that has tested the Bloom filters. A
// match does not count if the same layer or a newer one has removed k.
func (f *filter) find(fingerprint uint64, k Key) (slot, bool) {
	for _, l := range [...]*layer{f.recent, f.frozen} {
		if l == nil {
			continue
		}
		if l.isRemoved(k) {
			return slot{}, false
		}
		if l.added.mayContain(fingerprint) {
			if s, found := l.added.find(fingerprint); found {
				return s, true
			}
		}
	}
	return f.base.find(fingerprint)
}
