package check

import (
	"cmp"
	"math/bits"
	"slices"
	"sync/atomic"

	"github.com/bits-and-blooms/bloom/v3"

	"github.com/risknet/risknet/internal/sys/prefetch"
	"github.com/risknet/risknet/risk/listinghint"
)

// The Bloom filter is divided into blocks of one cache line, and all bits of a key are in the same
// block. A lookup therefore costs one memory access, where an ordinary Bloom filter with 10 million
// keys needs several. In exchange, a false-positive rate of 0.14% requires 15 bits per key instead
// of 13.8 (measured with 200,000 keys). A false positive costs only a search of the sorted
// fingerprints. The whole index uses 12 bytes per key, and its hints 8 more.
const (
	blockBits       = 512
	bloomBitsPerKey = 15
	probesPerKey    = 7 // bits set per key; each position uses 9 bits of a 64-bit hash
)

// entry is a listed key in an index.
type entry struct {
	fingerprint uint64
	sum         ListingChecksum
	hint        listinghint.Hint
}

// sortEntries sorts entries and merges those with the same fingerprint. If their checksums differ,
// the merged entry's checksum is 0, which means unknown.
func sortEntries(list []entry) []entry {
	slices.SortFunc(list, func(a, b entry) int { return cmp.Compare(a.fingerprint, b.fingerprint) })
	kept := list[:0]
	for _, e := range list {
		last := len(kept) - 1
		if last < 0 || kept[last].fingerprint != e.fingerprint {
			kept = append(kept, e)
		} else if kept[last].sum != e.sum {
			kept[last] = entry{fingerprint: e.fingerprint}
		}
	}
	return kept
}

// index is a set of fingerprints, each with the checksum of its key's listings. A Bloom filter
// answers most lookups, and the rest search a sorted slice. Once it is shared, only its hints change.
type index struct {
	bloom  *bloom.BloomFilter
	blocks uint64

	fingerprints []uint64          // sorted and unique
	sums         []ListingChecksum // sums[i] belongs to fingerprints[i]
	hints        []uint64          // likewise, accessed atomically; nil if memory is short. See hints.go
	bucketStarts []uint32          // start of each bucket in fingerprints, then len(fingerprints)
	shift        uint              // a fingerprint's bucket is fingerprint >> shift

	sizeAtFullBuild int  // number of fingerprints at the last full build; see updateBase
	isUnbuilt       bool // not built yet, so any key may be present
}

// unbuiltIndex returns a placeholder that matches every key until the real index is built.
func unbuiltIndex() *index {
	x := newIndex(nil, bloomBlocks(0))
	x.isUnbuilt = true
	return x
}

// bloomBlocks returns the number of Bloom filter blocks for n keys. It rounds n up to a power of
// two, so that a growing set can often copy the bits of the previous filter.
func bloomBlocks(n int) uint64 {
	return max(1, uint64(1)<<bits.Len64(uint64(max(0, n-1)))*bloomBitsPerKey/blockBits)
}

// newIndex returns an index of sorted entries.
func newIndex(list []entry, blocks uint64) *index {
	x := emptyIndex(blocks)
	x.fingerprints, x.sums = make([]uint64, 0, len(list)), make([]ListingChecksum, 0, len(list))
	x.hints = make([]uint64, 0, len(list))
	x.appendEntries(list)
	x.buildBuckets()
	return x
}

func emptyIndex(blocks uint64) *index {
	return &index{blocks: blocks, bloom: bloom.New(uint(blocks*blockBits), probesPerKey)}
}

// appendEntries adds sorted entries, which must all sort after the existing entries.
func (x *index) appendEntries(list []entry) {
	for _, e := range list {
		x.appendEntry(e)
		x.addToBloom(e.fingerprint)
	}
}

func (x *index) appendEntry(e entry) {
	x.fingerprints, x.sums = append(x.fingerprints, e.fingerprint), append(x.sums, e.sum)
	if x.hints != nil {
		x.hints = append(x.hints, uint64(e.hint))
	}
}

// appendRange adds the entries [from, to) of another index.
func (x *index) appendRange(other *index, from, to int) {
	x.fingerprints, x.sums = append(x.fingerprints, other.fingerprints[from:to]...), append(x.sums, other.sums[from:to]...)
	if x.hints != nil {
		hints := x.hints
		for i := from; i < to; i++ {
			hints = append(hints, atomic.LoadUint64(&other.hints[i]))
		}
		x.hints = hints
	}
}

// with returns an index that also contains the given entries, which must be sorted. They replace
// existing entries that have the same fingerprints.
func (x *index) with(more []entry) *index {
	if len(more) == 0 {
		return x
	}
	next := &index{}
	next.merge(x, more, x.hints != nil)
	if next.blocks = bloomBlocks(len(next.fingerprints)); next.blocks != x.blocks {
		next.markAll(next.fingerprints)
	} else {
		next.bloom = x.bloom.Copy()
		for _, e := range more {
			next.addToBloom(e.fingerprint)
		}
	}
	next.buildBuckets()
	return next
}

// merge makes x the union of an index and a short list. It copies whole ranges of the index.
func (x *index) merge(old *index, more []entry, keepsHints bool) {
	n := len(old.fingerprints) + len(more)
	x.fingerprints, x.sums = make([]uint64, 0, n), make([]ListingChecksum, 0, n)
	if keepsHints {
		x.hints = make([]uint64, 0, n)
	}
	next := 0
	for _, e := range more {
		smaller, found := slices.BinarySearch(old.fingerprints[next:], e.fingerprint)
		x.appendRange(old, next, next+smaller)
		x.appendEntry(e)
		if next += smaller; found {
			next++
		}
	}
	x.appendRange(old, next, len(old.fingerprints))
}

// entries returns all entries in order.
func (x *index) entries() []entry {
	list := make([]entry, len(x.fingerprints))
	for i := range list {
		list[i] = entry{x.fingerprints[i], x.sums[i], slot{x, i}.hint()}
	}
	return list
}

// locations computes a fingerprint's bit positions in the Bloom filter. The fingerprint's highest
// bits select the block, and a second hash selects the positions within the block.
func (x *index) locations(p uint64, at *[probesPerKey]uint64) {
	block, _ := bits.Mul64(p, x.blocks)
	h := (p ^ p>>32) * 0x9e3779b97f4a7c15
	h ^= h >> 29
	for i := range at {
		at[i] = block*blockBits + h&(blockBits-1)
		h >>= 9
	}
}

// markAll rebuilds the Bloom filter from the given fingerprints.
func (x *index) markAll(fingerprints []uint64) {
	x.bloom = bloom.New(uint(x.blocks*blockBits), probesPerKey)
	for _, p := range fingerprints {
		x.addToBloom(p)
	}
}

func (x *index) addToBloom(p uint64) {
	var at [probesPerKey]uint64
	x.locations(p, &at)
	set := x.bloom.BitSet()
	for _, bit := range at {
		set.Set(uint(bit))
	}
}

// addToSharedBloom is a slower addToBloom for a filter that checks are reading; see [Exceptions].
func (x *index) addToSharedBloom(p uint64) {
	var at [probesPerKey]uint64
	x.locations(p, &at)
	for _, bit := range at {
		atomic.OrUint64(&x.bloom.BitSet().Words()[bit/64], 1<<(bit%64))
	}
}

// keysPerBucket is an upper bound on the average bucket size. A bucket spans a few cache lines, and
// a search reads one or two of them.
const keysPerBucket = 64

// buildBuckets divides the sorted fingerprints into buckets.
func (x *index) buildBuckets() {
	fingerprints := x.fingerprints
	bucketBits := uint(bits.Len(uint(len(fingerprints) / keysPerBucket)))
	x.shift = 64 - bucketBits
	x.bucketStarts = make([]uint32, 1<<bucketBits+1)
	bucket := 0
	for i, p := range fingerprints {
		// In Go, a shift by 64 gives 0, which is the only bucket of a small set.
		for ; bucket < int(p>>x.shift); bucket++ {
			x.bucketStarts[bucket+1] = uint32(i)
		}
	}
	for ; bucket < 1<<bucketBits; bucket++ {
		x.bucketStarts[bucket+1] = uint32(len(fingerprints))
	}
}

// mayContain tests the Bloom filter. A false result means that the fingerprint is definitely
// absent.
func (x *index) mayContain(p uint64) bool {
	if len(x.fingerprints) == 0 {
		return x.isUnbuilt
	}
	return x.bloomMayContain(p)
}

// prefetch reads a word of each fingerprint's block; see [filter.prefetch].
func (x *index) prefetch(fingerprints []uint64) (sum uint64) {
	words := x.bloom.BitSet().Words()
	for _, p := range fingerprints {
		block, _ := bits.Mul64(p, x.blocks)
		sum ^= atomic.LoadUint64(&words[block*(blockBits/64)])
	}
	return sum
}

// bloomMayContain is mayContain for a set that is not empty.
func (x *index) bloomMayContain(p uint64) bool {
	var at [probesPerKey]uint64
	x.locations(p, &at)
	// Nearly all absent keys lack one of the first three bits. The library would divide and branch for each.
	words := x.bloom.BitSet().Words()
	bit := func(i int) uint64 { return atomic.LoadUint64(&words[at[i]/64]) >> (at[i] % 64) & 1 }
	return bit(0)&bit(1)&bit(2) == 1 && bit(3)&bit(4)&bit(5)&bit(6) == 1
}

// slot is the position of a key in an index. The zero slot has an unknown checksum and no hint.
type slot struct {
	index *index
	at    int
}

func (s slot) sum() ListingChecksum {
	if s.index == nil {
		return 0
	}
	return s.index.sums[s.at]
}

// estimate returns the bounds of a fingerprint's bucket, and its likely position there. Fingerprints are spread
// evenly, so the estimate is rarely off by more than a cache line.
func (x *index) estimate(p uint64) (from, likely, to int) {
	bucket := p >> x.shift
	from, to = int(x.bucketStarts[bucket]), int(x.bucketStarts[bucket+1])
	offset, _ := bits.Mul64(p<<(64-x.shift), uint64(to-from))
	return from, from + int(offset), to
}

// prefetchEntry loads the fingerprint and the hint that find will probably return.
func (x *index) prefetchEntry(p uint64) {
	if _, likely, _ := x.estimate(p); likely < len(x.hints) {
		prefetch.Line(&x.fingerprints[likely])
		prefetch.Line(&x.hints[likely])
	}
}

// find looks up a fingerprint. An index that is not built yet matches every fingerprint, with the zero slot.
func (x *index) find(p uint64) (slot, bool) {
	if x.isUnbuilt {
		return slot{}, true
	}
	from, at, to := x.estimate(p)
	for at > from && x.fingerprints[at-1] >= p {
		at--
	}
	for at < to && x.fingerprints[at] < p {
		at++
	}
	if at == to || x.fingerprints[at] != p {
		return slot{}, false
	}
	return slot{x, at}, true
}

// size returns the index's memory use in bytes.
func (x *index) size() int {
	return int(x.blocks*blockBits/8) + 10*len(x.fingerprints) + 8*len(x.hints) + 4*len(x.bucketStarts)
}
