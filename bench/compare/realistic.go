package main

import (
	"context"
	"fmt"
	"os"
	"time"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/benchload"
	"github.com/risknet/risknet/rules/industry"
)

// The realistic load is that of "risknet bench check --customers", on one node with default settings.

// realisticRows are named "real-" and a mode of client.Load. The slowest comes first, because a node
// saves the counters of one run during the next.
var realisticRows = []struct{ mode, what string }{
	{"json", "realistic, all recorded: JSON over HTTPS, 50 callers"},
	{"unary", "realistic, all recorded: one call a check, 50 callers"},
	{"batch", "realistic, all recorded: 64 checks a message"},
}

const (
	// A rate counts if for sustainedFor no record is dropped, and at most maxUncounted of the payments are
	// missing from the counters.
	sustainedFor = time.Minute
	maxUncounted = 1.0 / 10_000
	listedShare  = 0.01
)

func (n *network) realisticTrials(o options) (trials []trial) {
	for _, r := range realisticRows {
		name := "real-" + r.mode
		trials = append(trials, trial{
			rows: []row{{name: name, what: r.what, unit: "checks/s"}},
			prepare: func(ctx context.Context) (func(), error) {
				return func() {}, n.prepareRealistic(ctx, o.importListingCount)
			},
			measure: func(ctx context.Context) (_, ours valuesByRow, err error) {
				rate, err := highestCompleteRate(func(rate float64) (realisticRun, error) {
					return n.runRealistic(ctx, client.Load{Mode: r.mode, Duration: sustainedFor, Rate: rate})
				})
				return nil, valuesByRow{name: rate}, err
			},
		})
	}
	return trials
}

// prepareRealistic activates the rules, and lists as many devices as there are customers.
func (n *network) prepareRealistic(ctx context.Context, customers int) error {
	if n.customers == customers {
		return nil
	}
	author, err := client.NewAuthor(ctx, n.client)
	if err != nil {
		return err
	}
	version, err := n.client.PublishRules(ctx, author, benchload.Rules(industry.Source))
	if err != nil {
		return err
	}
	if _, err := client.ActivateRules(ctx, author, version); err != nil {
		return err
	}
	file := n.path("devices")
	if err := os.WriteFile(file, benchload.ListedDevices(customers), 0o600); err != nil {
		return err
	}
	if err := n.risknet(ctx, &struct{}{}, "list", "import", "--kind", "device", file); err != nil {
		return err
	}
	n.customers = customers
	return nil
}

// realisticRun has the answers per second, and the shares of the checks for which the node skipped some work.
type realisticRun struct{ rate, unrecorded, uncounted float64 }

func (n *network) runRealistic(ctx context.Context, load client.Load) (run realisticRun, err error) {
	load.Customers, load.Hits = n.customers, listedShare
	before, err := n.client.ServerUse(ctx)
	if err != nil {
		return run, err
	}
	result, err := n.client.Load(ctx, load)
	if err != nil {
		return run, err
	}
	if result.Errors > 0 || result.Checks == 0 {
		return run, fmt.Errorf("%d of %d checks failed", result.Errors, result.Checks)
	}
	after, err := n.client.ServerUse(ctx)
	checks := float64(result.Checks)
	run.rate = checks / result.Seconds
	run.unrecorded = float64(max(after.NotInJournal-before.NotInJournal, after.AllowsNotStored-before.AllowsNotStored)) / checks
	run.uncounted = float64(after.Uncounted-before.Uncounted) / checks
	return run, err
}

// highestCompleteRate begins with a rate of 0, which means as fast as the node answers. It lowers the rate until
// the node does all its work.
func highestCompleteRate(runAt func(rate float64) (realisticRun, error)) (float64, error) {
	const maxRuns, factor = 10, 0.9
	var rate float64
	for range maxRuns {
		run, err := runAt(rate)
		if err != nil || run.unrecorded == 0 && run.uncounted <= maxUncounted {
			return run.rate, err
		}
		rate = factor * run.rate * (1 - run.unrecorded)
	}
	return 0, fmt.Errorf("the node dropped records or counts in each of %d runs", maxRuns)
}
