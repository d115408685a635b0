package inbox

import (
	"fmt"
	"testing"
	"time"

	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
	"github.com/risknet/risknet/store/ledgertest"
)

func (inbox *testInbox) applyWithText(author ledgertest.Author, p risk.Params) {
	body := risk.NewBody(nil)
	inbox.Apply(author, p, []risk.Item{{Op: risk.ItemSealedText, Commitment: body.Commit()}}, []risk.Body{body})
}

var complaintID = risk.ID{7}

func (inbox *testInbox) complain(id risk.ListingID, ground risk.Ground) {
	inbox.applyWithText(inbox.Members[1], &risk.Complain{Filings: []risk.Filing{{Complaint: complaintID, Listing: id, Ground: ground}}})
}

func (inbox *testInbox) answer(author ledgertest.Author, answer risk.ComplaintAnswer) {
	answer.Complaint = complaintID
	inbox.applyWithText(author, &risk.AnswerComplaints{Answers: []risk.ComplaintAnswer{answer}})
}

// wantPaymentsAdvice updates the inbox, and compares the state and the advice of the entry with this id.
func (inbox *testInbox) wantPaymentsAdvice(id, want string) {
	inbox.t.Helper()
	requireNoError(inbox.t, inbox.updateEntries(inbox.t.Context()))
	if got := fmt.Sprintf("%s [%s]", inbox.entryState(id), inbox.Get(id).GetAdvice()); got != want {
		inbox.t.Errorf("got %q, want %q", got, want)
	}
}

const stillSuspect, cleared = "payments_passed new [allow]", "payments_cleared done undone []"

func TestPaymentsEntryFollowsTheEndOfItsListing(t *testing.T) {
	for name, test := range map[string]struct {
		end  func(inbox *testInbox, id risk.ListingID)
		want string
	}{
		"error": {func(inbox *testInbox, id risk.ListingID) {
			inbox.Change(inbox.Hub, risk.ItemLift, risk.LiftWrongReport, id)
		}, cleared},
		"error after the task was closed": {func(inbox *testInbox, id risk.ListingID) {
			_, err := inbox.Handle(inbox.onlyPaymentsEntry().Id, StateDone, "Li", "")
			requireNoError(inbox.t, err)
			inbox.Change(inbox.Hub, risk.ItemLift, risk.LiftWrongReport, id)
		}, "payments_cleared new undone []"},
		"conceded": {func(inbox *testInbox, id risk.ListingID) {
			inbox.complain(id, risk.WrongFacts)
			inbox.answer(inbox.Members[0], risk.ComplaintAnswer{Act: risk.Concede})
		}, cleared},
		"conceded by withdrawing": {func(inbox *testInbox, id risk.ListingID) {
			inbox.complain(id, risk.WrongFacts)
			inbox.Change(inbox.Members[0], risk.ItemLift, risk.LiftWithdrawn, id)
		}, cleared},
		"overturned": {func(inbox *testInbox, id risk.ListingID) {
			inbox.complain(id, risk.WrongFacts)
			inbox.answer(inbox.Members[0], risk.ComplaintAnswer{Act: risk.ConfirmListing, Basis: risk.FactsChecked})
			inbox.answer(inbox.Hub, risk.ComplaintAnswer{Act: risk.Overturn})
		}, cleared},
		"cured": {func(inbox *testInbox, id risk.ListingID) {
			inbox.complain(id, risk.NoLongerApplies)
			inbox.answer(inbox.Members[0], risk.ComplaintAnswer{Act: risk.Concede})
		}, stillSuspect},
		"withdrawn": {func(inbox *testInbox, id risk.ListingID) {
			inbox.Change(inbox.Members[0], risk.ItemLift, risk.LiftWithdrawn, id)
		}, stillSuspect},
		"suspended": {func(inbox *testInbox, id risk.ListingID) { inbox.Change(inbox.Hub, risk.ItemSuspend, 0, id) }, stillSuspect},
		"expired": {func(inbox *testInbox, _ risk.ListingID) {
			inbox.At = inbox.At.Add(25 * time.Hour)
			inbox.mustUpdatePayments = true // as each minute
		}, stillSuspect},
		"withdrawn, and listed by another": {func(inbox *testInbox, id risk.ListingID) {
			inbox.Change(inbox.Members[0], risk.ItemLift, risk.LiftWithdrawn, id)
			inbox.Report(inbox.Hub, 2, phoneToken(0))
		}, "payments_passed new [step_up]"},
	} {
		t.Run(name, func(t *testing.T) {
			inbox := newTestInbox(t, acquirerID)
			id := inbox.Report(inbox.Members[0], 2, phoneToken(0))
			inbox.addPaymentAlerts(store.Listed, id, risk.Deny, "T-1")
			test.end(inbox, id)
			inbox.wantPaymentsAdvice("payments-"+id.String(), test.want)
		})
	}
}

func TestPaymentsStaySuspectUnlessAllListingsWereWrong(t *testing.T) {
	for _, reasons := range [][2]risk.LiftReason{{risk.LiftWrongReport, risk.LiftWithdrawn}, {risk.LiftWithdrawn, risk.LiftWrongReport}} {
		inbox := newTestInbox(t, acquirerID)
		first, second := inbox.Report(inbox.Members[0], 2, phoneToken(0)), inbox.Report(inbox.Hub, 2, phoneToken(0))
		inbox.addPaymentAlerts(store.Listed, first, risk.Deny, "T-1")
		inbox.addPaymentAlerts(store.Listed, second, risk.Deny, "T-1")
		inbox.Change(inbox.Members[0], risk.ItemLift, reasons[0], first)
		inbox.wantPaymentsAdvice("payments-"+first.String(), "payments_passed new [step_up]")
		inbox.Change(inbox.Hub, risk.ItemLift, reasons[1], second)
		inbox.wantPaymentsAdvice("payments-"+first.String(), stillSuspect)
	}
}

func TestImportsPaymentsEntryFollowsItsLastListing(t *testing.T) {
	for firstReason, want := range map[risk.LiftReason]string{risk.LiftWrongReport: cleared, risk.LiftWithdrawn: stillSuspect} {
		inbox := newTestInbox(t, acquirerID)
		var phones []risk.Token
		for i := range maxSeparateEntries + 2 {
			phones = append(phones, phoneToken(i))
		}
		leaf := inbox.Report(inbox.Members[0], 2, phones...).Leaf
		for i := range phones {
			inbox.addPaymentAlerts(store.Listed, risk.ListingID{Leaf: leaf, Item: uint16(i)}, risk.StepUp, fmt.Sprint("T-", i))
		}
		id := inbox.onlyPaymentsEntry().Id
		reason := firstReason
		for i := len(phones) - 1; i >= 0; i-- {
			inbox.wantPaymentsAdvice(id, "payments_passed new [step_up]")
			inbox.Change(inbox.Hub, risk.ItemLift, reason, risk.ListingID{Leaf: leaf, Item: uint16(i)})
			reason = risk.LiftWrongReport
		}
		inbox.wantPaymentsAdvice(id, want)
	}
}
