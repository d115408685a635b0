package decisions

import (
	"cmp"
	"context"
	"slices"

	"github.com/risknet/risknet/api/stored"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/node/serving/checklog"
	"github.com/risknet/risknet/risk/outcome"
	"github.com/risknet/risknet/risk/payment"
)

// A refund carries its payment's transaction id, and so does its decline. That decline is stored with the refund, so
// that no reader takes the payment for declined.

func isRefund(d *apiv1.Decision) bool { return d.GetPayment().GetRefund() }

// findDeclinedRefund returns the last check before a decline, if that is a refund.
func (b *outcomeBatch) findDeclinedRefund(ctx context.Context, o *apiv1.PaymentOutcome) *apiv1.Decision {
	if outcome.Parse(o.Result) != outcome.Declined || o.TransactionId == "" {
		return nil
	}
	answers, refunds, _ := b.archive.findWithRefunds(ctx, b.orderOf(o), checklog.FirstSearchFrom(o, b.now())) // findPayment reports the error
	if len(refunds) == 0 {
		return nil
	}
	reported := payment.Outcome{AtMs: cmp.Or(o.AtMs, b.receivedAt)}
	earlier := filter(slices.Concat(refunds, answers), func(d *apiv1.Decision) bool {
		c := stored.CheckOf(d, d)
		return (c.IsRefund || c.IsPayment() && !c.IsPast) && !contradicts(o, d) && (reported.AtMs == 0 || !c.Follows(reported))
	})
	if len(earlier) == 0 {
		return nil
	}
	last := slices.MaxFunc(earlier, func(a, b *apiv1.Decision) int { return cmp.Compare(a.AtMs, b.AtMs) })
	if !isRefund(last) {
		return nil
	}
	return last
}

// recordForRefund stores the decline of a refund, once.
func (b *outcomeBatch) recordForRefund(ctx context.Context, o *apiv1.PaymentOutcome, refund *apiv1.Decision) (result OutcomeResult) {
	if outcome.Parse(o.Result) != outcome.Declined {
		result.Err = problem.Errorf("decision_id: this decision is for a refund, which can only be declined; specify the original payment's decision id or transaction id")
		return result
	}
	if result.Err = b.archive.addOutcomes(ctx, refund); result.Err != nil {
		return result
	}
	now := b.archive.now()
	record := &apiv1.PaymentOutcome{
		DecisionId: refund.Id, TransactionId: refund.Payment.TransactionId, Result: o.Result, AtMs: cmp.Or(o.AtMs, b.receivedAt, now), Note: o.Note,
		PaidFromMs: stored.CheckOf(refund, refund).PaidAtMs(),
	}
	if refund.HasOutcome(o.Result) || b.store(record, now, false) {
		result.Decisions = 1
	} else {
		result.Err = errNotStored
	}
	return result
}
