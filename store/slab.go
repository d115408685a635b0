package store

// slab provides memory for the keys and values of a transaction. Badger keeps them until the
// commit, so all of them are needed equally long. Separate allocations took a tenth of the time of
// an import.
type slab struct{ free []byte }

const slabBytes = 64 << 10

// allocate returns an empty slice with a capacity of n bytes, which is used by nothing else.
func (s *slab) allocate(n int) []byte {
	if len(s.free) < n {
		s.free = make([]byte, max(n, slabBytes))
	}
	part := s.free[:0:n]
	s.free = s.free[n:]
	return part
}
