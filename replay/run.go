package replay

import (
	"context"
	"time"

	"github.com/risknet/risknet/internal/backtest/history"
	"github.com/risknet/risknet/internal/backtest/simulation"
)

// Payment is one labelled payment: its time At in Unix milliseconds, its Customer and Terminal, its Amount
// in minor units, whether it is a Fraud, and the Scenario of that fraud.
type Payment = simulation.Payment

// World says what the generator makes.
type World = simulation.World

// DefaultWorld is a small one.
func DefaultWorld() World { return simulation.DefaultWorld() }

// Options configure a replay.
type Options struct {
	Institutions  uint32        // customer c belongs to institution c % Institutions
	Delay         time.Duration // time from a fraud until it is reported
	Life          time.Duration // how long a report stays in force under the baseline policies
	NoAmountRule  bool          // leave out the rule for large amounts
	RestThreshold uint16        // a listing is paused once this many institutions find no fraud; 0 means never
	WatchPayers   bool          // enable the rule that monitors a payer after a suspicious payment
	Progress      func(payments int)
}

// The policies that a replay compares. A policy decides which payments are stopped. The first three
// are the baseline policies, which use a plain blacklist of terminals.
const (
	Alone           = simulation.Alone           // one report by the payer's own institution is enough
	SharedOne       = simulation.SharedOne       // one report by any institution is enough
	SharedTwo       = simulation.SharedTwo       // two institutions must have reported
	Default         = simulation.Default         // the network's default policy and rules
	DefaultUnshared = simulation.DefaultUnshared // like Default, but institutions do not share reports
)

// Policies returns the names of the policies in display order.
func Policies() []string { return simulation.Policies() }

// Result is what each policy has come to.
type Result struct {
	Payments int
	Frauds   map[uint8]int // by scenario
	Policies map[string]*Tally
}

// Tally is what one policy has come to.
type Tally = simulation.Tally

// Total is how many frauds there were.
func (r *Result) Total() int { return (&Tally{Frauds: r.Frauds}).Caught() }

// Run replays the payments under each policy and returns the results. It takes them for simulated ones.
func Run(ctx context.Context, payments []Payment, o Options) (*Result, error) {
	found, err := simulation.Run(ctx, simulation.HistoryOf(history.NewBuilder(), payments), simulation.Options{
		Institutions: o.Institutions, Delay: o.Delay, Life: o.Life, RestThreshold: o.RestThreshold,
		NoAmountRule: o.NoAmountRule, WatchPayers: o.WatchPayers, Progress: o.Progress,
	})
	if err != nil {
		return nil, err
	}
	return &Result{Payments: len(payments), Frauds: found.Frauds, Policies: found.Policies}, nil
}
