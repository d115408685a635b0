package simulation

import (
	"context"
	"runtime"
	"sync"

	"golang.org/x/sync/errgroup"

	"github.com/risknet/risknet/jobs/backtest/history"
)

// The policies that a replay compares. A policy decides which payments are stopped. The first three
// use a plain list of payees.
const (
	Alone           = "alone"            // one report by the payer's own institution is enough
	SharedOne       = "shared_one"       // one report by any institution is enough
	SharedTwo       = "shared_two"       // two institutions must have reported
	Default         = "default"          // the network's default policy, and the rules
	DefaultUnshared = "default_unshared" // like Default, but institutions do not share reports
)

// maxNetworksAtOnce bounds the memory.
const maxNetworksAtOnce = 4

// Run replays the payments under each policy.
func Run(ctx context.Context, h *history.History, o Options) (*Result, error) {
	p, err := newPlan(h, o)
	if err != nil {
		return nil, err
	}
	shared, scorer := newPass(p), newScorer(p)
	shared.scorer = scorer
	var unshared []*pass
	for range p.institutions {
		unshared = append(unshared, newPass(p))
	}
	if p.institutions == 1 { // it has nobody to share with
		unshared = nil
	}
	progress := &progress{report: o.Progress, passes: min(2, int(p.institutions))}
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(min(maxNetworksAtOnce, runtime.GOMAXPROCS(0)))
	group.Go(func() error { return shared.run(ctx, p.allInstitutions(), progress) })
	for i, pass := range unshared {
		group.Go(func() error { return pass.run(ctx, []uint32{uint32(i)}, progress) })
	}
	result := &Result{Institutions: int(p.institutions), Policies: p.tallyPlainLists(), Frauds: countFrauds(h.Since(o.Since))}
	if err := group.Wait(); err != nil {
		return nil, err
	}
	result.Policies[Default], result.Policies[DefaultUnshared] = shared.tally, newTally()
	if unshared == nil {
		unshared = []*pass{shared}
	}
	for _, pass := range unshared {
		result.Policies[DefaultUnshared].join(pass.tally)
	}
	scorer.card.Sort()
	result.Card, result.DefaultedFacts = scorer.card, scorer.defaultedFacts
	result.HasAmountRule = p.hasAmountRule
	result.Payees, result.Reviewed = scorer.payees.byCost(h), scorer.reviewed
	result.CannotMatch = p.findRulesThatCannotMatch()
	return result, nil
}

func countFrauds(payments []history.Payment) map[uint8]int {
	byScenario := map[uint8]int{}
	for i := range payments {
		if p := &payments[i]; p.IsFraud() {
			byScenario[p.Scenario]++
		}
	}
	return byScenario
}

// progress adds up the work of passes that run at the same time.
type progress struct {
	report func(payments int) // may be nil
	passes int                // how often each payment is checked

	mu     sync.Mutex
	checks int
}

func (p *progress) add(checks int) {
	if p.report == nil {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.checks += checks
	p.report(p.checks / p.passes)
}
