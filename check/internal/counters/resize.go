package counters

import "math/bits"

// A saved or copied table of payments can have another number of sets. Its entries lack the key bits that would
// place them in our sets. So it becomes a further table, which is searched, saved and copied until its payments are a
// day old. Only a table with far more sets is merged into ours, because nearly each of its sets lies within one of ours.
const (
	maxResizedTables = 2
	minMergeRatio    = 4
)

// tableFor returns the table for the entries of a portion, or nil if there is none.
func (s *Store) tableFor(sets uint64, now int64) *paymentTable {
	own := s.payments
	if sets == own.sets || sets >= minMergeRatio*own.sets {
		return own
	}
	s.resizing.Lock()
	defer s.resizing.Unlock()
	for i := range s.resized {
		if t := s.resized[i].Load(); t != nil && t.sets == sets {
			return t
		}
	}
	for i := range s.resized {
		if s.resized[i].Load() == nil {
			t := newPaymentTable(sets, own.capacity())
			t.newest.Store(now - day + minute) // it must last until its first entry
			s.resized[i].Store(t)
			return t
		}
	}
	if sets > own.sets {
		return own
	}
	return nil
}

// maxResizedSegments bounds the segments of such a table. It has at most minMergeRatio times our lines, and each
// segment has more than half of maxSegmentLines.
func (s *Store) maxResizedSegments() int {
	own := s.payments
	return 1 + int(max(minMergeRatio*own.sets, 2*own.sets*own.maxWidth)*2/maxSegmentLines)
}

// overlappingSets returns the first and the last set of t that a key can be in, given its set in another table.
func (t *paymentTable) overlappingSets(set, sets uint64) (first, last uint64) {
	scale := func(set uint64) (quotient, remainder uint64) {
		high, low := bits.Mul64(set, t.sets)
		return bits.Div64(high, low, sets)
	}
	first, _ = scale(set)
	end, remainder := scale(set + 1)
	return first, end - uint64(byteOf(remainder == 0))
}

func (s *Store) dropExpiredTables(now int64) {
	for i := range s.resized {
		if t := s.resized[i].Load(); t != nil && s.boundsAt(now).earliest-t.newest.Load() > day+tickMillis {
			s.resized[i].CompareAndSwap(t, nil)
		}
	}
}
