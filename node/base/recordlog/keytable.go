package recordlog

import (
	"math/bits"
	"slices"
	"sync"
)

// insertCost is the cost of inserting an entry into the hash table, in key comparisons.
const insertCost = 16

// keyTable is a chained hash table over the keys of the segment that is being written. It is filled
// lazily, so that appends cost nothing extra. Lookups scan the pending keys linearly. Once the
// total cost of these scans reaches the cost of insertion, the pending keys are inserted.
type keyTable struct {
	mu           sync.Mutex
	buckets      []uint32 // 1 + index of each bucket's last entry; 0 if empty
	previous     []uint32 // 1 + index of the previous entry in the bucket, or 0
	comparedKeys int      // keys scanned linearly since the last insertion
	totalCost    int      // total cost of comparisons and insertions, for tests
}

// find returns up to limit indexes at which key occurs in keys[:insertedCount], the part of keys that is in
// the table. The caller must scan keys[insertedCount:] itself.
func (t *keyTable) find(keys []uint64, key uint64, limit int) (indexes []uint32, insertedCount int) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if pending := len(keys) - len(t.previous); pending > 0 && t.comparedKeys >= insertCost*pending {
		t.add(keys)
	}
	if len(t.buckets) > 0 {
		for next := t.buckets[t.slot(key)]; next != 0 && len(indexes) < limit; next = t.previous[next-1] {
			t.totalCost++
			if i := next - 1; int(i) < len(keys) && keys[i] == key { // i can be out of range if a newer snapshot filled the table
				indexes = append(indexes, i)
			}
		}
	}
	slices.Reverse(indexes)
	insertedCount = min(len(t.previous), len(keys))
	t.comparedKeys += len(keys) - insertedCount
	t.totalCost += len(keys) - insertedCount
	return indexes, insertedCount
}

// add inserts the keys that are not in the table yet.
func (t *keyTable) add(keys []uint64) {
	if len(keys) > len(t.buckets) {
		t.buckets, t.previous = make([]uint32, 1<<bits.Len(uint(cap(keys)))), t.previous[:0]
	}
	t.totalCost += insertCost * (len(keys) - len(t.previous))
	t.previous = slices.Grow(t.previous, len(keys)-len(t.previous))
	for _, key := range keys[len(t.previous):] {
		last := &t.buckets[t.slot(key)]
		t.previous = append(t.previous, *last)
		*last = uint32(len(t.previous))
	}
	t.comparedKeys = 0
}

func (t *keyTable) slot(key uint64) uint64 {
	return key * 0x9e3779b97f4a7c15 >> (1 + bits.LeadingZeros64(uint64(len(t.buckets))))
}
