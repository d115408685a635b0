package inbox

import (
	"fmt"
	"slices"
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
)

// addPaymentAlerts adds one alert per payment and updates the inbox. An alert's field Now is the
// current advice.
func (inbox *testInbox) addPaymentAlerts(change store.Change, listing risk.ListingID, advice risk.Advice, payments ...string) {
	inbox.t.Helper()
	for _, payment := range payments {
		inbox.alerts = append(inbox.alerts, store.Alert{Cursor: uint64(len(inbox.alerts) + 1), What: change, Kind: risk.KindPhone, Listing: listing, Now: advice, Transaction: payment, Size: inbox.Store.Head().Size})
	}
	requireNoError(inbox.t, inbox.updateEntries(inbox.t.Context()))
}

// onlyPaymentsEntry returns the payments entry. It fails the test unless there is exactly one.
func (inbox *testInbox) onlyPaymentsEntry() *apiv1.InboxEntry {
	inbox.t.Helper()
	entries, _ := inbox.After(0, MaxEntries, nil)
	entries = slices.DeleteFunc(entries, func(e *apiv1.InboxEntry) bool { return e.What != "payments_passed" && e.What != "payments_cleared" })
	if len(entries) != 1 {
		inbox.t.Fatalf("got payment entries %v, want one", entries)
	}
	return entries[0]
}

// wantPaymentsEntry compares the payments entry with want. want ends with the id of the entry's
// main listing and the ids of all its listings. Listing ids look like 3.0 and 4.0.
func (inbox *testInbox) wantPaymentsEntry(want string) {
	inbox.t.Helper()
	e := inbox.onlyPaymentsEntry()
	if got := fmt.Sprint(inbox.entryState(e.Id), ", ", e.Payments, " payments, ", e.Listing, " of ", e.Listings); got != want {
		inbox.t.Errorf("got %q, want %q", got, want)
	}
}

func TestPayeeWithTwoListingsHasOneEntry(t *testing.T) {
	for _, hasRestarted := range []bool{false, true} {
		t.Run(fmt.Sprint("restart ", hasRestarted), func(t *testing.T) {
			inbox := newTestInbox(t, acquirerID)
			first := inbox.Report(inbox.Members[0], 2, phoneToken(0))
			inbox.addPaymentAlerts(store.Listed, first, risk.StepUp, "T-1", "T-2")
			_, err := inbox.Handle(inbox.onlyPaymentsEntry().Id, StateDone, "Li", "")
			requireNoError(t, err)
			if hasRestarted {
				inbox.seenAlerts = alertIndex{}
			}
			second := inbox.Report(inbox.Hub, 2, phoneToken(0))
			inbox.addPaymentAlerts(store.Escalated, first, risk.HoldFunds, "T-1", "T-2")
			inbox.addPaymentAlerts(store.Listed, second, risk.Deny, "T-1", "T-2", "T-3")
			inbox.wantPaymentsEntry("payments_passed new, 3 payments, 4.0 of [3.0 4.0]")
			if e := inbox.onlyPaymentsEntry(); e.Advice != "deny" || risk.Token(e.Token.GetToken()) != phoneToken(0) {
				t.Errorf("the entry lacks the strictest advice or the payee's token: %v", e)
			}
		})
	}
}

func TestPayeeEntryIsClearedWithLastListing(t *testing.T) {
	for _, isAssignedToStaff := range []bool{false, true} {
		t.Run(fmt.Sprint("assigned ", isAssignedToStaff), func(t *testing.T) {
			inbox := newTestInbox(t, acquirerID)
			first, second := inbox.Report(inbox.Members[0], 2, phoneToken(0)), inbox.Report(inbox.Hub, 2, phoneToken(0))
			inbox.addPaymentAlerts(store.Listed, first, risk.Deny, "T-1")
			inbox.addPaymentAlerts(store.Listed, second, risk.StepUp, "T-1")
			inbox.wantPaymentsEntry("payments_passed new, 1 payments, 3.0 of [3.0 4.0]")
			wantAfterFirstUndo, wantAfterSecondUndo := "payments_passed new", "payments_cleared done undone"
			if isAssignedToStaff {
				_, err := inbox.Handle(inbox.onlyPaymentsEntry().Id, StateClaimed, "Li", "")
				requireNoError(t, err)
				wantAfterFirstUndo, wantAfterSecondUndo = "payments_passed new undone", "payments_cleared new undone"
			}
			for range 2 { // a repeated undo changes nothing
				inbox.undo(inbox.Members[0], first.Leaf, first.Leaf+1, false, first)
				inbox.wantPaymentsEntry(wantAfterFirstUndo + ", 1 payments, 4.0 of [4.0]")
			}
			inbox.Apply(inbox.Hub, &risk.Undo{Reporter: inbox.Hub.ID, From: second.Leaf, To: second.Leaf + 1, Listings: []risk.ListingID{second}}, nil, nil)
			requireNoError(t, inbox.updateEntries(t.Context()))
			inbox.wantPaymentsEntry(wantAfterSecondUndo + ", 1 payments, 4.0 of [4.0]")
		})
	}
}

func TestPaymentsWithoutIDAreCountedOnceAfterALiftAndItsUndo(t *testing.T) {
	inbox := newTestInbox(t, acquirerID)
	id := inbox.Report(inbox.Members[0], 2, phoneToken(0))
	inbox.addPaymentAlerts(store.Listed, id, risk.Deny, "", "", "")
	inbox.Change(inbox.Members[0], risk.ItemLift, risk.LiftWithdrawn, id)
	inbox.undo(inbox.Members[0], id.Leaf+1, id.Leaf+2, false, id)
	inbox.addPaymentAlerts(store.Listed, id, risk.Deny, "", "", "")
	inbox.wantPaymentsEntry("payments_passed new, 3 payments, 3.0 of [3.0]")
}

func TestRelistedPayeeGetsNewEntry(t *testing.T) {
	inbox := newTestInbox(t, acquirerID)
	first := inbox.Report(inbox.Members[0], 2, phoneToken(0))
	inbox.addPaymentAlerts(store.Listed, first, risk.Deny, "T-1")
	inbox.Change(inbox.Members[0], risk.ItemLift, risk.LiftWithdrawn, first)
	second := inbox.Report(inbox.Hub, 2, phoneToken(0))
	inbox.addPaymentAlerts(store.Listed, second, risk.Deny, "T-1")
	if e := inbox.Get("payments-" + second.String()); e.GetPayments() != 1 || len(e.Listings) != 1 {
		t.Errorf("the entry of the second listing is %v", e)
	}
}
