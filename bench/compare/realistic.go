package main

import (
	"context"
	"fmt"
	"os"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/benchload"
	"github.com/risknet/risknet/rules/industry"
)

// The realistic load is that of "risknet bench check --customers", on one node with default settings.

// realisticModes are modes of client.Load. Their rows have the prefix "real-".
var realisticModes = []string{"json", "unary", "batch"}

const (
	// A rate counts if for sustainedFactor times --for no record is dropped.
	sustainedFactor = 12
	listedShare     = 0.01
)

func (n *network) realisticTrials(o options) (trials []trial) {
	for _, mode := range realisticModes {
		rate := row{name: "real-" + mode, peer: echoPeerName, unit: "checks/s"}
		attempts := row{name: rate.name + "-attempts", unit: "attempts"}
		trials = append(trials, trial{
			rows:    []row{rate, attempts},
			maxRuns: slowTrialRuns,
			prepare: func(ctx context.Context) (func(), error) {
				return func() {}, n.prepareRealistic(ctx, o.importListingCount)
			},
			measure: func(ctx context.Context) (theirs, ours valuesByRow, err error) {
				echo, err := n.loadEcho(ctx, client.Load{Mode: mode, Duration: o.runDuration, Customers: n.customers, Hits: listedShare})
				if err != nil {
					return nil, nil, err
				}
				theirs, ours = valuesByRow{}, valuesByRow{}
				theirs.addLoad(rate.name, echo)
				ours[rate.name], err = highestCompleteRate(func(limit float64) (realisticRun, error) {
					ours[attempts.name]++
					return n.runRealistic(ctx, client.Load{Mode: mode, Duration: sustainedFactor * o.runDuration, Rate: limit})
				})
				return theirs, ours, err
			},
		})
	}
	return append(trials, n.latencyTrial(o))
}

// latencyTrial sends JSON at a steady rate. A check's time counts from the moment for which it was scheduled.
func (n *network) latencyTrial(o options) trial {
	const checksPerSecond = 2000
	percentiles := func(r client.LoadResult) valuesByRow {
		return valuesByRow{"real-p50": r.Percentile(50).Seconds() * 1000, "real-p99": r.Percentile(99).Seconds() * 1000}
	}
	return trial{
		rows: []row{{name: "real-p50", peer: echoPeerName, unit: "ms"}, {name: "real-p99", peer: echoPeerName, unit: "ms"}},
		prepare: func(ctx context.Context) (func(), error) {
			return func() {}, n.prepareRealistic(ctx, o.importListingCount)
		},
		measure: func(ctx context.Context) (theirs, ours valuesByRow, err error) {
			load := client.Load{Mode: "json", Duration: o.runDuration, Rate: checksPerSecond, Customers: n.customers, Hits: listedShare}
			echo, err := n.loadEcho(ctx, load)
			if err != nil {
				return nil, nil, err
			}
			node, err := n.sendLoad(ctx, load)
			if err != nil {
				return nil, nil, err
			}
			if node.Refused > 0 {
				return nil, nil, fmt.Errorf("the node refused %d checks", node.Refused)
			}
			return percentiles(echo), percentiles(node), nil
		},
	}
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
	result, err := n.sendLoad(ctx, load)
	if err != nil {
		return run, err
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
		if err != nil || run.unrecorded == 0 {
			return run.rate, err
		}
		rate = factor * run.rate * (1 - run.unrecorded)
	}
	return 0, fmt.Errorf("the node dropped records in each of %d runs", maxRuns)
}
