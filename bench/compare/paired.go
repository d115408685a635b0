package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"
)

// The paired rows compare the CPU time of this tree with that of a release. Two nodes with default settings take
// turns with equal numbers of new payments, so their tables fill alike, and a slow minute affects both.

const (
	pairedRelease = "v0.10.0"
	// allPairedRows selects them all in --rows.
	allPairedRows = "paired"
	// pairedListings is small, because each node has to import it.
	pairedListings = 10_000
	// savePause is the pause between two saves of a small counter; see package fills.
	savePause   = 30 * time.Second
	warmUpPairs = 10
)

// pairedRow is a row for a node's CPU time, with a second row for its memory.
type pairedRow struct {
	name   string
	checks int // or whole payments, in each turn, which takes about a second
	load   pairedLoad
	// isPython measures the library's process instead of the node, and has no load.
	isPython bool
	// redisRow, if not empty, names a further row, in which Redis takes a turn with as many payments after each pair.
	redisRow string
}

// pairing is a list of rows that share two nodes.
type pairing struct {
	name        string
	withWindows bool // adds rules on windows to the starter rules
	isVerifying bool // stores identity checks
	hasSibling  bool // each side has two nodes of one institution, which share the callers
	// declares compares this tree with ten more counted subjects to itself, instead of to the release.
	declares bool
	rows     []pairedRow
}

var pairings = []pairing{
	{name: "payments", withWindows: true, isVerifying: true, rows: []pairedRow{
		{name: "paired-payment-batch", checks: 25_600, load: batchedPayments, redisRow: "payment-batch-cpu"},
		{name: "paired-payment-json", checks: 6_000, load: singlePayments, redisRow: "payment-json-cpu"},
		{name: "paired-verified-batch", checks: 76_800, load: batchedGRPC},
		{name: "paired-verified-json", checks: 12_000, load: singleJSON},
	}},
	{name: "siblings", withWindows: true, isVerifying: true, hasSibling: true, rows: []pairedRow{
		{name: "paired-sibling-batch", checks: 12_800, load: batchedPayments},
		{name: "paired-sibling-json", checks: 4_000, load: singlePayments},
	}},
	{name: "declared", declares: true, rows: []pairedRow{{name: "paired-declared", checks: 76_800, load: batchedGRPC}}},
	{name: "transports", rows: []pairedRow{
		{name: "paired-batch", checks: 76_800, load: batchedGRPC},
		{name: "paired-json-batch", checks: 19_200, load: batchedJSON},
		{name: "paired-unary", checks: 12_000, load: singleGRPC},
		{name: "paired-python", checks: 1_000, isPython: true},
	}},
}

func (p pairing) peer() string {
	if p.declares {
		return "no counters"
	}
	return pairedRelease
}

func (r pairedRow) resultRows(peer string) []row {
	rows := []row{{name: r.name, peer: peer, unit: "µs"}}
	if r.redisRow != "" {
		rows = append(rows, row{name: r.redisRow, peer: "Redis", unit: "µs"})
	}
	if r.isPython {
		return rows
	}
	return append(rows, row{name: r.memoryRowName(), peer: peer, unit: "MiB"})
}

func (r pairedRow) memoryRowName() string { return r.name + "-anon" }

func isPairedRow(name string) bool { return strings.HasPrefix(name, allPairedRows+"-") }

func (o *options) selectedPairings() (selected []pairing) {
	for _, p := range pairings {
		p.rows = slices.DeleteFunc(slices.Clone(p.rows), func(r pairedRow) bool {
			return !o.selects(row{name: allPairedRows}) && !slices.ContainsFunc(r.resultRows(p.peer()), o.selects)
		})
		if len(p.rows) > 0 {
			selected = append(selected, p)
		}
	}
	return selected
}

// pairedRun runs several pairings. One sends checks while the others wait for their nodes to save.
type pairedRun struct {
	options
	current *program
	machine sync.Mutex // held during any heavy work

	mu      sync.Mutex // guards results and the output
	results *measurement
}

func runPaired(ctx context.Context, o options, current *program, results *measurement) error {
	run := &pairedRun{options: o, current: current, results: results}
	selected := o.selectedPairings()
	errs := make([]error, len(selected))
	var group sync.WaitGroup
	for i, p := range selected {
		group.Go(func() { errs[i] = run.runPairing(ctx, p) })
		pause(ctx, time.Second) // the run is shortest if the first pairing starts first
	}
	group.Wait()
	return errors.Join(errs...)
}

// contest is a pairing at work.
type contest struct {
	*pairedRun
	pairing
	sides     [2]*pairedSide
	redisPort string // empty if no row needs Redis
	stopRedis func()
}

// rowTurns are the turns of each side, and the CPU time of a payment in each turn of Redis.
type rowTurns struct {
	sides       [2][]turn
	redisMicros []float64
}

func (run *pairedRun) runPairing(ctx context.Context, p pairing) error {
	c := &contest{pairedRun: run, pairing: p, sides: [2]*pairedSide{{version: p.peer()}, {version: currentVersion}}}
	defer c.close()
	warmUpErr := c.warmUp(ctx)
	for _, r := range p.rows {
		turns, err := rowTurns{}, warmUpErr
		if err == nil {
			turns, err = c.measureRow(ctx, r, run.runCount)
		}
		if err := run.recordRow(r, p.peer(), turns, err); err != nil {
			return err
		}
	}
	return ctx.Err()
}

func (c *contest) close() {
	for _, side := range c.sides {
		side.close()
	}
	if c.stopRedis != nil {
		c.stopRedis()
	}
}

// warmUp starts the nodes and fills their tables. It prints the cost too, because the tables grow most then.
func (c *contest) warmUp(ctx context.Context) error {
	if err := c.start(ctx); err != nil {
		return err
	}
	warmUp := pairedRow{name: "warm-up-" + c.name, checks: max(1, c.importListingCount/warmUpPairs), load: batchedGRPC}
	_, err := c.measureRow(ctx, warmUp, warmUpPairs)
	return err
}

func (c *contest) start(ctx context.Context) (err error) {
	c.machine.Lock()
	defer c.machine.Unlock()
	peer := c.current
	if !c.declares {
		if peer, err = c.programs.release(ctx, c.current.dir, pairedRelease); err != nil {
			return err
		}
	}
	for i, program := range []*program{peer, c.current} {
		c.sides[i].customers = c.importListingCount
		if err := c.sides[i].prepare(ctx, program, c.pairing); err != nil {
			return fmt.Errorf("%s: %w", c.sides[i].version, err)
		}
	}
	if c.declares {
		return c.sides[1].declareCounters(ctx)
	}
	if !slices.ContainsFunc(c.rows, func(r pairedRow) bool { return r.redisRow != "" }) {
		return nil
	}
	if c.redisPort, c.stopRedis, err = startRedis(ctx, 1); err != nil {
		return err
	}
	return prepareRedisService(ctx, c.redisPort, pairedListings, c.importListingCount)
}

// measureRow prints and returns the turns.
func (c *contest) measureRow(ctx context.Context, r pairedRow, pairs int) (rowTurns, error) {
	turns, err := c.takeTurns(ctx, r, pairs)
	if err == nil && !r.isPython {
		var group errgroup.Group
		for i, side := range c.sides {
			group.Go(func() error { return side.addDeferredWork(ctx, turns.sides[i]) })
		}
		err = group.Wait()
	}
	if err != nil {
		return turns, err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	printTurns(os.Stdout, r.name, c.peer(), turns.sides)
	printAgainstRedis(os.Stdout, r.name, turns)
	return turns, nil
}

func (c *contest) takeTurns(ctx context.Context, r pairedRow, pairs int) (turns rowTurns, err error) {
	c.machine.Lock()
	defer c.machine.Unlock()
	for _, side := range c.sides {
		side.rowStartedAt = time.Now()
		if side.rowStart, err = side.use(ctx); err != nil {
			return turns, err
		}
	}
	for i := range 2 * pairs {
		s := sideOfTurn(i)
		var t turn
		if r.isPython {
			t, err = c.sides[1].pythonTurn(ctx, c.sides[s].version, r.checks) // both libraries call the same node
		} else {
			t, err = c.sides[s].nodeTurn(ctx, r.load, r.checks)
		}
		if err != nil {
			return turns, fmt.Errorf("%s: %w", c.sides[s].version, err)
		}
		turns.sides[s] = append(turns.sides[s], t)
		if r.redisRow != "" && i%2 == 1 {
			pipeline := redisPipeline{connections: r.load.callers, payments: r.load.batchSize, isWhole: true}
			micros, err := pipeline.cpuMicros(ctx, c.redisPort, c.importListingCount, func(sent int64) bool { return sent < int64(r.checks) })
			if err != nil {
				return turns, fmt.Errorf("redis: %w", err)
			}
			turns.redisMicros = append(turns.redisMicros, micros)
		}
	}
	return turns, nil
}

// sideOfTurn returns 0 or 1, and alternates the side that is first in a pair.
func sideOfTurn(i int) int { return (i + i/2) % 2 }

// recordRow records each pair as a run, or else one failed run.
func (run *pairedRun) recordRow(r pairedRow, peer string, turns rowTurns, failure error) error {
	run.mu.Lock()
	defer run.mu.Unlock()
	rows := r.resultRows(peer)
	if failure != nil {
		return run.results.record(rows, func() (_, _ valuesByRow, _ error) { return nil, nil, failure })
	}
	values := func(t turn) valuesByRow {
		return valuesByRow{r.name: t.cpuMicros(), r.redisRow: t.cpuMicros(), r.memoryRowName(): t.anonMiB}
	}
	for i := range turns.sides[0] {
		theirs, ours := values(turns.sides[0][i]), values(turns.sides[1][i])
		if r.redisRow != "" {
			theirs[r.redisRow] = turns.redisMicros[i]
		}
		if err := run.results.record(rows, func() (_, _ valuesByRow, _ error) { return theirs, ours, nil }); err != nil {
			return err
		}
	}
	return nil
}
