package check

import (
	"cmp"
	"math/bits"
	"slices"

	"github.com/bits-and-blooms/bloom/v3"
)

// All bits of one key are in one block of the bloom filter, and a block is one cache line. So a
// look-up costs one access to memory, and not several as in an ordinary bloom filter of 10 million
// keys. The price is 15 bits for each key instead of 13.8, for a false-positive rate of 0.14%
// (measured with 200,000 keys). Keys that pass are only looked up among the fingerprints. An index
// takes 12 bytes for each key.
const (
	blockBits  = 512
	keyBits    = 15
	bitsPerKey = 7 // each takes 9 bits of a 64-bit hash
)

// entry is a listed key in an index.
type entry struct {
	fingerprint uint64
	sum         ListingChecksum
}

// sortEntries sorts entries. Keys with the same fingerprint become one entry. Its sum is 0, which
// means unknown, unless the sums are equal.
func sortEntries(list []entry) []entry {
	slices.SortFunc(list, func(a, b entry) int { return cmp.Compare(a.fingerprint, b.fingerprint) })
	kept := list[:0]
	for _, e := range list {
		last := len(kept) - 1
		if last < 0 || kept[last].fingerprint != e.fingerprint {
			kept = append(kept, e)
		} else if kept[last].sum != e.sum {
			kept[last].sum = 0
		}
	}
	return kept
}

// index is a set of fingerprints: a bloom filter for a quick answer in most cases, and the sorted
// fingerprints with the sums of their keys. It never changes once it is shared.
type index struct {
	bloom  *bloom.BloomFilter
	blocks uint64

	fingerprints []uint64          // sorted, each once
	sums         []ListingChecksum // of the fingerprints, in the same order
	bucketStarts []uint32          // index of the first fingerprint of each bucket, and the end
	shift        uint              // the highest 64-shift bits of a fingerprint are its bucket

	readCount int  // number of fingerprints that the last build has read; see updateBase
	isUnknown bool // the set was not read yet, so it may have any key
}

// unknownIndex returns the index of a set that was not read yet.
func unknownIndex() *index {
	x := newIndex(nil, bloomBlocks(0))
	x.isUnknown = true
	return x
}

// bloomBlocks returns the number of blocks of the bloom filter for n keys. It is the same for all n
// up to the next power of two, so that a growing set can often copy the bits of the previous
// filter.
func bloomBlocks(n int) uint64 {
	return max(1, uint64(1)<<bits.Len64(uint64(max(0, n-1)))*keyBits/blockBits)
}

// newIndex returns an index of sorted entries.
func newIndex(list []entry, blocks uint64) *index {
	x := emptyIndex(blocks)
	x.fingerprints, x.sums = make([]uint64, 0, len(list)), make([]ListingChecksum, 0, len(list))
	x.appendEntries(list)
	x.buildBuckets()
	return x
}

func emptyIndex(blocks uint64) *index {
	return &index{blocks: blocks, bloom: bloom.New(uint(blocks*blockBits), bitsPerKey)}
}

// appendEntries adds sorted entries that come after all present ones.
func (x *index) appendEntries(list []entry) {
	for _, e := range list {
		x.fingerprints, x.sums = append(x.fingerprints, e.fingerprint), append(x.sums, e.sum)
		x.mark(e.fingerprint)
	}
}

// with returns the set with more entries, which must be sorted. They replace entries with the same
// fingerprints.
func (x *index) with(more []entry) *index {
	if len(more) == 0 {
		return x
	}
	next := &index{}
	next.merge(x, more)
	if next.blocks = bloomBlocks(len(next.fingerprints)); next.blocks != x.blocks {
		next.markAll(next.fingerprints)
	} else {
		next.bloom = x.bloom.Copy()
		for _, e := range more {
			next.mark(e.fingerprint)
		}
	}
	next.buildBuckets()
	return next
}

// merge makes x the union of an index and a short list. It copies whole ranges of the index.
func (x *index) merge(old *index, more []entry) {
	n := len(old.fingerprints) + len(more)
	x.fingerprints, x.sums = make([]uint64, 0, n), make([]ListingChecksum, 0, n)
	fingerprints, sums := old.fingerprints, old.sums
	for _, e := range more {
		at, found := slices.BinarySearch(fingerprints, e.fingerprint)
		x.fingerprints, x.sums = append(x.fingerprints, fingerprints[:at]...), append(x.sums, sums[:at]...)
		x.fingerprints, x.sums = append(x.fingerprints, e.fingerprint), append(x.sums, e.sum)
		if found {
			at++
		}
		fingerprints, sums = fingerprints[at:], sums[at:]
	}
	x.fingerprints, x.sums = append(x.fingerprints, fingerprints...), append(x.sums, sums...)
}

// entries returns all entries in order.
func (x *index) entries() []entry {
	list := make([]entry, len(x.fingerprints))
	for i := range list {
		list[i] = entry{x.fingerprints[i], x.sums[i]}
	}
	return list
}

// locations computes the bits of a fingerprint in the bloom filter. Its highest bits choose the
// block, and a second hash of all its bits chooses the places in the block.
func (x *index) locations(p uint64, at *[bitsPerKey]uint64) {
	block, _ := bits.Mul64(p, x.blocks)
	h := (p ^ p>>32) * 0x9e3779b97f4a7c15
	h ^= h >> 29
	for i := range at {
		at[i] = block*blockBits + h&(blockBits-1)
		h >>= 9
	}
}

// markAll makes a new bloom filter.
func (x *index) markAll(fingerprints []uint64) {
	x.bloom = bloom.New(uint(x.blocks*blockBits), bitsPerKey)
	for _, p := range fingerprints {
		x.mark(p)
	}
}

func (x *index) mark(p uint64) {
	var at [bitsPerKey]uint64
	x.locations(p, &at)
	set := x.bloom.BitSet()
	for _, bit := range at {
		set.Set(uint(bit))
	}
}

// keysPerBucket is the maximum average number of fingerprints in a bucket. They take a few cache
// lines, and a search reads three of them.
const keysPerBucket = 64

// buildBuckets divides the sorted fingerprints into buckets.
func (x *index) buildBuckets() {
	fingerprints := x.fingerprints
	top := uint(bits.Len(uint(len(fingerprints) / keysPerBucket)))
	x.shift = 64 - top
	x.bucketStarts = make([]uint32, 1<<top+1)
	bucket := 0
	for i, p := range fingerprints {
		// In Go, a shift by 64 gives 0, which is the only bucket of a small set.
		for ; bucket < int(p>>x.shift); bucket++ {
			x.bucketStarts[bucket+1] = uint32(i)
		}
	}
	for ; bucket < 1<<top; bucket++ {
		x.bucketStarts[bucket+1] = uint32(len(fingerprints))
	}
}

// mayContain asks the bloom filter. It returns false if the set does not have the fingerprint.
func (x *index) mayContain(p uint64) bool {
	if len(x.fingerprints) == 0 {
		return x.isUnknown
	}
	return x.bloomMayContain(p)
}

// prefetch reads a word of each fingerprint's block; see [filter.prefetch].
func (x *index) prefetch(fingerprints []uint64) (sum uint64) {
	words := x.bloom.BitSet().Words()
	for _, p := range fingerprints {
		block, _ := bits.Mul64(p, x.blocks)
		sum ^= words[block*(blockBits/64)]
	}
	return sum
}

// bloomMayContain is mayContain for a set that is not empty.
func (x *index) bloomMayContain(p uint64) bool {
	var at [bitsPerKey]uint64
	x.locations(p, &at)
	return x.bloom.TestLocations(at[:])
}

// find looks up a fingerprint and returns the sum of its key. A set that was not read yet has every
// fingerprint, with an unknown sum.
func (x *index) find(p uint64) (ListingChecksum, bool) {
	if x.isUnknown {
		return 0, true
	}
	bucket := p >> x.shift
	from := x.bucketStarts[bucket]
	at, found := slices.BinarySearch(x.fingerprints[from:x.bucketStarts[bucket+1]], p)
	if !found {
		return 0, false
	}
	return x.sums[int(from)+at], true
}

// size returns the size of the set in memory.
func (x *index) size() int {
	return int(x.blocks*blockBits/8) + 10*len(x.fingerprints) + 4*len(x.bucketStarts)
}
