package recordlog

import (
	"math/bits"
	"slices"
	"sync"
)

// insertCost is the cost of inserting an entry into the hash table, in key comparisons.
const insertCost = 16

// keyTable is a chained hash table over the keys of the segment that is being written. It is filled
// lazily, so that appends cost nothing extra. Keys that are not in the table yet are scanned
// linearly, and are inserted once those scans have cost as much as inserting them would.
type keyTable struct {
	mu           sync.Mutex
	buckets      []uint32 // 1 + index of each bucket's last entry; 0 if empty
	previous     []uint32 // 1 + index of the previous entry in the bucket, or 0
	comparedKeys int      // keys scanned linearly since the last insertion
	work         int      // total cost of comparisons and insertions, for tests
}

// find returns the indexes at which key occurs in keys[:insertedCount], the part of keys that is in
// the table. The caller must scan keys[insertedCount:] itself.
func (l *keyTable) find(keys []uint64, key uint64) (indexes []uint32, insertedCount int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if pending := len(keys) - len(l.previous); pending > 0 && l.comparedKeys >= insertCost*pending {
		l.add(keys)
	}
	if len(l.buckets) > 0 {
		for next := l.buckets[l.slot(key)]; next != 0; next = l.previous[next-1] {
			l.work++
			if i := next - 1; int(i) < len(keys) && keys[i] == key { // a lookup on a newer snapshot may have added entries beyond keys
				indexes = append(indexes, i)
			}
		}
	}
	slices.Reverse(indexes)
	insertedCount = min(len(l.previous), len(keys))
	l.comparedKeys += len(keys) - insertedCount
	l.work += len(keys) - insertedCount
	return indexes, insertedCount
}

// add inserts the keys that are not in the table yet.
func (l *keyTable) add(keys []uint64) {
	if len(keys) > len(l.buckets) {
		l.buckets, l.previous = make([]uint32, 1<<bits.Len(uint(len(keys)))), l.previous[:0]
	}
	l.work += insertCost * (len(keys) - len(l.previous))
	l.previous = slices.Grow(l.previous, len(keys)-len(l.previous))
	for _, key := range keys[len(l.previous):] {
		last := &l.buckets[l.slot(key)]
		l.previous = append(l.previous, *last)
		*last = uint32(len(l.previous))
	}
	l.comparedKeys = 0
}

func (l *keyTable) slot(key uint64) uint64 {
	return key * 0x9e3779b97f4a7c15 >> (1 + bits.LeadingZeros64(uint64(len(l.buckets))))
}
