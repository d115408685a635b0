package inbox

import (
	"testing"
	"time"

	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/node/base/shared"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
)

// newSiblingInboxes returns the inboxes of two nodes, whose ledgers list the same payee.
func newSiblingInboxes(t *testing.T) (n1, n2 *testInbox, listing risk.ListingID) {
	n1, n2 = newTestInbox(t, acquirerID), newTestInbox(t, acquirerID)
	n2.node = risk.ID{2}.String()
	for _, inbox := range []*testInbox{n1, n2} {
		listing = inbox.Report(inbox.Members[0], 2, phoneToken(0))
	}
	return n1, n2, listing
}

// exchange gives each inbox the newer records of the other.
func exchange(a, b *testInbox) {
	for _, pair := range [][2]*testInbox{{a, b}, {b, a}} {
		var records []shared.Record
		for r := range pair[0].shared.All() {
			if r.Cursor = 0; r.ChangedAt > pair[1].versionOf(r.ID) {
				records = append(records, r)
			}
		}
		requireNoError(a.t, pair[1].shared.Put(records...))
	}
}

func (inbox *testInbox) versionOf(id string) int64 {
	r, _ := inbox.shared.Get(id)
	return r.ChangedAt
}

func TestPaymentThatBothNodesFindCountsOnce(t *testing.T) {
	for name, isPartitioned := range map[string]bool{"connected": false, "partitioned": true} {
		t.Run(name, func(t *testing.T) {
			n1, n2, listing := newSiblingInboxes(t)
			n1.addPaymentAlerts(store.Listed, listing, risk.Deny, "T-1", "T-2")
			if !isPartitioned {
				exchange(n1, n2)
			}
			n2.addPaymentAlerts(store.Listed, listing, risk.Deny, "T-3")
			exchange(n1, n2)
			n1.addPaymentAlerts(store.Listed, listing, risk.Deny, "T-3")
			n2.addPaymentAlerts(store.Listed, listing, risk.Deny, "T-1", "T-2")
			exchange(n1, n2)
			n1.wantPaymentsEntry("payments_passed new, 3 payments, 3.0 of [3.0]")
			n2.wantPaymentsEntry("payments_passed new, 3 payments, 3.0 of [3.0]")
		})
	}
}

func TestAlertsThatARestoredNodeRaisesAgainCountOnce(t *testing.T) {
	n1, n2, listing := newSiblingInboxes(t)
	for _, inbox := range []*testInbox{n1, n2} {
		inbox.addPaymentAlerts(store.Listed, listing, risk.Deny, "T-1", "T-2")
	}
	exchange(n1, n2)
	restored := newTestInbox(t, acquirerID)
	restored.Report(restored.Members[0], 2, phoneToken(0))
	exchange(restored, n2)
	for _, alert := range n1.alerts {
		alert.MayRepeat = true
		restored.alerts = append(restored.alerts, alert)
	}
	requireNoError(t, restored.updateEntries(t.Context()))
	restored.wantPaymentsEntry("payments_passed new, 2 payments, 3.0 of [3.0]")
	restored.addPaymentAlerts(store.Listed, listing, risk.Deny, "T-3")
	restored.wantPaymentsEntry("payments_passed new, 3 payments, 3.0 of [3.0]")
}

func TestNodeThatReturnsReopensAnEntryOnlyForANewPayment(t *testing.T) {
	n1, n2, listing := newSiblingInboxes(t)
	n1.addPaymentAlerts(store.Listed, listing, risk.Deny, "T-1", "T-2")
	_, err := n1.Handle(n1.onlyPaymentsEntry().Id, StateDone, "Li", "")
	requireNoError(t, err)
	exchange(n1, n2)
	n2.addPaymentAlerts(store.Listed, listing, risk.Deny, "T-1", "T-2")
	n2.wantPaymentsEntry("payments_passed done, 2 payments, 3.0 of [3.0]")
	n2.addPaymentAlerts(store.Listed, listing, risk.Deny, "T-3")
	exchange(n1, n2)
	n1.addPaymentAlerts(store.Listed, listing, risk.Deny, "T-3")
	n1.wantPaymentsEntry("payments_passed new, 1 payments, 3.0 of [3.0]")
}

// Up to v0.10.0, each node counted only the payments that it had checked.
func TestCountsOfAnEarlierReleaseAddUp(t *testing.T) {
	n1, n2, listing := newSiblingInboxes(t)
	id, endsAt := "payments-"+listing.String(), n1.At.Add(time.Hour).UnixMilli()
	requireNoError(t, n1.putEvents(passedPayment{Alert: &store.Alert{Listing: listing}, token: phoneToken(0)}.newEvent(id, 0, false)))
	requireNoError(t, n1.shared.Put(paymentCountRecord(id, n1.node, 2, endsAt), paymentCountRecord(id, n2.node, 3, endsAt)))
	exchange(n1, n2)
	n1.addPaymentAlerts(store.Listed, listing, risk.Deny, "T-6")
	n2.addPaymentAlerts(store.Listed, listing, risk.Deny, "T-6")
	exchange(n1, n2)
	n2.wantPaymentsEntry("payments_passed new, 6 payments, 3.0 of [3.0]")
}

func TestPaymentsOfAnImportCountOnceAtTwoNodes(t *testing.T) {
	n1, n2, _ := newSiblingInboxes(t)
	var phones []risk.Token
	for i := range 60 {
		phones = append(phones, phoneToken(1+i))
	}
	first := n1.Report(n1.Members[0], 2, phones...)
	n2.Report(n2.Members[0], 2, phones...)
	find := func(inbox *testInbox, from, to int) {
		for i := from; i < to; i++ {
			inbox.alerts = append(inbox.alerts, store.Alert{Cursor: uint64(len(inbox.alerts) + 1), Kind: risk.KindPhone, Listing: listingIDAt(first, i), Now: risk.Deny})
		}
		requireNoError(t, inbox.updateEntries(t.Context()))
	}
	find(n1, 0, 3)
	exchange(n1, n2)
	find(n2, 0, 1)
	find(n2, 1, 60)
	if e := n2.onlyPaymentsEntry(); e.Payments != 60 {
		t.Errorf("got %v, want 60 payments", e)
	}
}

func TestPrivatelyBlockedPaymentCountsOnceThoughANodeFindsItHoursLater(t *testing.T) {
	n1, n2, _ := newSiblingInboxes(t)
	block := check.Exception{Kind: risk.KindPhone, Advice: risk.Deny, Since: n1.At.UnixMilli(), Expires: n1.At.Add(24 * time.Hour).UnixMilli()}
	n2.At = n2.At.Add(3 * time.Hour)
	for _, inbox := range []*testInbox{n1, n2} {
		inbox.checker.SetOwnLists([]check.ExceptionChange{{Exception: block, Tokens: []risk.Token{phoneToken(1)}}})
		inbox.alerts = []store.Alert{{
			Cursor: 1, At: inbox.At.UnixMilli(), What: store.Listed, Listing: store.OwnBlock, Kind: risk.KindPhone, Token: phoneToken(1), Size: 4, Now: risk.Deny,
		}}
		requireNoError(t, inbox.updateEntries(t.Context()))
		exchange(n1, n2)
	}
	if e := n2.onlyPaymentsEntry(); e.Payments != 1 {
		t.Errorf("got %v, want one payment", e)
	}
}

func TestUnmatchedOutcomesShareAnEntryUntilItIsClosed(t *testing.T) {
	inbox := newTestInbox(t, acquirerID)
	inbox.Config.Name = "n1"
	note := func(transactionID, wantID string, wantCount int) {
		requireNoError(t, inbox.NoteUnmatchedOutcome(transactionID))
		if e := inbox.Get("outcomes-n1"); inbox.entryState(e.Id) != "outcomes_unmatched new" || e.TransactionId != wantID || int(e.Count) != wantCount {
			t.Errorf("got %v, want %d outcomes and the id %q", e, wantCount, wantID)
		}
	}
	note("T-1", "T-1", 1)
	note("", "T-1", 2) // of a guest
	_, err := inbox.Handle("outcomes-n1", StateDone, "Li", "")
	requireNoError(t, err)
	note("", "", 1)
}
