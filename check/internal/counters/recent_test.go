package counters

import (
	"math/rand/v2"
	"testing"
)

// A fill counts a payment again unless the table has it, or admits that it may have forgotten it.
func TestFullTableKnowsWhichPaymentsItMayHaveForgotten(t *testing.T) {
	const capacity, payments = 1024, 4000
	rng := rand.New(rand.NewPCG(1, 2))
	var r recent
	var added []entry
	for seen := range int64(payments) {
		added = append(added, entry{tag: rng.Uint64() | 1<<stateBits, seen: 1 + seen})
		r.add(&added[seen], 0, capacity)
	}
	kept := 0
	for _, e := range added {
		if r.find(e.id()) != nil {
			kept++
		} else if !r.mayHaveForgotten(e.id(), e.seen, 0) {
			t.Fatalf("payment %d is gone, but passes for a new one", e.seen)
		}
	}
	if kept != capacity || r.mayHaveForgotten(rng.Uint64()>>stateBits, payments, 0) {
		t.Errorf("%d of %d places are used, or the newest payment may be forgotten", kept, capacity)
	}
}
