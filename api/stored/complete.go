package stored

import (
	"context"
	"slices"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk/payment"
)

// maxChecksPerID bounds the work if many terminals use one transaction id.
const maxChecksPerID = 1000

// Searcher searches an institution's decisions.
type Searcher interface {
	Decisions(context.Context, *apiv1.ListDecisionsRequest, func(*apiv1.ListDecisionsResponse) error) (next string, err error)
}

// CompleteOrder fetches the checks that a search by advice or outcome has missed. All payments in partial
// must have the same transaction id. hasGaps reports whether checks may still be missing.
func CompleteOrder(ctx context.Context, node Searcher, partial []*Payment) (whole []*Payment, hasGaps bool, err error) {
	first := partial[0].First()
	request := &apiv1.ListDecisionsRequest{TransactionId: first.TransactionID, FromMs: first.AtMs, Limit: maxChecksPerID}
	var decisions []*apiv1.Decision
	for _, p := range partial {
		decisions = append(decisions, Decisions(p.AllChecks())...)
		if !p.IsCounted() {
			request.FromMs = 0 // a check in phase post can follow its payment at any time
		}
	}
	isKnown := map[string]bool{}
	for _, d := range decisions {
		isKnown[d.Id] = true
		request.FromMs = max(0, min(request.FromMs, d.AtMs-payment.RepeatWindowMillis))
		request.ToMs = max(request.ToMs, d.AtMs+payment.RepeatWindowMillis+1)
	}
	next, err := node.Decisions(ctx, request, func(page *apiv1.ListDecisionsResponse) error {
		for _, d := range page.Decisions {
			if !isKnown[d.Id] {
				decisions = append(decisions, d)
			}
		}
		hasGaps = hasGaps || len(page.Unreachable) > 0
		return nil
	})
	if err != nil {
		return nil, false, err
	}
	wasFound := func(c *Check) bool { return isKnown[c.Source.Id] }
	for _, p := range GroupAll(decisions) {
		if slices.ContainsFunc(p.Checks, wasFound) || slices.ContainsFunc(p.Others, wasFound) {
			whole = append(whole, p)
		}
	}
	return whole, hasGaps || next != "", nil
}
