// Package lists has the hash table of which counters and the table of payments are made. It holds no pointers, so it
// costs the garbage collector nothing, and is saved as it lies in memory.
package lists

import (
	"iter"
	"math"
	"math/bits"
	"unsafe"

	"github.com/risknet/risknet/internal/sys/hugepages"
)

// Table maps keys to short lists. A list that outgrows its place moves to one of twice the size, and a rebuild frees
// what has expired. So adding to a list rarely allocates.
type Table[T any] struct {
	heads []head // open addressing; at most four fifths are used
	used  int
	items arena[T]

	Memory *Memory // may be nil
}

// Memory provides the large hash tables of several shards.
type Memory = hugepages.Slab[head]

type head struct {
	key              uint64 // 0 for a free slot
	place            place
	length, capacity uint16
}

const (
	// A table grows once it has less than minHeadsPercent of its used slots, and then gets headsPercent.
	minHeadsPercent, headsPercent = 130, 180

	minSpare      = 8
	maxListLength = math.MaxUint16 / 2
	sampledHeads  = 32
)

// home returns the first slot of a key. The key's low bits have chosen the shard.
func (l *Table[T]) home(key uint64) int {
	slot, _ := bits.Mul64(key, uint64(len(l.heads)))
	return int(slot)
}

// find returns the head of a key, or else the free slot for it. It returns nil for an empty table.
func (l *Table[T]) find(key uint64) *head {
	if len(l.heads) == 0 {
		return nil
	}
	for slot := l.home(key); ; slot++ {
		if slot == len(l.heads) {
			slot = 0
		}
		if h := &l.heads[slot]; h.key == key || h.key == 0 {
			return h
		}
	}
}

func (l *Table[T]) of(h *head) []T {
	if h == nil || h.key == 0 {
		return nil
	}
	return l.items.at(h.place, int(h.length))
}

// Get returns the list of a key, which is valid until the table grows.
func (l *Table[T]) Get(key uint64) []T { return l.of(l.find(key)) }

// A Pruner removes needless items from a list, in place.
type Pruner[T any] func(key uint64, list []T) []T

// Extend adds count items to the list of a key, and returns that list. The caller must set them. It prunes a list before
// it gives it more room. It returns nil if the list is too long.
func (l *Table[T]) Extend(key uint64, count int, prune Pruner[T]) []T {
	h := l.find(key)
	if !h.hasRoom(count) {
		h = l.makeRoom(key, h, count, prune)
	}
	if !h.hasRoom(count) {
		return nil
	}
	h.length += uint16(count)
	return l.of(h)
}

func (h *head) hasRoom(count int) bool { return h != nil && int(h.length)+count <= int(h.capacity) }

func (l *Table[T]) makeRoom(key uint64, h *head, count int, prune Pruner[T]) *head {
	if h != nil && h.key != 0 {
		h.length = uint16(len(prune(key, l.of(h))))
		if h.hasRoom(max(count, int(h.capacity)/4)) || h.capacity > maxListLength {
			return h
		}
	}
	if h == nil || h.key == 0 && (l.used+1)*minHeadsPercent > len(l.heads)*100 {
		if !l.rebuildIfStale(prune) {
			l.Reserve(l.used)
		}
		h = l.find(key)
	} else if _, hasRoom := l.items.next(h.nextCapacity(count)); !hasRoom && l.rebuildIfStale(prune) {
		h = l.find(key)
	}
	old, capacity := *h, h.nextCapacity(count)
	*h = head{key, l.items.take(capacity), old.length, uint16(capacity)}
	if old.key == 0 {
		l.used++
	} else {
		copy(l.of(h), l.of(&old))
		l.items.release(old.place, int(old.capacity))
	}
	return h
}

// nextCapacity returns the next power of two that has room for count more items.
func (h *head) nextCapacity(count int) int {
	return 1 << bits.Len(uint(max(int(h.capacity), int(h.length)+count-1)))
}

// rebuildIfStale rebuilds the table if a sample has lost a quarter of its items.
func (l *Table[T]) rebuildIfStale(prune Pruner[T]) bool {
	before, after := 0, 0
	for i := range min(len(l.heads), sampledHeads) {
		if h := &l.heads[i]; h.key != 0 {
			before += max(1, int(h.length))
			h.length = uint16(len(prune(h.key, l.of(h))))
			after += int(h.length)
		}
	}
	isStale := after*4 < before*3
	if isStale {
		l.rebuild(1, prune)
	}
	return isStale
}

// Reserve sizes the table for this many keys. It leaves the lists where they are.
func (l *Table[T]) Reserve(keys int) {
	old := l.heads
	l.heads = Make(l.Memory, keys*headsPercent/100+minSpare)
	for _, h := range old {
		if h.key != 0 {
			*l.find(h.key) = h
		}
	}
}

// Prune prunes all lists, and frees their memory.
func (l *Table[T]) Prune(prune Pruner[T]) { l.rebuild(0, prune) }

// Keys returns the number of lists. Some may be empty.
func (l *Table[T]) Keys() int { return l.used }

// All yields each list that is not empty, with its key.
func (l *Table[T]) All() iter.Seq2[uint64, []T] {
	return func(yield func(uint64, []T) bool) {
		for i := range l.heads {
			if h := &l.heads[i]; h.length > 0 && !yield(h.key, l.of(h)) {
				return
			}
		}
	}
}

// Clear empties the list of a key.
func (l *Table[T]) Clear(key uint64) {
	if h := l.find(key); h != nil {
		h.length = 0
	}
}

// BytesFor returns the memory that a table takes after growing.
func BytesFor[T any](keys, items float64) float64 {
	var item T
	places := keys + (items-keys)*1.75 // a list's place is a power of two, and its earlier ones may be unused
	return keys*headsPercent/100*float64(unsafe.Sizeof(head{})) + places*(1+1.0/growthDivisor)*float64(unsafe.Sizeof(item))
}

// rebuild prunes all lists, and drops the empty ones. It leaves room for newKeys, which is 0 or 1.
func (l *Table[T]) rebuild(newKeys int, prune Pruner[T]) {
	keys, items := 0, 0
	for i := range l.heads {
		if h := &l.heads[i]; h.key != 0 {
			h.length = uint16(len(prune(h.key, l.of(h))))
			h.capacity = min(h.capacity, h.length+h.length/4)
			keys, items = keys+min(1, int(h.length)), items+int(h.capacity)
		}
	}
	old := *l
	if *l = (Table[T]{used: keys, Memory: old.Memory}); keys+newKeys == 0 {
		return
	}
	l.Reserve(keys * 7 / 8) // the table is about as full as on average
	l.items.grow(items + items/16)
	for _, h := range old.heads {
		if h.length > 0 {
			list := old.of(&h)
			h.place = l.items.take(int(h.capacity))
			copy(l.of(&h), list)
			*l.find(h.key) = h
		}
	}
}

// Bytes returns the memory of the table.
func (l *Table[T]) Bytes() int64 {
	var item T
	return int64(len(l.heads))*int64(unsafe.Sizeof(head{})) + int64(l.items.capacity())*int64(unsafe.Sizeof(item))
}
