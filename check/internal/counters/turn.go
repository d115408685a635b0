package counters

import (
	"slices"

	"github.com/risknet/risknet/risk"
)

// turnLocks is the number of locks over which the hashes of turns are spread.
const turnLocks = 1024

func turnLockOf(hash uint64) uint16 { return uint16(mixBits(hash) % turnLocks) }

// Turn makes reading and counting one step. While a check has its turn, no other check with one of the same hashes
// has. Its locks are taken in order, and before any other lock of the store.
type Turn struct {
	locks  [risk.MaxSubjects + 1]uint16 // sorted
	length int
}

// Add adds the hash of a subject or of an order.
func (t *Turn) Add(hash uint64) {
	lock := turnLockOf(hash)
	if slices.Contains(t.locks[:t.length], lock) {
		return
	}
	i := t.length
	for ; i > 0 && t.locks[i-1] > lock; i-- {
		t.locks[i] = t.locks[i-1]
	}
	t.locks[i] = lock
	t.length++
}

// Take waits until no other check has one of the turn's hashes.
func (s *Store) Take(t *Turn) {
	for _, lock := range t.locks[:t.length] {
		s.turns[lock].Lock()
	}
}

// Release ends a turn, and empties it.
func (s *Store) Release(t *Turn) {
	for _, lock := range t.locks[:t.length] {
		s.turns[lock].Unlock()
	}
	t.length = 0
}
