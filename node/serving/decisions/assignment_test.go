package decisions

import (
	"cmp"
	"testing"

	"github.com/risknet/risknet/api/stored"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
)

// tryCard stores a check of order 42, and then reports its result unless that is empty.
func (node *testNode) tryCard(t *testing.T, merchant, card byte, result string, more ...*apiv1.Subject) string {
	t.Helper()
	node.now = max(node.now, startTime) + 5001
	subjects := append(more, newSubject("payee", "merchant", merchant), newSubject("payer", "card", card))
	id := node.storeDecision(t, node.now, "acme", "42", "allow", withSubjects(subjects...))
	node.now += 100
	if result != "" {
		node.mustReport(t, &apiv1.PaymentOutcome{TransactionId: "42", Result: result, Subjects: subjects})
	}
	return id
}

func (node *testNode) mustReport(t *testing.T, o *apiv1.PaymentOutcome) {
	t.Helper()
	node.now++
	if count, err := node.report(t, o); count == 0 || err != nil {
		t.Fatalf("%v: recorded for %d answers: %v", o, count, err)
	}
}

func (node *testNode) expectResults(t *testing.T, id, want string) {
	t.Helper()
	if got := node.joinResults(t, id); got != want {
		t.Errorf("got the outcomes %q, want %q", got, want)
	}
}

func TestFindingGoesToTheOnlyApprovedAttemptOfOnePayee(t *testing.T) {
	node := newTestNode(t, "n1")
	paid, declined := node.tryCard(t, 1, 1, "approved"), node.tryCard(t, 1, 2, "declined")
	node.mustReport(t, &apiv1.PaymentOutcome{TransactionId: "42", Result: "charged_back"})
	node.expectResults(t, paid, "approved charged_back")
	node.expectResults(t, declined, "declined")

	if _, err := node.report(t, &apiv1.PaymentOutcome{TransactionId: "42", Result: "declined"}); err == nil {
		t.Error("an authorization result chose between two payers")
	}
	node.tryCard(t, 2, 3, "")
	if _, err := node.report(t, &apiv1.PaymentOutcome{TransactionId: "42", Result: "confirmed_fraud"}); err == nil {
		t.Error("a finding chose between two payees")
	}
}

func TestSubjectsSelectAnAttemptBeforeTheApprovalDoes(t *testing.T) {
	node, phone := newTestNode(t, "n1"), newSubject("payer", "phone", 7)
	declined, paid := node.tryCard(t, 1, 1, "declined", phone), node.tryCard(t, 1, 2, "approved", phone)
	node.mustReport(t, &apiv1.PaymentOutcome{TransactionId: "42", Result: "confirmed_fraud", Subjects: []*apiv1.Subject{newSubject("payer", "card", 1)}})
	node.expectResults(t, declined, "declined confirmed_fraud")
	node.expectResults(t, paid, "approved")
}

func TestConfirmedGoodClearsAFraudStoredWithBothCards(t *testing.T) {
	node, phone := newTestNode(t, "n1"), newSubject("payer", "phone", 7)
	ids := []string{node.tryCard(t, 1, 1, "", phone), node.tryCard(t, 1, 2, "", phone)}
	for _, id := range ids { // as a v0.5.0 node forwards it
		node.mustReport(t, &apiv1.PaymentOutcome{DecisionId: id, Result: "confirmed_fraud"})
	}
	node.mustReport(t, &apiv1.PaymentOutcome{TransactionId: "42", Result: "confirmed_good"})
	for _, id := range ids {
		node.expectResults(t, id, "confirmed_fraud confirmed_good")
	}
}

func TestChargedBackFraudIsFoundByBothOutcomes(t *testing.T) {
	node := newTestNode(t, "n1")
	id := node.tryCard(t, 1, 1, "")
	findings := []string{"confirmed_fraud", "charged_back"}
	for _, result := range append(findings, findings...) {
		node.mustReport(t, &apiv1.PaymentOutcome{TransactionId: "42", Result: result})
	}
	node.expectResults(t, id, "confirmed_fraud charged_back")
	for _, result := range findings {
		if len(node.list(t, &apiv1.ListDecisionsRequest{Outcome: result}).Decisions) != 1 {
			t.Errorf("a search for %s misses the payment", result)
		}
	}
}

func TestDeclineLeavesAnApprovalAloneWhileASiblingIsDown(t *testing.T) {
	node := newTestNode(t, "n1")
	id := node.tryCard(t, 1, 1, "approved")
	node.Siblings = &testSiblings{isSilent: true}
	node.mustWait(t, &apiv1.PaymentOutcome{TransactionId: "42", Result: "declined"})
	node.expectResults(t, id, "approved")
}

func TestFindingSeesAnApprovalInItsOwnBatch(t *testing.T) {
	node, sibling := newTestNode(t, "n1"), newTestNode(t, "n2")
	connect(t, node, sibling)
	paid, other := sibling.tryCard(t, 1, 1, ""), sibling.tryCard(t, 1, 2, "")
	node.now = sibling.now
	results, err := node.Report(t.Context(), []*apiv1.PaymentOutcome{
		{TransactionId: "42", Result: "approved", Subjects: []*apiv1.Subject{newSubject("payer", "card", 1)}},
		{TransactionId: "42", Result: "charged_back"},
	}, "acme")
	if err != nil || results[1] != (OutcomeResult{Decisions: 1}) {
		t.Errorf("got %+v, %v; want the chargeback stored with one decision", results, err)
	}
	node.expectResults(t, paid, "approved charged_back")
	node.expectResults(t, other, "")
}

func TestRowOfAFileRepeatsAnApprovedPayment(t *testing.T) {
	const orderedAt = startTime - 300_000
	for name, c := range map[string]struct {
		checkedAt, paidAt int64
		isPast            bool
		payments          int
	}{
		"a row with its time":              {startTime + 5000, orderedAt, true, 1},
		"a row without a time, days later": {startTime + 3*dayMillis, 0, true, 1},
		"a live check with an old time":    {startTime + 5000, orderedAt, false, 2},
	} {
		node := newTestNode(t, "n1")
		record := func(checkedAt, paidAt int64, isPast bool) {
			node.recordCheck(t, checkedAt, func(q *check.Query) {
				q.Payment.Time, q.IsPast = paidAt, isPast
				q.Facts().Payment.Time = cmp.Or(paidAt, checkedAt)
			})
			node.now = checkedAt + 100
		}
		record(startTime, orderedAt, false)
		node.mustReport(t, &apiv1.PaymentOutcome{TransactionId: "T-1", Result: "approved"})
		record(c.checkedAt, c.paidAt, c.isPast)
		if got := len(stored.Group(node.list(t, &apiv1.ListDecisionsRequest{}).Decisions)); got != c.payments {
			t.Errorf("%s: got %d payments, want %d", name, got, c.payments)
		}
	}
}
