package inbox

import (
	"testing"

	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
)

func TestPayeeEntryIsNotClearedWhileMovedListingRemains(t *testing.T) {
	m := moveTest{newTestInbox(t, acquirerID), risk.KindPhone, 1}
	moved, undone := m.report(1, 0), m.Report(m.Members[1], 2, phoneToken(0))
	m.addPaymentAlerts(store.Listed, moved[0], risk.Deny, "T-1")
	m.addPaymentAlerts(store.Listed, undone, risk.StepUp, "T-1")
	m.Apply(m.Hub, &risk.OpenEpoch{Epoch: 2, Commitment: risk.CommitEpochKey([32]byte{2})}, nil, nil)
	m.report(2, 100)
	m.lift(risk.LiftKeepingCase, moved)
	m.Apply(m.Members[1], &risk.Undo{Reporter: m.Members[1].ID, From: undone.Leaf, To: undone.Leaf + 1, Listings: []risk.ListingID{undone}}, nil, nil)
	requireNoError(t, m.updateEntries(t.Context()))
	if e := m.onlyPaymentsEntry(); e.What != "payments_passed" || e.Advice != "deny" {
		t.Errorf("got %s with advice %q, want payments_passed with deny", e.What, e.Advice)
	}
}
