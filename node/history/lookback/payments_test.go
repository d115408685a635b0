package lookback

import (
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
)

// checkWithPhase checks a payment and returns the advice. phase is "pre" or "in", for a check
// before or during the payment. payee is a phone number.
func (node *testNode) checkWithPhase(phase, transaction, payee string, extraSubjects ...*apiv1.Subject) string {
	node.t.Helper()
	return node.checkSubjects("member", &apiv1.Payment{TransactionId: transaction, Phase: phase}, append([]*apiv1.Subject{{Kind: "phone", Role: "payee", Value: payee}}, extraSubjects...)...).Advice
}

const thirdPhone = "13700137000"

// Expected alerts have the format CHANGE TRANSACTION EARLIER-ADVICE CURRENT-ADVICE.
func TestPaymentWithSeveralChecksGetsOneAlert(t *testing.T) {
	node := newTestNode(t)
	node.checkWithPhase("pre", "T-1", phone, &apiv1.Subject{Kind: "phone", Role: "payer", Value: thirdPhone})
	node.checkWithPhase("pre", "T-2", phone)
	node.searchListingChanges()
	node.close() // deduplication must survive a restart
	node.open()
	for range 2 { // the client retries
		node.checkWithPhase("in", "T-1", phone)
	}
	node.searchListingChanges()
	node.reportPhones(node.Members[0], 1, phone)
	node.searchListingChanges()
	cursor := node.wantAlerts(0, "listed T-1 allow step_up", "listed T-2 allow step_up")
	node.reportPhones(node.Members[0], 1, thirdPhone) // appears only in the first check
	node.searchListingChanges()
	cursor = node.wantAlerts(cursor, "listed T-1 allow step_up")
	node.keeper.backlog.add(0, true)
	node.searchListingChanges()
	node.wantAlerts(cursor)
}

// There is no alert about a listing that the institution already knows from the latest answer, or
// from an alert raised while the check was in flight.
func TestNoAlertForListingAlreadyInAnswer(t *testing.T) {
	node := newTestNode(t)
	node.checkWithPhase("pre", "T-1", phone)
	node.checkWithPhase("pre", "T-2", otherPhone)
	node.searchListingChanges()
	id := node.reportPhones(node.Members[0], 1, phone)
	if got := node.checkWithPhase("in", "T-1", phone); got != "step_up" {
		t.Fatalf("got %s, want step_up", got)
	}
	node.searchListingChanges()
	node.wantAlerts(0)
	node.lift(node.Members[0], id)
	node.searchListingChanges()
	cursor := node.wantAlerts(0, "lifted T-1 step_up allow")

	node.checkWithPhase("in", "T-2", otherPhone) // still queued, not yet in the journal
	node.reportPhones(node.Members[0], 1, otherPhone)
	keys, searchAll, size := node.keeper.backlog.take()
	if err := node.keeper.search(t.Context(), keys, searchAll, size); err != nil {
		t.Fatal(err)
	}
	cursor = node.wantAlerts(cursor, "listed T-2 allow step_up")
	node.searchListingChanges()
	node.wantAlerts(cursor)
}

// A payment is checked twice. In between, a subject that appears only in the first check is listed.
func TestSubjectsOfFirstCheckStayWatched(t *testing.T) {
	node := newTestNode(t)
	node.checkWithPhase("pre", "T-1", phone, &apiv1.Subject{Kind: "phone", Role: "payer", Value: thirdPhone})
	node.reportPhones(node.Members[0], 1, thirdPhone)
	node.checkWithPhase("in", "T-1", phone)
	node.searchListingChanges()
	node.wantAlerts(0, "listed T-1 allow step_up")
}

// A case is a group of listings created by one report. Two checks of a payment may hit different
// listings of the same case. That must create at most one alert.
func TestCaseSeenByTwoChecksCreatesOneAlert(t *testing.T) {
	shop, owner := risk.ListingID{Leaf: 9}, risk.ListingID{Leaf: 9, Item: 1}
	sharedCase := &risk.Case{Members: []risk.CaseMember{{Listing: shop}, {Listing: owner}}}
	knownListing := func(id risk.ListingID, advice risk.Advice) store.NotifiedListing {
		return store.NotifiedListing{Listing: id, Advice: advice, Level: 2, Expires: 100}
	}
	for name, c := range map[string]struct {
		recorded []store.NotifiedListing
		reasons  []risk.Reason
		want     []store.Change
	}{
		"the note has both listings":              {[]store.NotifiedListing{knownListing(shop, risk.StepUp), knownListing(owner, risk.Deny)}, []risk.Reason{{Listing: shop, Advice: risk.Deny, Level: 2, Case: sharedCase}}, nil},
		"the note has the other listing":          {[]store.NotifiedListing{knownListing(owner, risk.StepUp)}, []risk.Reason{{Listing: shop, Advice: risk.StepUp, Level: 2, Case: sharedCase}}, nil},
		"the advice is stricter than in the note": {[]store.NotifiedListing{knownListing(owner, risk.StepUp)}, []risk.Reason{{Listing: shop, Advice: risk.Deny, Level: 2, Case: sharedCase}}, []store.Change{store.Escalated}},
		"the two listings are unrelated":          {[]store.NotifiedListing{knownListing(owner, risk.StepUp)}, []risk.Reason{{Listing: shop, Advice: risk.StepUp, Level: 2}}, []store.Change{store.Listed, store.Lifted}},
		"the note has neither listing":            {nil, []risk.Reason{{Listing: shop, Advice: risk.StepUp, Level: 2, Case: sharedCase}}, []store.Change{store.Listed}},
	} {
		e := &noteExaminer{verdict: risk.Verdict{Reasons: c.reasons}}
		e.current = appendListings(nil, &e.verdict)
		// Told holds the listings that the institution already knows from an answer or an alert.
		alerts := e.compare(&store.PaymentNote{Advice: risk.StepUp, Subjects: []store.NoteSubject{{Kind: risk.KindMerchant}}, Told: c.recorded}, 0)
		got := make([]store.Change, len(alerts))
		for i := range alerts {
			got[i] = alerts[i].What
		}
		if len(got) != len(c.want) || len(got) > 0 && got[0] != c.want[0] {
			t.Errorf("%s: got alerts %v, want %v", name, got, c.want)
		}
	}
}
