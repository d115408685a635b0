package declared

import (
	"math"
	"math/bits"
	"unsafe"

	"github.com/risknet/risknet/internal/sys/hugepages"
)

// lists maps keys to short lists. A list that outgrows its place moves to one of twice the size, and a rebuild frees
// what has expired. So adding to a list rarely allocates.
type lists[T any] struct {
	heads []head // open addressing; at most four fifths are used
	used  int
	items arena[T]

	memory *hugepages.Slab[head]
}

type head struct {
	key              uint64 // 0 for a free slot
	place            place
	length, capacity uint16
}

const (
	rebuiltHeadsPercent = 175
	minSpare            = 8
	maxListLength       = math.MaxUint16 / 2
	sampledHeads        = 32
)

// growth holds the capacities of a table, in percent of its used slots.
type growth struct {
	minHeads     int // with less, it grows
	heads, items int // after growing
}

// growthOf gives totals less room. That is slower, but keeps a yearly limit below 64 bytes for each identifier.
func growthOf[T any]() growth {
	if _, isTotal := any((*T)(nil)).(*total); isTotal {
		return growth{minHeads: 125, heads: 175, items: 150}
	}
	return growth{minHeads: 140, heads: 280, items: 200}
}

// home returns the first slot of a key. The key's low bits have chosen the shard.
func (l *lists[T]) home(key uint64) int {
	slot, _ := bits.Mul64(key, uint64(len(l.heads)))
	return int(slot)
}

// find returns the head of a key, or else the free slot for it. It returns nil for an empty table.
func (l *lists[T]) find(key uint64) *head {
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

func (l *lists[T]) of(h *head) []T {
	if h == nil || h.key == 0 {
		return nil
	}
	return l.items.at(h.place, int(h.length))
}

func (l *lists[T]) get(key uint64) []T { return l.of(l.find(key)) }

// A pruner removes needless items from a list, in place.
type pruner[T any] func(key uint64, list []T) []T

// extend adds a zero item to the list of a key, and returns that list. It prunes a list before it gives it more room.
// It returns nil if the list is too long.
func (l *lists[T]) extend(key uint64, prune pruner[T]) []T {
	h := l.find(key)
	if h == nil || h.length == h.capacity {
		h = l.makeRoom(key, h, prune)
	}
	if h.length == h.capacity {
		return nil
	}
	var zero T
	h.length++
	list := l.of(h)
	list[len(list)-1] = zero
	return list
}

func (l *lists[T]) makeRoom(key uint64, h *head, prune pruner[T]) *head {
	if h != nil && h.key != 0 {
		h.length = uint16(len(prune(key, l.of(h))))
		if int(h.length) <= int(h.capacity)*3/4 || h.capacity > maxListLength {
			return h
		}
	}
	if h == nil || h.key == 0 && (l.used+1)*growthOf[T]().minHeads > len(l.heads)*100 {
		if !l.rebuildIfStale(prune) {
			l.growHeads()
		}
		h = l.find(key)
	} else if _, hasRoom := l.items.next(h.nextCapacity()); !hasRoom && l.rebuildIfStale(prune) {
		h = l.find(key)
	}
	old := *h
	*h = head{key, l.items.take(old.nextCapacity()), old.length, uint16(old.nextCapacity())}
	if old.key == 0 {
		l.used++
	} else {
		copy(l.of(h), l.of(&old))
		l.items.release(old.place, int(old.capacity))
	}
	return h
}

func (h *head) nextCapacity() int { return 1 << bits.Len16(h.capacity) }

// rebuildIfStale rebuilds the table if a sample has lost a quarter of its items.
func (l *lists[T]) rebuildIfStale(prune pruner[T]) bool {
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

// growHeads leaves the lists where they are.
func (l *lists[T]) growHeads() {
	old := l.heads
	l.heads = makeTable(l.memory, l.used*growthOf[T]().heads/100+minSpare)
	for _, h := range old {
		if h.key != 0 {
			*l.find(h.key) = h
		}
	}
}

// rebuild prunes all lists, and drops the empty ones. It leaves room for newKeys, which is 0 or 1.
func (l *lists[T]) rebuild(newKeys int, prune pruner[T]) {
	keys, items := 0, 0
	for i := range l.heads {
		if h := &l.heads[i]; h.key != 0 {
			h.length = uint16(len(prune(h.key, l.of(h))))
			h.capacity = min(h.capacity, h.length+h.length/2)
			keys, items = keys+min(1, int(h.length)), items+int(h.capacity)
		}
	}
	old := *l
	if *l = (lists[T]{used: keys, memory: old.memory}); keys+newKeys == 0 {
		return
	}
	l.heads = makeTable(l.memory, keys*rebuiltHeadsPercent/100+minSpare)
	l.items.grow(items * 5 / 4)
	for _, h := range old.heads {
		if h.length > 0 {
			list := old.of(&h)
			h.place = l.items.take(int(h.capacity))
			copy(l.of(&h), list)
			*l.find(h.key) = h
		}
	}
}

func (l *lists[T]) bytes() int64 {
	var item T
	return int64(len(l.heads))*int64(unsafe.Sizeof(head{})) + int64(l.items.capacity())*int64(unsafe.Sizeof(item))
}

// isValid reports whether a loaded table is safe to use.
func (l *lists[T]) isValid() bool {
	used := 0
	for _, h := range l.heads {
		if h.length > h.capacity || h.key != 0 && !l.items.has(h.place, int(h.capacity)) || (h.key == 0) != (h.capacity == 0) {
			return false
		}
		used += min(1, int(h.capacity))
	}
	l.used = used
	return used*5 <= len(l.heads)*4
}
