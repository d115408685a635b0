package activity

import (
	"cmp"
	"context"
	"slices"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/payment"
	"github.com/risknet/risknet/internal/payment/outcome"
	"github.com/risknet/risknet/internal/payment/stored"
)

// maxChecksPerID bounds the work if many terminals use one transaction id.
const maxChecksPerID = 1000

// Searcher searches an institution's decisions.
type Searcher interface {
	Decisions(context.Context, *apiv1.ListDecisionsRequest, func(*apiv1.ListDecisionsResponse) error) (next string, err error)
}

// Complete adds the checks that a search by advice or outcome has missed, such as the allow that followed a
// step_up. It returns the payments newest first.
//
// Each transaction id takes one request. After the time limit or a failed request, the remaining payments are
// returned unchanged, and isExact is false.
func Complete(ctx context.Context, node Searcher, partial []*stored.Payment, limit time.Duration) (payments []*stored.Payment, isExact bool) {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	var ids []string
	byID := map[string][]*stored.Payment{}
	for _, p := range mostImportantFirst(partial) {
		id := p.First().TransactionID
		if id != "" && byID[id] == nil {
			ids = append(ids, id)
		}
		byID[id] = append(byID[id], p)
	}
	isExact = true
	for _, id := range ids {
		whole, hasGaps, err := completeOrder(ctx, node, byID[id])
		if err != nil {
			isExact = false
			break
		}
		byID[id] = whole
		isExact = isExact && !hasGaps
	}
	for _, order := range byID {
		payments = append(payments, order...)
	}
	return NewestFirst(payments), isExact
}

// mostImportantFirst starts with frauds, and ends with payments whose authorization shows how they ended.
func mostImportantFirst(payments []*stored.Payment) []*stored.Payment {
	rank := func(p *stored.Payment) int {
		switch {
		case p.IsFraud():
			return 0
		case p.Authorization() == outcome.None:
			return 1
		}
		return 2
	}
	payments = NewestFirst(payments)
	slices.SortStableFunc(payments, func(a, b *stored.Payment) int { return cmp.Compare(rank(a), rank(b)) })
	return payments
}

// completeOrder completes payments that share a transaction id.
func completeOrder(ctx context.Context, node Searcher, partial []*stored.Payment) (whole []*stored.Payment, hasGaps bool, err error) {
	first := partial[0].First()
	request := &apiv1.ListDecisionsRequest{TransactionId: first.TransactionID, FromMs: first.AtMs, Limit: maxChecksPerID}
	var decisions []*apiv1.Decision
	for _, p := range partial {
		decisions = append(decisions, stored.Decisions(p.AllChecks())...)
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
	wasFound := func(c *stored.Check) bool { return isKnown[c.Source.Id] }
	for _, p := range stored.GroupAll(decisions) {
		if slices.ContainsFunc(p.Checks, wasFound) || slices.ContainsFunc(p.Others, wasFound) {
			whole = append(whole, p)
		}
	}
	return whole, hasGaps || next != "", nil
}

// Stopped returns the stopped payments among decisions.
func Stopped(decisions []*apiv1.Decision) []*stored.Payment {
	return slices.DeleteFunc(stored.Group(decisions), func(p *stored.Payment) bool { return !p.IsStopped() })
}
