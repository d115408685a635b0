package attempts

import "math/bits"

// turnLocks is the number of locks over which the hashes of turns are spread.
const turnLocks, bitsPerWord = 1024, 64

func turnLockOf(hash uint64) uint16 { return uint16(MixBits(hash) % turnLocks) }

// Turn makes reading and counting one step. While a check has its turn, no other check with one of the same hashes
// has. Its locks are taken in order, and before any lock of a counter.
type Turn struct {
	locks [turnLocks / bitsPerWord]uint64 // a bit for each lock
	words uint16                          // a bit for each element of locks that is not zero
}

// Add adds the hash of a subject or of an order.
func (t *Turn) Add(hash uint64) {
	lock := turnLockOf(hash)
	t.locks[lock/bitsPerWord] |= 1 << (lock % bitsPerWord)
	t.words |= 1 << (lock / bitsPerWord)
}

// Take waits until no other check has one of the turn's hashes.
func (table *Table) Take(t *Turn) {
	for words := t.words; words != 0; words &= words - 1 {
		word := bits.TrailingZeros16(words)
		for locks := t.locks[word]; locks != 0; locks &= locks - 1 {
			table.turns[word*bitsPerWord+bits.TrailingZeros64(locks)].Lock()
		}
	}
}

// Release ends a turn, and empties it.
func (table *Table) Release(t *Turn) {
	for ; t.words != 0; t.words &= t.words - 1 {
		word := bits.TrailingZeros16(t.words)
		for locks := &t.locks[word]; *locks != 0; *locks &= *locks - 1 {
			table.turns[word*bitsPerWord+bits.TrailingZeros64(*locks)].Unlock()
		}
	}
}
