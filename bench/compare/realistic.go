package main

import (
	"context"
	"fmt"
	"os"
	"time"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/benchload"
	"github.com/risknet/risknet/client/load"
	"github.com/risknet/risknet/rules/industry"
)

// The realistic load is that of "risknet bench check --customers", on one node with default settings.

// realisticModes are modes of load.Run. Their rows have the prefix "real-".
var realisticModes = []string{"json", "unary", "batch"}

const (
	// A rate counts if for sustainedFactor times --for no record is dropped.
	sustainedFactor = 12
	listedShare     = 0.01
)

func (n *network) realisticTrials(o options) []trial {
	trials := []trial{n.memoryTrial(o), n.redisServiceTrial(o), n.listedTrial(o)}
	for _, mode := range realisticModes {
		trials = append(trials, n.rateTrial(o, mode))
	}
	for _, state := range tailStates {
		trials = append(trials, n.tailTrial(o, state))
	}
	return trials
}

func (n *network) rateTrial(o options, mode string) trial {
	rate := row{name: "real-" + mode, peer: echoPeerName, unit: "checks/s"}
	attempts := row{name: rate.name + "-attempts", unit: "attempts"}
	cpu := row{name: rate.name + "-cpu", unit: "µs"}
	return trial{
		rows:    []row{rate, attempts, cpu},
		maxRuns: slowTrialRuns,
		prepare: n.warmedUp(o),
		measure: func(ctx context.Context) (theirs, ours valuesByRow, err error) {
			echo, err := n.loadEcho(ctx, load.Config{Mode: mode, Duration: o.runDuration, Customers: n.customers, Hits: listedShare})
			if err != nil {
				return nil, nil, err
			}
			theirs, ours = valuesByRow{}, valuesByRow{}
			theirs.addLoad(rate.name, echo)
			ours[rate.name], err = highestCompleteRate(func(limit float64) (realisticRun, error) {
				ours[attempts.name]++
				run, err := n.runRealistic(ctx, load.Config{Mode: mode, Duration: sustainedFactor * o.runDuration, Rate: limit, Hits: listedShare})
				ours[cpu.name] = run.cpuMicros
				return run, err
			})
			return theirs, ours, err
		},
	}
}

// listedLoad has a listed device in each check. The list is so long that few are asked for twice.
func listedLoad(o options) load.Config {
	return load.Config{Mode: "batch", Duration: o.runDuration, Hits: 1}
}

func (n *network) listedTrial(o options) trial {
	cpu := row{name: "real-listed-cpu", unit: "µs"}
	return trial{rows: []row{cpu}, prepare: n.warmedUp(o), measure: func(ctx context.Context) (_, ours valuesByRow, err error) {
		run, err := n.runRealistic(ctx, listedLoad(o))
		return nil, valuesByRow{cpu.name: run.cpuMicros}, err
	}}
}

func (n *network) memoryTrial(o options) trial {
	half, whole := row{name: "real-half-anon", unit: "MiB"}, row{name: "real-anon", unit: "MiB"}
	return trial{
		rows:    []row{half, whole},
		maxRuns: slowTrialRuns,
		prepare: func(ctx context.Context) (func(), error) {
			return func() {}, n.prepareRealistic(ctx, o.importListingCount)
		},
		measure: func(ctx context.Context) (_, ours valuesByRow, err error) {
			ours = valuesByRow{}
			if ours[half.name], err = n.memoryAfter(ctx, n.customers/2); err == nil {
				ours[whole.name], err = n.memoryAfter(ctx, n.customers)
			}
			return nil, ours, err
		},
	}
}

// memoryAfter returns the node's memory, in MiB, when it has answered a number of checks.
func (n *network) memoryAfter(ctx context.Context, checks int) (float64, error) {
	if n.checks > 0 && n.checks+warmUpSlack >= checks {
		if err := n.restoreSaved(ctx); err != nil {
			return 0, err
		}
	}
	if err := n.warmUp(ctx, checks); err != nil {
		return 0, err
	}
	return anonOf(n.nodes[0].PID)
}

// warmedUp prepares a trial with as many checks as there are customers, because a check costs more as counters fill.
func (n *network) warmedUp(o options) func(context.Context) (func(), error) {
	return func(ctx context.Context) (func(), error) {
		if err := n.prepareRealistic(ctx, o.importListingCount); err != nil {
			return nil, err
		}
		return func() {}, n.warmUp(ctx, n.customers)
	}
}

// warmUpSlack is the number of checks by which a warm-up may fall short.
const warmUpSlack = 500

// warmUp sends batches until the node has answered a number of checks. Its rate keeps a fast node from getting more.
func (n *network) warmUp(ctx context.Context, checks int) error {
	const checksPerSecond = 40_000
	for n.checks+warmUpSlack < checks {
		missing := checks - n.checks
		rate := min(checksPerSecond, missing) // a run of less than a second may end before it has connected
		duration := time.Duration(missing) * time.Second / time.Duration(rate)
		if _, err := n.runRealistic(ctx, load.Config{Mode: "batch", Duration: duration, Rate: float64(rate), Hits: listedShare}); err != nil {
			return err
		}
	}
	return nil
}

// prepareRealistic activates the rules, lists as many devices as there are customers, and saves that state.
func (n *network) prepareRealistic(ctx context.Context, customers int) error {
	if n.customers == customers {
		return nil
	}
	if err := n.activateRealisticRules(ctx); err != nil {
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
	return n.save(ctx)
}

func (n *network) activateRealisticRules(ctx context.Context) error {
	author, err := client.NewAuthor(ctx, n.client)
	if err != nil {
		return err
	}
	version, err := n.client.PublishRules(ctx, author, benchload.Rules(industry.Source))
	if err != nil {
		return err
	}
	_, err = client.ActivateRules(ctx, author, version)
	return err
}

// realisticRun has the answers per second, the node's CPU time for each, and the shares of the checks for which the
// node skipped some work.
type realisticRun struct{ rate, cpuMicros, unrecorded, uncounted float64 }

func (n *network) runRealistic(ctx context.Context, config load.Config) (run realisticRun, err error) {
	config.Customers = n.customers
	before, err := load.ReadServerUse(ctx, n.client)
	if err != nil {
		return run, err
	}
	result, err := n.sendLoad(ctx, config)
	if err != nil {
		return run, err
	}
	after, err := load.ReadServerUse(ctx, n.client)
	checks := float64(result.Checks)
	n.checks += int(result.Checks)
	run.rate = checks / result.Seconds
	run.cpuMicros = (after.CPU - before.CPU) * 1e6 / checks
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
