package ranking

import (
	"cmp"
	"context"
	"time"

	"github.com/risknet/risknet/api/stored"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk/outcome"
)

// minPayers keeps a tiny merchant with one unhappy customer off the top of the table.
const minPayers = 3

// Disputed ranks merchants by the paid payments that were first charged back or confirmed as fraud in the period.
func Disputed(ctx context.Context, node Node, now time.Time) (*Table, error) {
	t, err := readDisputes(ctx, node, nil, now)
	if err != nil || len(t.Rows) == 0 {
		return t, err
	}
	if err := t.readCoverage(ctx, node, ""); err != nil {
		return nil, err
	}
	return t, t.rank(ctx, node, func(r *Row) bool { return r.Payers >= minPayers }, ByPayers, byPayers)
}

// DisputesOf returns a merchant's row in [Disputed], or nil if it has no disputes. found is the merchant's activity.
func DisputesOf(ctx context.Context, node stored.Searcher, merchant *apiv1.Subject, found *apiv1.SubjectActivity, now time.Time) (*Row, error) {
	t, err := readDisputes(ctx, node, merchant, now)
	if err != nil || len(t.Rows) == 0 {
		return nil, err
	}
	row := t.Rows[0]
	for _, other := range t.Rows[1:] { // under other token keys
		row.Count += other.Count
		row.oldestMs = min(row.oldestMs, other.oldestMs)
	}
	row.Total = t.totalOf(row, found)
	return row, nil
}

// readDisputes returns an unsorted table of one merchant, or of all if merchant is nil.
func readDisputes(ctx context.Context, node stored.Searcher, merchant *apiv1.Subject, now time.Time) (*Table, error) {
	t := newTable(now)
	checks := map[string]*rankedCheck{}
	results := []outcome.Result{outcome.ChargedBack, outcome.ConfirmedFraud}
	for _, result := range results {
		// A search selects by the time of the check, which can be months before the dispute.
		request := &apiv1.ListDecisionsRequest{Subject: merchant, Outcome: result.String(), Limit: uint32(maxDecisions / len(results))}
		if err := t.readChecks(ctx, node, request, checks); err != nil {
			return nil, err
		}
	}
	t.addRows(checks, func(p *rankedPayment) bool { return p.IsFraud() && p.IsPaid() && p.FraudSinceMs() >= t.FromMs })
	return t, nil
}

func byPayers(a, b *Row) int {
	return cmp.Or(cmp.Compare(b.Payers, a.Payers), byCount(a, b))
}
