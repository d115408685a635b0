package trials

// keyIndex maps hashes to values. Unlike a Go map, it keeps the order of insertion, never rehashes, and
// needs only 20 bytes for each of a million keys. The zero value is empty.
type keyIndex struct {
	buckets []uint32 // position of each bucket's newest entry, from 1
	entries []keyEntry
}

type keyEntry struct {
	key   uint64
	value uint32
	next  uint32 // position of the bucket's next entry, from 1
}

const bucketBits = 20

func bucketOf(key uint64) uint64 { return key * hashMultiplier >> (64 - bucketBits) }

// hashMultiplier is 2^64 divided by the golden ratio.
const hashMultiplier = 0x9e3779b97f4a7c15

// find returns the index of key in entries.
func (x *keyIndex) find(key uint64) (index uint32, ok bool) {
	if x.buckets == nil {
		return 0, false
	}
	for position := x.buckets[bucketOf(key)]; position != 0; position = x.entries[position-1].next {
		if x.entries[position-1].key == key {
			return position - 1, true
		}
	}
	return 0, false
}

// add appends an entry and returns its index.
func (x *keyIndex) add(key uint64, value uint32) uint32 {
	if x.buckets == nil {
		x.buckets = make([]uint32, 1<<bucketBits)
	}
	bucket := &x.buckets[bucketOf(key)]
	x.entries = append(x.entries, keyEntry{key: key, value: value, next: *bucket})
	*bucket = uint32(len(x.entries))
	return *bucket - 1
}

func (x *keyIndex) sizeBytes() int { return 4*len(x.buckets) + 16*len(x.entries) }
