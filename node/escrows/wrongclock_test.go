package escrows

import (
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/escrow"
	"github.com/risknet/risknet/internal/trustedtime"
)

func TestEscrowIsDeletedOnlyByAConfirmedClock(t *testing.T) {
	n := newTestNode(t)
	n.TrustedTime = trustedtime.Open(t.TempDir(), n.Now, n.Log)
	end := &apiv1.ChangeEscrowRequest{Id: n.id, Change: escrow.End, Words: "a guarantee"}
	_, err := n.ChangeEscrow(t.Context(), end)
	n.must(err)
	n.must(n.changeOrders(escrow.PaidOut, "", "T-1", "T-2"))
	n.advanceAndExpect(250*day, "ended 0")
	n.TrustedTime.Confirm(n.clock, 0)
	n.advanceAndExpect(0, "deleted")
}
