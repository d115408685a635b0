package decisions

import (
	"strings"
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
)

// newSubject returns a subject whose token depends on number.
func newSubject(role, kind string, number byte) *apiv1.Subject {
	return &apiv1.Subject{Role: role, Kind: kind, Tokens: []*apiv1.AskedToken{{Epoch: 3, Token: newToken(number)}}}
}

func withSubjects(subjects ...*apiv1.Subject) func(*apiv1.Decision) {
	return func(d *apiv1.Decision) { d.Subjects = subjects }
}

// A decision is a node's stored answer to the check of a payment.
//
// Three payments have the transaction id 42, which error messages call "the number". The second
// payer also tried another card.
func TestReportWithAmbiguousTransactionID(t *testing.T) {
	node := newTestNode(t, "n1")
	first := node.storeDecision(t, startTime, "acme", "42", "allow", withSubjects(newSubject("payee", "merchant", 1), newSubject("payer", "phone", 7)))
	node.storeDecision(t, startTime+60_000, "acme", "42", "allow", withSubjects(newSubject("payee", "merchant", 2), newSubject("payer", "phone", 7), newSubject("payer", "card", 8)))
	secondCard := node.storeDecision(t, startTime+61_000, "acme", "42", "allow", withSubjects(newSubject("payee", "merchant", 2), newSubject("payer", "phone", 7), newSubject("payer", "card", 9)),
		func(d *apiv1.Decision) { d.Payment.Amount = 999 })
	third := node.storeDecision(t, startTime+dayMillis, "acme", "42", "allow", withSubjects(newSubject("payee", "merchant", 2), newSubject("payer", "phone", 5)))
	node.now = startTime + 2*dayMillis
	for name, c := range map[string]struct {
		outcome *apiv1.PaymentOutcome
		want    []string // ids of the answers that get the outcome
		err     string
	}{
		"only the transaction id":                 {&apiv1.PaymentOutcome{}, nil, "several payments have the number"},
		"the payee of one payment":                {&apiv1.PaymentOutcome{Subjects: []*apiv1.Subject{newSubject("payee", "merchant", 1)}}, []string{first}, ""},
		"the payee without its role":              {&apiv1.PaymentOutcome{Subjects: []*apiv1.Subject{newSubject("", "merchant", 1)}}, []string{first}, ""},
		"the payee of two payments":               {&apiv1.PaymentOutcome{Subjects: []*apiv1.Subject{newSubject("payee", "merchant", 2)}}, nil, "several payments have the number"},
		"payee and payer":                         {&apiv1.PaymentOutcome{Subjects: []*apiv1.Subject{newSubject("payee", "merchant", 2), newSubject("payer", "phone", 7)}}, []string{secondCard}, ""},
		"the payee of two payments, and the time": {&apiv1.PaymentOutcome{Subjects: []*apiv1.Subject{newSubject("payee", "merchant", 2)}, PaidFromMs: startTime + dayMillis}, []string{third}, ""},
		"the time of one payment":                 {&apiv1.PaymentOutcome{PaidFromMs: startTime, PaidToMs: startTime + 1000}, []string{first}, ""},
		"the time of two payments":                {&apiv1.PaymentOutcome{PaidFromMs: startTime, PaidToMs: startTime + dayMillis}, nil, "several payments have the number"},
		"a time without payments":                 {&apiv1.PaymentOutcome{PaidToMs: startTime - 1000}, nil, `no decision for transaction "42" matches the specified payment time`},
		"an unknown payee":                        {&apiv1.PaymentOutcome{Subjects: []*apiv1.Subject{newSubject("payee", "merchant", 3)}}, nil, "has a different payer or payee"},
		"an account, although no payment has one": {&apiv1.PaymentOutcome{Subjects: []*apiv1.Subject{newSubject("payee", "account", 1)}}, nil, "several payments have the number"},
		"a token made with an older key": {&apiv1.PaymentOutcome{Subjects: []*apiv1.Subject{{Kind: "merchant", Tokens: []*apiv1.AskedToken{{Epoch: 2, Token: newToken(1)}}}}},
			nil, "several payments have the number"},
	} {
		t.Run(name, func(t *testing.T) {
			before := node.outcomeCounts(t)
			c.outcome.TransactionId, c.outcome.Result, c.outcome.Note = "42", "confirmed_fraud", name
			recorded, err := node.report(t, c.outcome)
			if int(recorded) != len(c.want) || (err == nil) != (c.err == "") || err != nil && !strings.Contains(err.Error(), c.err) {
				t.Fatalf("recorded for %d answers: %v", recorded, err)
			}
			after := node.outcomeCounts(t)
			for id, count := range after {
				isWanted := strings.Contains(strings.Join(c.want, " "), id)
				if (count > before[id]) != isWanted {
					t.Errorf("answer %s: got %d outcomes, had %d before", id, count, before[id])
				}
			}
		})
	}
}

// outcomeCounts returns the number of outcomes for each answer.
func (node *testNode) outcomeCounts(t *testing.T) map[string]int {
	t.Helper()
	counts := map[string]int{}
	for _, decision := range node.list(t, &apiv1.ListDecisionsRequest{}).Decisions {
		counts[decision.Id] = len(decision.Outcomes)
	}
	return counts
}

func TestDifferentAmountsOfOneCustomerAreNotAmbiguous(t *testing.T) {
	node := newTestNode(t, "n1")
	var newest string
	for i, amount := range []int64{9950, 5000} {
		newest = node.storeDecision(t, startTime+int64(i), "acme", "T-1", "allow", withSubjects(newSubject("payee", "merchant", 1)), func(d *apiv1.Decision) { d.Payment.Amount = amount })
	}
	if n, err := node.report(t, &apiv1.PaymentOutcome{TransactionId: "T-1", Result: "charged_back"}); n != 1 || err != nil {
		t.Error(n, err)
	}
	node.expectResults(t, newest, "charged_back")
}

func TestPlaceholderTransactionIDIsRefused(t *testing.T) {
	node := newTestNode(t, "n1")
	for _, transaction := range []string{"null", "0", "000000000000", "N/A"} {
		id := node.storeDecision(t, startTime, "acme", transaction, "allow", withSubjects(newSubject("payee", "merchant", 1)))
		if n, err := node.report(t, &apiv1.PaymentOutcome{TransactionId: transaction, Result: "confirmed_fraud"}); n != 0 || err == nil || !strings.Contains(err.Error(), "specify the decision_id") {
			t.Errorf("%s: %d, %v", transaction, n, err)
		}
		if n, err := node.report(t, &apiv1.PaymentOutcome{DecisionId: id, Result: "confirmed_fraud"}); n != 1 || err != nil {
			t.Errorf("%s with a decision id: %d, %v", transaction, n, err)
		}
	}
}

// Two nodes checked different payments with the same transaction id. Each node needs the other's
// answers to notice this.
func TestSameTransactionIDOnTwoNodes(t *testing.T) {
	node, sibling := newTestNode(t, "n1"), newTestNode(t, "n2")
	own := node.storeDecision(t, startTime, "acme", "42", "allow", withSubjects(newSubject("payee", "merchant", 1)))
	copied := sibling.storeDecision(t, startTime, "acme", "42", "allow", withSubjects(newSubject("payee", "merchant", 2)))
	fraud := func(subjects ...*apiv1.Subject) *apiv1.PaymentOutcome {
		return &apiv1.PaymentOutcome{TransactionId: "42", Result: "confirmed_fraud", Subjects: subjects}
	}
	node.Siblings = &testSiblings{isSilent: true}
	node.mustWait(t, fraud())
	node.mustWait(t, fraud(newSubject("payee", "merchant", 2)))

	connect(t, node, sibling)
	if count, err := node.report(t, fraud()); err == nil || count != 0 {
		t.Errorf("with only the transaction id: %d, %v", count, err)
	}
	if count, err := node.report(t, fraud(newSubject("payee", "merchant", 2))); err != nil || count != 1 {
		t.Errorf("with the payee of the other node's payment: %d, %v", count, err)
	}
	if count, err := node.report(t, fraud(newSubject("payee", "merchant", 3))); err == nil || count != 0 {
		t.Errorf("with a payee that no node has: %d, %v", count, err)
	}
	node.expectResults(t, own, "")
	node.expectResults(t, copied, "confirmed_fraud")
}
