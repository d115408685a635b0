// Package suggest finds simple rules in an institution's own history. It searches the earlier payments,
// with only the labels that were known by then, and replays what it has found on the later ones.
package suggest

import (
	"context"
	"time"

	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/jobs/backtest/history"
	"github.com/risknet/risknet/jobs/backtest/simulation"
)

// Options configure a search.
type Options struct {
	Budget float64       // the share of the good payments that the rules may stop
	Delay  time.Duration // see [simulation.Options]
	// Progress, if set, is called with a number of payments that grows with all the work.
	Progress func(payments int)
}

// Result has the rules for three budgets, and what they do on the later payments.
type Result struct {
	// LabelledFrom is the time of the first known fraud, in Unix milliseconds. Earlier payments only fill the counters.
	LabelledFrom int64
	LaterFrom    int64 // the time of the first later payment
	Searched     Counts
	Later        Counts // all later payments
	// Trials are for half the budget, the budget, and twice that.
	Trials [3]Trial
	// UnusedFacts are the own facts whose values no rule can read.
	UnusedFacts []string
}

// Chosen returns the trial for the given budget.
func (r *Result) Chosen() *Trial { return &r.Trials[1] }

// Run searches the rules. Use [Result.Verify] to learn whether they hold.
func Run(ctx context.Context, h *history.History, o Options) (*Result, error) {
	return runWithSplit(ctx, h, o, chooseSplit(h, o.Delay))
}

func runWithSplit(ctx context.Context, h *history.History, o Options, at split) (*Result, error) {
	s := &session{history: h, options: o, split: at}
	result := &Result{LabelledFrom: s.labelledFrom, LaterFrom: s.laterFrom}
	for i := range h.Payments {
		if p := &h.Payments[i]; p.At < s.laterFrom {
			result.Searched.add(h, p, s.knownLabel(p))
		} else {
			result.Later.add(h, p, p.Label)
		}
	}
	if err := result.requireFrauds(); err != nil {
		return nil, err
	}
	features, unusedFacts := findFeatures(h)
	table, err := s.collect(ctx, features, &result.Searched)
	if err != nil {
		return nil, err
	}
	result.UnusedFacts = unusedFacts
	for i, budget := range []float64{o.Budget / 2, o.Budget, 2 * o.Budget} {
		found, err := table.search(ctx, budget)
		if err != nil {
			return nil, err
		}
		if result.Trials[i], err = s.try(ctx, found, budget); err != nil {
			return nil, err
		}
		result.Trials[i].assess(&result.Later)
	}
	return result, nil
}

func (r *Result) requireFrauds() error {
	switch {
	case r.Searched.DefraudedPayers < minSearchedPayers:
		return problem.Errorf("file: too few frauds: the earlier payments include %d defrauded payers known at the time, but %d are needed; export a longer period",
			r.Searched.DefraudedPayers, minSearchedPayers)
	case r.Later.DefraudedPayers < minLaterPayers:
		return problem.Errorf("file: too few frauds: the later payments include %d defrauded payers, but %d are needed to test a rule; export a longer period",
			r.Later.DefraudedPayers, minLaterPayers)
	case r.Searched.Good.Payments == 0 || r.Later.Good.Payments == 0:
		return problem.Errorf("file: the earlier or the later part contains no legitimate payments; export all payments, not only the frauds")
	}
	return nil
}

// Rules hold if a fraud is at least minLift times as likely to match as a good payment, and if chance
// gives that many defrauded payers less often than maxChance.
const (
	minLift    = 3
	maxChance  = 0.01
	maxOverrun = 2 // times the budget
)

// Verify returns an error unless the rules for the budget hold on the later payments.
func (r *Result) Verify() error {
	trial := r.Chosen()
	if len(trial.Rules) == 0 {
		return problem.Errorf("rules: no rule within the budget separates the earlier frauds from legitimate payments; add more columns, or raise --may-stop")
	}
	switch {
	case trial.fraudShare < minLift*trial.goodShare || trial.chance > maxChance:
		return problem.Errorf("rules: validation on the later payments failed: the rules stop too few frauds to rule out chance; add more columns, or export a longer period")
	case trial.goodShare > maxOverrun*trial.Budget:
		return problem.Errorf("rules: validation on the later payments failed: the rules stop more than twice the budget; export a period in which your business did not change")
	}
	return nil
}

// session is what the steps of one search share.
type session struct {
	split
	history *history.History
	options Options
	replays int // that are finished
}

// allReplays counts one for the facts, and one for each budget.
const allReplays = 4

// replay runs an own set as "risknet replay --own-rules" does.
func (s *session) replay(ctx context.Context, ownRules []byte, answer func(*simulation.Answer) error) error {
	o := simulation.Options{Institutions: 1, Delay: s.options.Delay, Life: simulation.DefaultLife, OwnRules: ownRules, Answer: answer}
	if report := s.options.Progress; report != nil {
		o.Progress = func(payments int) { report((s.replays*len(s.history.Payments) + payments) / allReplays) }
	}
	_, err := simulation.Run(ctx, s.history, o)
	s.replays++
	return err
}
