//go:build guides

package store

import (
	"fmt"
	"strings"
	"testing"

	"github.com/risknet/risknet/risk"
)

// The worst-case undo or lift affects the maximum number of listings, each with the maximum number
// of earlier versions. All resulting writes and deletions must fit in the smallest allowed badger
// memtable.
func TestLargestUndoOrLiftFitsInSmallestMemTable(t *testing.T) {
	for _, isUndo := range []bool{false, true} {
		log := newTestLog()
		from := uint64(len(log.entries))
		for i := range risk.MaxEarlierVersions + 2 {
			log.publish(log.acquirer, fmt.Sprint(strings.Repeat("x", 300), i), subjectRange(0, risk.MaxItems)...)
		}
		var ids []risk.ListingID
		var items []risk.Item
		var bodies []risk.Body
		for i := range risk.MaxItems {
			id, note := risk.ListingID{Leaf: from, Item: uint16(i)}, risk.NewBody(nil)
			ids, bodies = append(ids, id), append(bodies, note)
			items = append(items, risk.Item{Op: risk.ItemLift, Target: id, Reason: risk.LiftWrongReport, Commitment: note.Commit()})
		}
		want := risk.Erased
		if isUndo {
			want = risk.StatusRestored
			log.undo(log.acquirer, from+3, from+risk.MaxEarlierVersions+2, ids...)
		} else {
			log.propose(log.acquirer, &risk.Listings{}, items, bodies)
		}
		s := openStore(t, t.TempDir(), Options{MemTableBytes: MinMemTableBytes})
		results := mustApply(t, s, log.entries)
		for i, outcome := range results[len(results)-1].Result.Outcomes {
			if outcome.Status != want {
				t.Fatalf("listing %d: %s, want %s", i, describeItemOutcome(outcome), want)
			}
		}
		verifyAll(t, s)
		mustClose(t, s)
	}
}
