package escrows

import (
	"fmt"
	"testing"

	"github.com/risknet/risknet/api/escrow"
	apiv1 "github.com/risknet/risknet/api/v1"
)

// A crash may interrupt the deletion of an escrow after any of its records. The escrow must not
// run again, no order may become due again, and the next start must finish the deletion.
func TestInterruptedDeletionMakesNoOrderDueAndIsFinished(t *testing.T) {
	newExpiredEscrow := func(t *testing.T) *testNode {
		n := newTestNode(t)
		_, err := n.ChangeEscrow(t.Context(), &apiv1.ChangeEscrowRequest{Id: n.id, Change: escrow.End, Words: "a guarantee"})
		n.must(err)
		n.must(n.changeOrders(escrow.PaidOut, "", "T-1", "T-2"))
		n.advanceAndExpect(179*day, "ended 0")
		n.clock = n.clock.Add(2 * day)
		return n
	}
	const records = 6 // the start, the end, and the addition and payout of two orders
	for deleted := 1; deleted < records; deleted++ {
		t.Run(fmt.Sprintf("%d records deleted", deleted), func(t *testing.T) {
			n := newExpiredEscrow(t)
			ids := n.expiredRecords()
			if len(ids) != records {
				t.Fatalf("%d records have expired, want %d", len(ids), records)
			}
			n.must(n.events.Remove(ids[:deleted]...))
			n.restart()

			due, err := n.ListEscrowOrders(t.Context(), &apiv1.ListEscrowOrdersRequest{ToDo: true})
			n.must(err)
			if len(due.Orders) != 0 {
				t.Errorf("these orders are due again: %v", due.Orders)
			}
			n.advanceAndExpect(0, "deleted")
			if left := n.events.Len(); left != 0 {
				t.Errorf("%d records remain", left)
			}
		})
	}
}
