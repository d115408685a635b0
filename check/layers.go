package check

import (
	"bytes"
	"cmp"
	"slices"
)

// layer has the changes to the set of listed keys by some batches. It has removed keys in full,
// because two keys can have the same fingerprint: to remove the fingerprint would remove the other
// key as well.
type layer struct {
	added   *index
	removed []Key // sorted; they were listed before
}

func emptyLayer() *layer { return &layer{added: newIndex(nil, bloomBlocks(0))} }

func (l *layer) size() int { return len(l.added.fingerprints) + len(l.removed) }

func (l *layer) isRemoved(k Key) bool {
	_, found := slices.BinarySearchFunc(l.removed, k, compareKeys)
	return found
}

// with returns the layer with more changes: listed keys with their sums, and removed keys. No key
// may be in both lists.
func (l *layer) with(h hasher, listed []KeySum, gone []Key) *layer {
	if len(listed) == 0 && len(gone) == 0 {
		return l
	}
	removed := l.removed
	if len(gone) > 0 || len(removed) > 0 {
		again := make(map[Key]bool, len(listed))
		for _, t := range listed {
			again[t.Key] = true
		}
		removed = slices.Concat(removed, gone)
		removed = slices.DeleteFunc(removed, func(k Key) bool { return again[k] })
		slices.SortFunc(removed, compareKeys)
		removed = slices.Compact(removed)
	}
	return &layer{added: l.added.with(entriesOf(h, listed)), removed: removed}
}

// mergeOver returns one layer with the changes of old and then those of l.
func (l *layer) mergeOver(h hasher, old *layer) *layer {
	// A key that l adds again may stay among the removed of old: l cannot name
	// its added keys, only their prints. So a removed key counts only where l
	// does not hold its print. A print shared by two keys then keeps a key too
	// many, which the next build puts right, and never one too few.
	kept := slices.DeleteFunc(slices.Clone(old.removed), func(k Key) bool {
		_, added := l.added.find(h.fingerprint(k))
		return added
	})
	removed := slices.Concat(kept, l.removed)
	slices.SortFunc(removed, compareKeys)
	return &layer{added: old.added.with(l.added.entries()), removed: slices.Compact(removed)}
}

func entriesOf(h hasher, listed []KeySum) []entry {
	list := make([]entry, len(listed))
	for i, t := range listed {
		list[i] = entry{h.fingerprint(t.Key), t.Sum}
	}
	return sortEntries(list)
}

func compareKeys(a, b Key) int {
	if c := cmp.Compare(a.Kind, b.Kind); c != 0 {
		return c
	}
	return bytes.Compare(a.Token[:], b.Token[:])
}

// filter is the set of listed keys at one version. The newest layer comes first. During a build,
// frozen has the changes between the base and the start of the build.
type filter struct {
	recent *layer
	frozen *layer // nil when no build runs
	base   *index
}

// answer is the result of a look-up in the filter.
type answer uint8

const (
	miss     answer = iota // the bloom filters do not have the key
	falseHit               // only the bloom filters have the key, or it was removed
	hit
)

// mayContain asks the bloom filters. It returns false if no layer has the fingerprint.
func (f *filter) mayContain(p uint64) bool {
	return f.base.mayContain(p) || f.recent.added.mayContain(p) || f.frozen != nil && f.frozen.added.mayContain(p)
}

// prefetch reads the memory that the bloom filters need for some fingerprints. No result depends on
// these reads, so the processor fetches all cache lines at once. During the look-ups, it would wait
// for each of them. The returned sum has no meaning.
func (f *filter) prefetch(fingerprints []uint64) (sum uint64) {
	for _, x := range [...]*index{f.base, f.recent.added} {
		if len(x.fingerprints) > 0 {
			sum ^= x.prefetch(fingerprints)
		}
	}
	return sum
}

// lookup finds the newest layer with the fingerprint of a key. The key is not listed if this layer
// or a newer one has removed it. For a hit, lookup returns the key's sum.
func (f *filter) lookup(p uint64, k Key) (answer, ListingChecksum) {
	known := miss
	if f.recent.added.mayContain(p) {
		known = falseHit
		if sum, found := f.recent.added.find(p); found && !f.recent.isRemoved(k) {
			return hit, sum
		}
	}
	if f.frozen != nil && f.frozen.added.mayContain(p) {
		known = falseHit
		if sum, found := f.frozen.added.find(p); found && !f.recent.isRemoved(k) && !f.frozen.isRemoved(k) {
			return hit, sum
		}
	}
	if !f.base.mayContain(p) {
		return known, 0
	}
	if sum, found := f.base.find(p); found && !f.recent.isRemoved(k) && (f.frozen == nil || !f.frozen.isRemoved(k)) {
		return hit, sum
	}
	return falseHit, 0
}
