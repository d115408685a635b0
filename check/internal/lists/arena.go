package lists

import (
	"math/bits"
	"unsafe"
)

// arena gives lists their places. It grows by chunks and reuses the places that lists have left, because copying
// and fresh memory would take longer than all else that a counter does. T has no pointers, and at least four bytes.
type arena[T any] struct {
	chunks [][]T    // only the last one has room
	free   [8]place // for each power of two, the first free place that has so many items, plus 1
}

// place is the number of a chunk, above the index in it.
type place uint32

const (
	indexBits = 24
	maxChunk  = 1 << indexBits
	// Each chunk adds a sixth. A place can name 256 chunks, which then hold 16 GB of eight-byte items.
	growthDivisor = 6
)

func (a *arena[T]) at(p place, length int) []T { return a.chunks[p>>indexBits][p%maxChunk:][:length] }

func (a *arena[T]) has(p place, length int) bool {
	return int(p>>indexBits) < len(a.chunks) && int(p%maxChunk)+length <= len(a.chunks[p>>indexBits])
}

// link returns the start of a free place, which names the next one.
func (a *arena[T]) link(p place) *place { return (*place)(unsafe.Pointer(&a.at(p, 1)[0])) }

// freeList returns nil for a capacity that is too large to be reused.
func (a *arena[T]) freeList(capacity int) *place {
	if class := bits.Len(uint(capacity)) - 1; class < len(a.free) {
		return &a.free[class]
	}
	return nil
}

// next returns the place that take would return, or false if the arena must grow first.
func (a *arena[T]) next(capacity int) (place, bool) {
	if first := a.freeList(capacity); first != nil && *first != 0 {
		return *first - 1, true
	}
	last := len(a.chunks) - 1
	if last < 0 || len(a.chunks[last])+capacity > cap(a.chunks[last]) {
		return 0, false
	}
	return place(last<<indexBits | len(a.chunks[last])), true
}

// take returns a place. Its capacity is a power of two, unless no place has been released yet.
func (a *arena[T]) take(capacity int) place {
	p, hasRoom := a.next(capacity)
	if !hasRoom {
		a.grow(capacity + a.capacity()/growthDivisor)
		p, _ = a.next(capacity)
	}
	if first := a.freeList(capacity); first != nil && *first != 0 {
		*first = *a.link(p)
	} else {
		chunk := &a.chunks[p>>indexBits]
		*chunk = (*chunk)[:len(*chunk)+capacity]
	}
	return p
}

func (a *arena[T]) release(p place, capacity int) {
	if first := a.freeList(capacity); first != nil {
		*a.link(p), *first = *first, p+1
	}
}

func (a *arena[T]) grow(items int) {
	a.chunks = append(a.chunks, make([]T, 0, min(items+minSpare, maxChunk)))
}

func (a *arena[T]) capacity() (items int) {
	for _, chunk := range a.chunks {
		items += cap(chunk)
	}
	return items
}
