package activity

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/risknet/risknet/api/stored"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk/outcome"
)

// Complete adds the checks that a search by advice or outcome has missed, such as the allow that followed a
// step_up. It returns the payments newest first.
//
// Each transaction id takes one request. After the time limit or a failed request, the remaining payments are
// returned unchanged, and isExact is false.
func Complete(ctx context.Context, node stored.Searcher, partial []*stored.Payment, limit time.Duration) (payments []*stored.Payment, isExact bool) {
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
		whole, hasGaps, err := stored.CompleteOrder(ctx, node, byID[id])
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

// Stopped returns the stopped payments among decisions.
func Stopped(decisions []*apiv1.Decision) []*stored.Payment {
	return slices.DeleteFunc(stored.Group(decisions), func(p *stored.Payment) bool { return !p.IsStopped() })
}
