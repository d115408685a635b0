package hugepages

import (
	"sync"
	"unsafe"
)

const slabBytes = 4 * pageBytes

// Slab puts many tables into huge pages that are each too small for [Make]. A part of its memory is freed only
// when all tables in it are unused, so the tables should have similar lives. It is safe for concurrent use.
type Slab[T any] struct {
	mu        sync.Mutex
	free      []T
	madeBytes int
}

// Make returns a slice of n zero elements, whose huge pages the system has provided already. The first tables are
// ordinary ones, so that a small program stays small.
func (s *Slab[T]) Make(n int) []T {
	table := s.cut(n)
	if n > 0 { // a page fault can take long, so it happens here, and not at some later write
		clear(table[:1])
		clear(table[n-1:])
	}
	return table
}

func (s *Slab[T]) cut(n int) []T {
	var element T
	size := int(unsafe.Sizeof(element))
	s.mu.Lock()
	defer s.mu.Unlock()
	s.madeBytes += n * size
	if s.madeBytes < slabBytes || n*size > pageBytes {
		return Make[T](n)
	}
	if len(s.free) < n {
		s.free = Make[T](slabBytes / size)
	}
	table := s.free[:n:n]
	s.free = s.free[n:]
	return table
}
