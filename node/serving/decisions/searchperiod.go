package decisions

import (
	"context"

	"github.com/risknet/risknet/api/stored"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/node/serving/checklog"
	"github.com/risknet/risknet/risk/payment"
)

// Every payment has an authorization, so its cost must not grow with the stored history. Its payment is sought in
// the two days before it. If it is not there, the search goes on in the recent files, which cover
// the default disk space. An older payment is found by its date or its decision id.

// findAnswersFor returns the answers with the transaction id of o, and the time from which it has searched.
func (b *outcomeBatch) findAnswersFor(ctx context.Context, o *apiv1.PaymentOutcome) (answers []*apiv1.Decision, from int64, err error) {
	a, sought := b.archive, b.orderOf(o)
	from = checklog.FirstSearchFrom(o, b.now())
	answers, _, err = a.findWithRefunds(ctx, sought, from)
	if err == nil && from > 0 && !hasWholePayment(o, answers, from) {
		if b.history == mayLag {
			return nil, from, errInDoubt
		}
		from = a.secondSearchFrom(from)
		answers, _, err = a.findWithRefunds(ctx, sought, from)
	}
	if err != nil {
		return nil, from, err
	}
	answers, err = a.withOutcomes(ctx, answers, o.Subjects)
	return answers, from, err
}

func (a *Archive) secondSearchFrom(first int64) int64 {
	return min(first-payment.RepeatWindowMillis, max(a.logs.Allowed.RecentSince(), a.logs.Advised.RecentSince()))
}

// hasWholePayment reports whether the answers since from have a live check that fits o, and cannot be the rest of
// an earlier payment.
func hasWholePayment(o *apiv1.PaymentOutcome, answers []*apiv1.Decision, from int64) (isFound bool) {
	for _, d := range answers {
		if contradicts(o, d) {
			continue
		}
		if d.AtMs < from+payment.RepeatWindowMillis {
			return false
		}
		if !isFound {
			c := stored.WithoutParties(d, d)
			isFound = c.IsPayment() && !c.IsPast
		}
	}
	return isFound
}
