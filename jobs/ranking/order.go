package ranking

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/risknet/risknet/api/listing"
	"github.com/risknet/risknet/api/stored"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
)

// countingTime limits the counting of payments, which takes one request per merchant.
const countingTime = 20 * time.Second

// Node is what [Table.Complete] needs.
type Node interface {
	stored.Searcher
	Activity(context.Context, *apiv1.GetActivityRequest) (*apiv1.SubjectActivity, error)
	Profile() *client.Profile
	ListingsOf(ctx context.Context, kind string, tokens []*apiv1.AskedToken) ([]*apiv1.Listing, error)
}

// rank puts the qualified rows first, by their share. The others follow in the fallback order, so their payments are
// not counted here. compare must sort the qualified rows first.
func (t *Table) rank(ctx context.Context, node Node, isQualified func(*Row) bool, fallback Order, compare func(a, b *Row) int) error {
	slices.SortStableFunc(t.Rows, compare)
	end := slices.IndexFunc(t.Rows, func(r *Row) bool { return !isQualified(r) })
	if end < 0 {
		end = len(t.Rows)
	}
	counted, err := t.countPayments(ctx, node, t.Rows[:end])
	if t.LacksIndex {
		t.Order = fallback
		return nil
	}
	t.Uncounted = end - counted
	slices.SortStableFunc(t.Rows[:counted], func(a, b *Row) int { return cmp.Compare(b.rankedShare(), a.rankedShare()) })
	return err
}

func (r *Row) rankedShare() float64 {
	if share, ok := r.Share(); ok {
		return share
	}
	return float64(r.Count) / assumedPayments
}

// countPayments sets the missing totals in order, until the time is up. It returns how many rows it has reached.
func (t *Table) countPayments(ctx context.Context, node Node, rows []*Row) (int, error) {
	start := time.Now()
	for i, row := range rows {
		if t.LacksIndex || time.Since(start) > countingTime {
			return i, nil
		}
		if row.Total != nil {
			continue
		}
		found, err := node.Activity(ctx, &apiv1.GetActivityRequest{Subject: row.Merchant})
		if errors.Is(err, errors.ErrUnsupported) {
			t.LacksIndex = true
			return i, nil
		}
		if err != nil {
			return i, err
		}
		t.addUnreachable(found.Coverage.GetUnreachable())
		row.Total = t.totalOf(row, found)
	}
	return len(rows), nil
}

// Complete prepares some of the table's rows for display: it counts their payments, and marks the merchants that the
// institution has terminated. It returns a table of copies, because the console's sessions share t.
func (t *Table) Complete(ctx context.Context, node Node, rows []*Row) (*Table, error) {
	shown := *t
	shown.Rows, shown.Unreachable = nil, slices.Clone(t.Unreachable)
	isTermination := func(l *apiv1.Listing) bool { return listing.IsOwnTermination(l, node.Profile().Reporter) }
	for _, row := range rows {
		listings, err := node.ListingsOf(ctx, row.Merchant.Kind, row.Merchant.Tokens)
		if err != nil {
			return nil, err
		}
		copied := *row
		copied.IsTerminated = slices.ContainsFunc(listings, isTermination)
		shown.Rows = append(shown.Rows, &copied)
	}
	_, err := shown.countPayments(ctx, node, shown.Rows)
	return &shown, err
}

func byCount(a, b *Row) int { return cmp.Compare(b.Count, a.Count) }
