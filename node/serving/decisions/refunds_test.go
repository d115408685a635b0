package decisions

import (
	"math"
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/node/serving/checklog"
	"github.com/risknet/risknet/risk"
)

// makeRefund keeps the payment's transaction id and amount.
func makeRefund(q *check.Query) {
	q.Payment.IsRefund, q.Payment.Phase = true, risk.PhasePost
	q.Facts().Payment = q.Payment
}

// newRefundedPayment stores the answers to the payment T-1 and to its refund, which names another merchant.
func newRefundedPayment(t *testing.T) (node *testNode, payment, refund string) {
	node = newTestNode(t, "n1")
	node.logs.journal = &checklog.Log{Institution: "acme"}
	payment = node.recordCheck(t, startTime, func(*check.Query) {})
	refund = node.recordCheck(t, startTime+1000, func(q *check.Query) {
		makeRefund(q)
		q.Subjects[1].Asked[0].Token[0]++
	})
	node.now = startTime + 10_000
	return node, payment, refund
}

// Holds, decision compare and decision report read these searches.
func TestSearchFindsARefundOnlyOnRequest(t *testing.T) {
	node, payment, refund := newRefundedPayment(t)
	for _, req := range []*apiv1.ListDecisionsRequest{{}, {TransactionId: "T-1"}, {Outcome: "none", WithRefunds: true}} {
		if found := node.list(t, req).Decisions; len(found) != 1 || found[0].Id != payment || found[0].Payment.Refund {
			t.Errorf("the search %v finds %v, want only the payment", req, found)
		}
	}
	for _, req := range []*apiv1.ListDecisionsRequest{{WithRefunds: true}, {TransactionId: "T-1", WithRefunds: true}} {
		if found := node.list(t, req).Decisions; len(found) != 2 || found[0].Id != refund || !found[0].Payment.Refund {
			t.Errorf("the search %v finds %v, want the refund and the payment", req, found)
		}
	}
	id, _ := ParseID(refund)
	if d, err := node.Get(t.Context(), id, "acme"); err != nil || !d.Payment.Refund || d.Payment.Phase != "post" || d.LookUp {
		t.Errorf("got %v, %v; want the refund", d, err)
	}
}

func TestOutcomeGoesToThePaymentAndNotToItsRefund(t *testing.T) {
	node, payment, refund := newRefundedPayment(t)
	var blamed string
	node.OnFinding = func(d *apiv1.Decision, _ string) { blamed = d.Id }
	if count, err := node.report(t, &apiv1.PaymentOutcome{TransactionId: "T-1", Result: "charged_back"}); count != 1 || err != nil || blamed != payment {
		t.Errorf("the outcome went to %d answers, last to %q, want only %q: %v", count, blamed, payment, err)
	}
	if count, err := node.report(t, &apiv1.PaymentOutcome{DecisionId: refund, Result: "approved"}); count != 0 || err == nil {
		t.Errorf("the refund took an outcome: %d, %v", count, err)
	}
	found, err := node.FindOrder(t.Context(), "T-1", "acme")
	if err != nil || len(found) != 1 || found[0].Id != payment {
		t.Errorf("the order has %v, %v; want only the payment", found, err)
	}
}

// Trials and look-back alerts are these two readers, and v0.4.0 has no others.
func TestReadersOfPaymentsSkipARefund(t *testing.T) {
	node, _, _ := newRefundedPayment(t)
	for _, reader := range []checklog.Readers{checklog.Decisions, checklog.Journal} {
		count := 0
		err := node.logs.Advised.Scan(t.Context(), 0, math.MaxInt64, func(_ string, _ int64, record []byte) bool {
			if checklog.IsFor(reader, record) {
				count++
			}
			return true
		})
		if count != 1 || err != nil {
			t.Errorf("reader %d gets %d records, want 1: %v", reader, count, err)
		}
	}
}

func TestPastRefundRepeatsOnlyARefund(t *testing.T) {
	keep := func(*check.Query) {}
	for name, c := range map[string]struct {
		stored, asked func(*check.Query)
		isFound       bool
	}{
		"a payment twice":            {keep, keep, true},
		"a refund twice":             {makeRefund, makeRefund, true},
		"a refund after its payment": {keep, makeRefund, false},
		"a payment after its refund": {makeRefund, keep, false},
	} {
		node := newTestNode(t, "n1")
		node.recordCheck(t, startTime, c.stored)
		q, _ := newAnsweredQuery(t)
		q.Institution = "acme"
		c.asked(q)
		var req RequestState
		recorder := NewRecorder(node.idPart, node.logs, allowAnswersPerSecond)
		if at, _, _ := recorder.FindEarlier(&req, q); (at != 0) != c.isFound {
			t.Errorf("%s: got the time %d", name, at)
		}
		recorder.End(&req)
	}
}

func TestDeclineAfterARefundIsStoredWithTheRefund(t *testing.T) {
	for atMs, wantRefund := range map[int64]bool{0: true, startTime + 5000: true, startTime + 500: false} {
		node, payment, refund := newRefundedPayment(t)
		for range 2 {
			results, err := node.Report(t.Context(), []*apiv1.PaymentOutcome{{TransactionId: "T-1", Result: "declined", AtMs: atMs}}, "acme")
			if err != nil || results[0].Err != nil || results[0].Decisions != 1 {
				t.Fatal(results, err)
			}
		}
		for _, d := range node.list(t, &apiv1.ListDecisionsRequest{WithRefunds: true}).Decisions {
			if isDeclined := d.Id == refund && wantRefund || d.Id == payment && !wantRefund; isDeclined != (len(d.Outcomes) == 1) || len(d.Outcomes) > 1 {
				t.Errorf("time %d, refund %t: got %v", atMs, d.Payment.Refund, d.Outcomes)
			}
		}
	}
}
