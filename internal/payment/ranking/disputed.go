package ranking

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/payment/outcome"
	"github.com/risknet/risknet/internal/payment/stored"
)

const (
	// minPayers keeps a tiny merchant with one unhappy customer off the top of the table.
	minPayers = 3
	// countingTime limits the counting of payments, which takes one request per merchant.
	countingTime = 20 * time.Second
)

// Total is the number of a merchant's payments in the period.
type Total struct {
	Payments int
	// IsLowerBound is set if the merchant has more checks than the index returns, or a disputed payment that was
	// not checked before its authorization. Its share is then an upper bound, so it may rank too high, but not too low.
	IsLowerBound bool
}

// Share returns the disputes per payment. It can exceed 1, because a dispute may concern a payment from before the
// period. ok is false if the merchant's payments were not counted, or if there are none.
func (r *Row) Share() (share float64, ok bool) {
	if r.Total == nil {
		return 0, false
	}
	return float64(r.Count) / float64(max(1, r.Total.Payments)), r.Total.Payments > 0
}

// Disputed ranks merchants by the payments that were first charged back or confirmed as fraud in the period.
func Disputed(ctx context.Context, node stored.Searcher, now time.Time) (*Table, error) {
	t := newTable(now, ByShare)
	checks := map[string]*rankedCheck{}
	results := []outcome.Result{outcome.ChargedBack, outcome.ConfirmedFraud}
	for _, result := range results {
		// A search selects by the time of the check, which can be months before the dispute.
		request := &apiv1.ListDecisionsRequest{Outcome: result.String(), Limit: uint32(maxDecisions / len(results))}
		if err := t.readChecks(ctx, node, request, checks); err != nil {
			return nil, err
		}
	}
	t.addRows(checks, func(p *rankedPayment) bool { return p.IsFraud() && p.FraudSinceMs() >= t.FromMs })
	if len(t.Rows) == 0 {
		return t, nil
	}
	if err := t.readCoverage(ctx, node, ""); err != nil {
		return nil, err
	}
	slices.SortStableFunc(t.Rows, byPayers)
	if err := t.countPayments(ctx, node); err != nil {
		return nil, err
	}
	if t.canCount() {
		return t.finish(byShare), nil
	}
	t.Order = ByPayers
	for _, row := range t.Rows {
		row.Total = nil
	}
	return t.finish(byPayers), nil
}

// indexedNode is separate from the searches because console.Node is released, and cannot get further methods.
type indexedNode interface {
	Activity(context.Context, *apiv1.GetActivityRequest) (*apiv1.SubjectActivity, error)
}

func (t *Table) canCount() bool {
	return len(t.Unreachable) == 0 && t.LeftOut == 0 && t.CompleteFromMs == 0 && t.IndexedFromMs == 0 && !t.LacksIndex
}

// countPayments sets the rows' totals in order, until the time is up or the decisions prove to be incomplete.
func (t *Table) countPayments(ctx context.Context, node stored.Searcher) error {
	index, hasIndex := node.(indexedNode)
	t.LacksIndex = !hasIndex
	start := time.Now()
	for i, row := range t.Rows {
		if !t.canCount() {
			break
		}
		if time.Since(start) > countingTime {
			t.Uncounted += len(t.Rows) - i
			break
		}
		found, err := index.Activity(ctx, &apiv1.GetActivityRequest{Subject: row.Merchant})
		switch {
		case errors.Is(err, errors.ErrUnsupported):
			t.LacksIndex = true
		case err != nil:
			return err
		default:
			t.setTotal(row, found)
		}
	}
	return nil
}

func (t *Table) setTotal(row *Row, found *apiv1.SubjectActivity) {
	t.addUnreachable(found.Coverage.GetUnreachable())
	if from := found.Coverage.GetSearchedFromMs(); from > t.FromMs {
		if row.Payers >= minPayers {
			t.IndexedFromMs = from
		} else { // its rank does not depend on the share
			t.Uncounted++
		}
		return
	}
	isUnchecked := func(p *rankedPayment) bool { return !p.IsCounted() && p.First().PaidAtMs() >= t.FromMs }
	row.Total = &Total{IsLowerBound: found.ReadFromMs > t.FromMs || slices.ContainsFunc(row.payments, isUnchecked)}
	for _, tally := range found.Tallies {
		if tally.FromMs >= t.FromMs {
			row.Total.Payments += int(tally.Payments)
		}
	}
}

func byShare(a, b *Row) int {
	rank := func(r *Row) float64 {
		if r.Payers < minPayers {
			return 0
		}
		share, _ := r.Share() // a merchant without payments ranks as if it had one
		return share
	}
	return cmp.Or(cmp.Compare(rank(b), rank(a)), byPayers(a, b))
}
