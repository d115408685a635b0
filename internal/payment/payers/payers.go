// Package payers finds the confirmed frauds in an institution's stored decisions. It counts the payers of a
// terminal, store or merchant, and those among them who had a fraud.
package payers

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/payment"
	"github.com/risknet/risknet/internal/payment/blame"
	"github.com/risknet/risknet/internal/payment/counted"
	"github.com/risknet/risknet/internal/payment/stored"
	"github.com/risknet/risknet/internal/sys/wallclock"
	"github.com/risknet/risknet/risk"
)

// Node is the part of a client that searches stored answers.
type Node interface {
	DecisionSubject(ctx context.Context, field, value string) (*apiv1.Subject, error)
	Decisions(context.Context, *apiv1.ListDecisionsRequest, func(*apiv1.ListDecisionsResponse) error) (string, error)
}

// manyPayers is the number from which a count ends as soon as its result is certain.
const manyPayers = 1000

// day is also how far a payment's own clock may be ahead of the node's.
const day = int64(24 * time.Hour / time.Millisecond)

// ErrUnreachable means that some answers are on a node that does not respond, so any share could be wrong.
var ErrUnreachable = errors.New("a node of the institution cannot be reached")

var errCertain = errors.New("further payers change nothing")

// Count counts the payers of [blame.Period]. The field is KIND or ROLE.KIND. knownFrauds may list frauds at
// the payee, because a search misses a finding that is stored with a check that does not name the payee.
// After an error, the result covers the checks that were read.
func Count(ctx context.Context, node Node, field, value string, knownFrauds ...*stored.Payment) (blame.Payers, error) {
	payee, err := node.DecisionSubject(ctx, field, value)
	if err != nil {
		return blame.Payers{}, err
	}
	c := &counter{search: Search{Node: node}, isAdded: map[string]bool{}}
	frauds, err := c.search.FraudChecks(ctx, &apiv1.ListDecisionsRequest{Subject: payee})
	if err != nil {
		return blame.Payers{}, err
	}
	c.add(frauds)
	for _, p := range knownFrauds {
		c.add(stored.Decisions(p.Checks, p.Others))
	}
	from, to := c.period(wallclock.Now().UnixMilli())
	nextCount := manyPayers
	// The search has no end, because a file of past payments can be checked at any later time.
	err = c.search.visitPages(ctx, &apiv1.ListDecisionsRequest{Subject: payee, FromMs: from - day}, func(page []*apiv1.Decision) error {
		if len(c.search.Unreachable) > 0 {
			return ErrUnreachable
		}
		c.add(slices.DeleteFunc(page, func(d *apiv1.Decision) bool {
			return stored.CheckOf(d, d).PaidAtMs() > to+payment.RepeatWindowMillis
		}))
		if len(c.checks) < nextCount {
			return nil
		}
		nextCount = len(c.checks) * 3 / 2 // a count after each page would take quadratic time
		if count := c.count(from, to); count.All >= manyPayers && count.AreTooMany() {
			return errCertain
		}
		return nil
	})
	count := c.count(from, to)
	if count.AreMore = errors.Is(err, errCertain); count.AreMore {
		return count, nil
	}
	return count, err
}

// patience is how long a person waits for [CountForPerson].
const patience = 5 * time.Second

// CountForPerson is for a person who reports one payee. The numbers decide nothing there, so ok is
// false if the node has no payers, or cannot show all of them to this person.
func CountForPerson(ctx context.Context, node Node, kind risk.Kind, value string) (count blame.Payers, ok bool) {
	if !blame.HasPayers(kind) {
		return count, false
	}
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	count, err := Count(ctx, node, kind.String(), value)
	if errors.Is(err, ErrUnreachable) {
		return blame.Payers{}, false
	}
	count.AreMore = count.AreMore || err != nil && count.All > 0
	return count, count.All > 0
}

// counter collects the checks at one payee.
type counter struct {
	search  Search
	checks  []*payment.Check[decisionID]
	isAdded map[decisionID]bool
}

type decisionID = string

func (c *counter) add(decisions []*apiv1.Decision) {
	for _, d := range decisions {
		if !c.isAdded[d.Id] {
			c.isAdded[d.Id] = true
			c.checks = append(c.checks, stored.CheckOf(d, d.Id))
		}
	}
}

// payments returns the payments that make a payer.
func (c *counter) payments() []*payment.Payment[decisionID] {
	// The ids give the order within a millisecond.
	slices.SortFunc(c.checks, func(a, b *payment.Check[decisionID]) int { return cmp.Compare(a.Source, b.Source) })
	return slices.DeleteFunc(payment.GroupAll(c.checks), func(p *payment.Payment[decisionID]) bool {
		// Stopped payments are kept longer than allowed ones, and would make the share look larger.
		return p.Last().AtMs < c.search.allowedFromMs || !makesPayer(p)
	})
}

// period must be called while c holds only frauds.
func (c *counter) period(now int64) (from, to int64) {
	newestFraud := int64(0)
	for _, p := range c.payments() {
		newestFraud = max(newestFraud, p.First().PaidAtMs())
		now = max(now, p.Last().AtMs) // the node's clock may be ahead
	}
	from, to = blame.Period(cmp.Or(newestFraud, now), now)
	if to == now {
		to += day
	}
	return from, to
}

func (c *counter) count(from, to int64) blame.Payers {
	var sales []Sale
	for _, p := range c.payments() {
		if at := p.First().PaidAtMs(); from < at && at <= to {
			sales = append(sales, SaleOf(p))
		}
	}
	return Tally(sales)
}

func makesPayer(p *payment.Payment[decisionID]) bool {
	isPayment := p.IsCounted() || slices.ContainsFunc(p.Others, isCompletedPayment)
	if !isPayment || !p.IsPaid() {
		return false
	}
	if first := p.First(); p.Amount == 0 && first.Currency == "" { // the amount is unknown
		return first.TransactionID != ""
	}
	return !blame.IsTiny(p.Amount)
}

// isCompletedPayment reports whether only its phase keeps a check from being a payment. Some institutions
// check all their payments in phase post.
func isCompletedPayment(c *payment.Check[decisionID]) bool {
	return c.Phase == risk.PhasePost && counted.IsPayment(risk.PhasePre, c.Purpose, true)
}
