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
)

// A refund carries its payment's transaction id, and so does its decline. That decline is stored with the refund, so
// that no reader takes the payment for declined.

func isRefund(d *apiv1.Decision) bool { return d.GetPayment().GetRefund() }

// findDeclinedRefund returns the last check before a decline, if that is a refund.
func (b *outcomeBatch) findDeclinedRefund(ctx context.Context, o *apiv1.PaymentOutcome, peers, peerRefunds []*apiv1.Decision) *apiv1.Decision {
	if outcome.Parse(o.Result) != outcome.Declined || o.TransactionId == "" {
		return nil
	}
	from := checklog.FirstSearchFrom(o, b.archive.now())
	local, refunds, _ := b.archive.findWithRefunds(ctx, o.TransactionId, b.institution, from) // findPayment reports the error
	if len(refunds)+len(peerRefunds) == 0 {
		return nil
	}
	earlier := filter(slices.Concat(refunds, peerRefunds, local, peers), func(d *apiv1.Decision) bool {
		c := stored.CheckOf(d, d)
		return (c.IsRefund || c.IsPayment() && !c.IsPast) && !contradicts(o, d) && (o.AtMs == 0 || !c.Follows(stored.OutcomeOf(o)))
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

// recordForRefund stores the decline of one of this node's refunds, once.
func (b *outcomeBatch) recordForRefund(ctx context.Context, o *apiv1.PaymentOutcome, refund *apiv1.Decision) (result OutcomeResultWithPeers) {
	if outcome.Parse(o.Result) != outcome.Declined {
		result.Err = problem.Errorf("decision_id: this decision is for a refund, which can only be declined; specify the original payment's decision id or transaction id")
		return result
	}
	if result.Err = b.archive.addOutcomes(ctx, refund); result.Err != nil {
		return result
	}
	now := b.archive.now()
	record := &apiv1.PaymentOutcome{
		DecisionId: refund.Id, TransactionId: refund.Payment.TransactionId, Result: o.Result, AtMs: cmp.Or(o.AtMs, now), Note: o.Note,
		PaidFromMs: stored.CheckOf(refund, refund).PaidAtMs(),
	}
	if refund.HasOutcome(o.Result) || b.store(record, now, false) {
		result.Decisions = 1
	} else {
		result.Err = errNotStored
	}
	return result
}
