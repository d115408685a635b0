package ranking

import (
	"cmp"
	"context"
	"slices"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/payment/stored"
	"github.com/risknet/risknet/risk"
)

// Flagged ranks merchants by their payments in the period that got any advice other than allow.
func Flagged(ctx context.Context, node stored.Searcher, now time.Time) (*Table, error) {
	t := newTable(now, ByCount)
	checks := map[string]*rankedCheck{}
	request := &apiv1.ListDecisionsRequest{FromMs: t.FromMs, Advice: risk.Observe.String(), Limit: maxDecisions}
	if err := t.readChecks(ctx, node, request, checks); err != nil {
		return nil, err
	}
	if err := t.readCoverage(ctx, node, request.Advice); err != nil {
		return nil, err
	}
	t.addRows(checks, func(p *rankedPayment) bool {
		// Rules about merchants often run after the payment. A screening is not a payment.
		isPayment := p.IsCounted() || p.First().Phase == risk.PhasePost
		return isPayment && p.First().PaidAtMs() >= t.FromMs
	})
	for _, row := range t.Rows {
		row.Reason = mostCommonReason(row.payments)
	}
	return t.finish(func(a, b *Row) int { return cmp.Or(cmp.Compare(b.Count, a.Count), byPayers(a, b)) }), nil
}

// mainReason returns the first reason that has the decision's advice, or else its advice on settlement, or nil.
func mainReason(answer *apiv1.CheckResponse) *apiv1.Reason {
	for _, advice := range []string{answer.GetAdvice(), answer.GetSettlement()} {
		i := slices.IndexFunc(answer.GetReasons(), func(r *apiv1.Reason) bool { return r.Advice == advice })
		if i >= 0 && advice != risk.Allow.String() {
			return answer.Reasons[i]
		}
	}
	return nil
}

// mostCommonReason counts the main reason of each payment's strictest check. Listings of one risk type are one reason.
func mostCommonReason(payments []*rankedPayment) (winner *apiv1.Reason) {
	type key struct {
		rule string
		code uint32
	}
	counts, highest := map[key]int{}, 0
	for _, p := range payments {
		strictest := slices.MaxFunc(p.AllChecks(), func(a, b *rankedCheck) int { return cmp.Compare(a.Advice, b.Advice) })
		reason := strictest.Source.reason
		if reason == nil {
			continue
		}
		k := key{rule: reason.Rule}
		if reason.Rule == "" {
			k.code = reason.Code
		}
		counts[k]++
		if counts[k] >= highest {
			winner, highest = reason, counts[k]
		}
	}
	return winner
}
