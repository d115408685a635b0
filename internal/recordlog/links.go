package recordlog

import (
	"math/bits"
	"slices"
	"sync"
)

// linkCost is the cost of inserting an entry into the hash table, in key comparisons.
const linkCost = 16

// links is a chained hash table over the keys of the open segment. It is filled lazily, so that
// appends cost nothing extra. At first, lookups scan the keys that are not in the table linearly.
// Those keys are inserted once the scans have cost as much as the insertion would.
type links struct {
	mu           sync.Mutex
	buckets      []uint32 // 1 + index of each bucket's last entry; 0 if empty
	previous     []uint32 // 1 + index of the previous entry in the bucket, or 0
	comparedKeys int      // keys scanned linearly since the last insertion
	work         int      // total cost of comparisons and insertions, for tests
}

// find returns the indexes at which key occurs in keys[:linkedCount], the part of keys that is in
// the table. The caller must scan keys[linkedCount:] itself.
func (l *links) find(keys []uint64, key uint64) (indexes []uint32, linkedCount int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if pending := len(keys) - len(l.previous); pending > 0 && l.comparedKeys >= linkCost*pending {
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
	linkedCount = min(len(l.previous), len(keys))
	l.comparedKeys += len(keys) - linkedCount
	l.work += len(keys) - linkedCount
	return indexes, linkedCount
}

// add inserts the keys that are not in the table yet.
func (l *links) add(keys []uint64) {
	if len(keys) > len(l.buckets) {
		l.buckets, l.previous = make([]uint32, 1<<bits.Len(uint(len(keys)))), l.previous[:0]
	}
	l.work += linkCost * (len(keys) - len(l.previous))
	l.previous = slices.Grow(l.previous, len(keys)-len(l.previous))
	for _, key := range keys[len(l.previous):] {
		last := &l.buckets[l.slot(key)]
		l.previous = append(l.previous, *last)
		*last = uint32(len(l.previous))
	}
	l.comparedKeys = 0
}

func (l *links) slot(key uint64) uint64 {
	return key * 0x9e3779b97f4a7c15 >> (1 + bits.LeadingZeros64(uint64(len(l.buckets))))
}
