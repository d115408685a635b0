package payers

import (
	"context"
	"math"

	"github.com/risknet/risknet/api/stored"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk/outcome"
)

// finishWithCleared is like finish, but also knows the confirmed_good findings whose decisions were deleted. That
// takes a search by outcome, which it makes only if a report depends on it, because every payment may have one.
func (p *Payee) finishWithCleared(ctx context.Context, h *History, file *File) error {
	checks := p.checks
	if err := p.finish(h, file); err != nil || !p.current.reliesOnRows || !p.Count(h).Judge().IsReportable() {
		return err
	}
	p.isCleared = map[Order]bool{}
	request := &apiv1.ListDecisionsRequest{
		Subject: p.subject, Outcome: outcome.ConfirmedGood.String(), FromMs: p.readFromMs - day, Limit: math.MaxUint32,
	}
	err := p.search.visitPages(ctx, request, func(page []*apiv1.Decision) error {
		for _, d := range page {
			p.isCleared[OrderOf(stored.TransactionID(d))] = true
		}
		return nil
	})
	if err != nil || len(p.isCleared) == 0 {
		return err
	}
	p.checks, p.current = checks, nil
	return p.finish(h, file)
}
