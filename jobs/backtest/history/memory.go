package history

import (
	"github.com/risknet/risknet/internal/problem"
)

// The reader estimates the memory of a replay from what it has read, so that the limit does not depend on when
// the garbage collector runs. These are peak bytes for each item. They include the copies that growing slices
// and maps make, and the simulation's counters.
const (
	bytesPerRow        = 280
	bytesPerIdentifier = 400
	bytesPerExtra      = 24
	bytesPerIDByte     = 3
	bytesPerDetails    = 800
	bytesPerFact       = 200
	bytesPerOutcome    = 200
	// baseBytes is for the program and a simulated network without payments.
	baseBytes = 64 << 20
)

// memoryCheckRows is the number of rows between two estimates. A smaller table is never rejected.
const memoryCheckRows = 4096

func (r *Reader) estimateMemory() uint64 {
	h := &r.builder.history
	items := bytesPerRow*(len(h.Payments)+len(h.Refunds)) +
		bytesPerIdentifier*len(h.Identifiers) +
		bytesPerExtra*len(h.extras) +
		bytesPerIDByte*r.builder.transactionIDs.Len() +
		bytesPerDetails*len(r.details) +
		bytesPerFact*len(h.facts) +
		bytesPerOutcome*r.outcomeRows
	return baseBytes + uint64(items)*4/3 // a quarter is for garbage
}

// countRow returns an error once the rows that were read no longer fit in Options.Memory.
func (r *Reader) countRow() error {
	r.rowsRead++
	if r.options.Memory == 0 || r.rowsRead%memoryCheckRows != 0 || r.estimateMemory() <= r.options.Memory {
		return nil
	}
	return problem.TooMuch.Errorf("file: the history does not fit in the available memory (%d MiB, enough for about %d rows of these files); export a shorter period, or use a machine with more memory",
		r.options.Memory>>20, roundDown(r.rowsRead-memoryCheckRows/2))
}

// roundDown keeps two digits of four fifths of a count. The margin lets a rerun succeed with a little less memory.
func roundDown(count int) int {
	count, scale := count*4/5, 1
	for count/scale >= 100 {
		scale *= 10
	}
	return count / scale * scale
}
