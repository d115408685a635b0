package recordlog

import (
	"cmp"
	"math/bits"
	"slices"
)

// An index is far larger than the processor's cache. So its entries are first dealt into parts by the highest bits
// of their keys, right where the file will have them. Keys are hashes, so each part fits into the cache.
const partBits = 8

// entry is a key and the offset of its record.
type entry struct {
	key   uint64
	start uint32
}

func compareEntries(a, b entry) int {
	if a.key != b.key {
		return cmp.Compare(a.key, b.key)
	}
	return cmp.Compare(a.start, b.start)
}

// pagedEntries is the part of an index file that has the entries.
type pagedEntries []byte

func (p pagedEntries) at(i uint32) entries {
	return entries(p[i/pageEntries*pageBytes+i%pageEntries*entryBytes:][:entryBytes])
}

func (p pagedEntries) put(i uint32, e entry) {
	place := p.at(i)
	byteOrder.PutUint64(place, e.key)
	byteOrder.PutUint32(place[8:], e.start)
}

// writeSorted writes the entries in the order of their keys and offsets.
func (x *index) writeSorted(into pagedEntries) {
	next := make([]uint32, 1<<partBits)
	for _, key := range x.keys {
		next[key>>(64-partBits)]++
	}
	countsToStarts(next)
	for i, key := range x.keys {
		position := &next[key>>(64-partBits)]
		into.put(*position, entry{key, x.starts[i]})
		*position++
	}
	var sorter partSorter
	begin := uint32(0)
	for _, end := range next {
		sorter.sort(into, begin, end)
		begin = end
	}
}

// countsToStarts replaces each count by the sum of those before it.
func countsToStarts(counts []uint32) {
	sum := uint32(0)
	for i, count := range counts {
		counts[i] = sum
		sum += count
	}
}

// partSorter sorts one part after the other, with the same buffers.
type partSorter struct {
	next   []uint32
	sorted []entry
}

// bucket returns the entries of a bucket, once all are dealt.
func (s *partSorter) bucket(number uint64) []entry {
	if number == 0 {
		return s.sorted[:s.next[0]]
	}
	return s.sorted[s.next[number-1]:s.next[number]]
}

// sort deals the entries into buckets by the next bits of their keys. Few buckets get more than one key.
func (s *partSorter) sort(all pagedEntries, begin, end uint32) {
	count := int(end - begin)
	bucketBits := bits.Len(uint(count))
	bucketOf := func(key uint64) uint64 { return key << partBits >> (64 - bucketBits) }
	s.next = append(s.next[:0], make([]uint32, 1<<bucketBits)...)
	s.sorted = slices.Grow(s.sorted[:0], count)[:count]
	for i := begin; i < end; i++ {
		s.next[bucketOf(all.at(i).key(0))]++
	}
	countsToStarts(s.next)
	for i := begin; i < end; i++ {
		e := all.at(i)
		position := &s.next[bucketOf(e.key(0))]
		s.sorted[*position] = entry{e.key(0), e.start(0)}
		*position++
	}
	// Equal keys are in the order of their offsets already, so only a bucket with a descending key needs sorting.
	for i := 1; i < count; i++ {
		if key := s.sorted[i].key; key < s.sorted[i-1].key {
			slices.SortFunc(s.bucket(bucketOf(key)), compareEntries)
		}
	}
	for i, e := range s.sorted {
		all.put(begin+uint32(i), e)
	}
}
