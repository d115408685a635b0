package decisions

import (
	"context"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk/outcome"
)

// newOutcomes collects the arguments of [Archive.OnNewOutcomes].
type newOutcomes struct{ approved, frauds []*apiv1.Decision }

func (n *newOutcomes) add(r *outcomeReport) {
	for _, c := range r.added {
		switch {
		case !isOwnAnswer(c) || r.isSuperseded(c):
		case r.result == outcome.Approved:
			n.approved = append(n.approved, c.Source)
		case r.result.IsFraud() && r.Payment.IsFraud():
			n.frauds = append(n.frauds, c.Source)
		}
	}
}

func (a *Archive) reportNewOutcomes(ctx context.Context, n *newOutcomes) {
	if a.OnNewOutcomes != nil && len(n.approved)+len(n.frauds) > 0 {
		a.OnNewOutcomes(ctx, n.approved, n.frauds)
	}
}
