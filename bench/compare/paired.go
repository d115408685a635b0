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

	"github.com/risknet/risknet/client/load"
)

// The paired rows compare the CPU time of this tree with that of a release. Two nodes with default settings take
// turns with equal numbers of new payments, so their tables fill alike, and a slow minute affects both.

const (
	// allPairedRows selects them all in --rows.
	allPairedRows = "paired"
	// pairedListings is small, because each of eight nodes has to import it.
	pairedListings = 10_000
	// savePause is the longest pause between two saves of a node's counters; see package velocity.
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
}

// pairing is a list of rows that share two nodes.
type pairing struct {
	name        string
	release     string
	withWindows bool // adds rules on windows to the starter rules
	isVerifying bool // stores identity checks
	rows        []pairedRow
}

var pairings = []pairing{
	{name: "transports", release: "v0.6.0", rows: []pairedRow{
		{name: "paired-json", checks: 8_000, load: singleJSON},
		{name: "paired-json-batch", checks: 19_200, load: batchedJSON},
		{name: "paired-unary", checks: 12_000, load: singleGRPC},
		{name: "paired-python", checks: 1_000, isPython: true},
	}},
	{name: "batch", release: "v0.5.0", rows: []pairedRow{{name: "paired-batch", checks: 38_400, load: batchedGRPC}}},
	{name: "windows", release: "v0.6.0", withWindows: true, rows: []pairedRow{{name: "paired-windows", checks: 38_400, load: batchedGRPC}}},
	{name: "payments", release: "v0.8.0", withWindows: true, isVerifying: true, rows: []pairedRow{
		{name: "paired-payment-batch", checks: 12_800, load: batchedPayments},
		{name: "paired-payment-json", checks: 6_000, load: singlePayments},
		{name: "paired-verified-batch", checks: 76_800, load: batchedGRPC},
		{name: "paired-verified-json", checks: 20_000, load: singleJSON},
	}},
}

func (r pairedRow) resultRows(release string) []row {
	rows := []row{{name: r.name, peer: release, unit: "µs"}}
	if r.isPython {
		return rows
	}
	return append(rows, row{name: r.memoryRowName(), peer: release, unit: "MiB"})
}

func (r pairedRow) memoryRowName() string { return r.name + "-anon" }

func isPairedRow(name string) bool { return strings.HasPrefix(name, allPairedRows+"-") }

func (o *options) selectedPairings() (selected []pairing) {
	for _, p := range pairings {
		p.rows = slices.DeleteFunc(slices.Clone(p.rows), func(r pairedRow) bool {
			return !o.selects(row{name: allPairedRows}) && !slices.ContainsFunc(r.resultRows(p.release), o.selects)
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

func (run *pairedRun) runPairing(ctx context.Context, p pairing) error {
	sides := [2]*pairedSide{{version: p.release}, {version: currentVersion}}
	for _, side := range sides {
		side.customers = run.importListingCount
		defer side.close()
	}
	warmUpErr := run.warmUpSides(ctx, p, sides)
	for _, r := range p.rows {
		turns, err := [2][]turn{}, warmUpErr
		if err == nil {
			turns, err = run.measureRow(ctx, r, run.runCount, sides)
		}
		if err := run.recordRow(r, p.release, turns, err); err != nil {
			return err
		}
	}
	return ctx.Err()
}

// warmUpSides starts the nodes and fills their tables. It prints the cost too, because the tables grow most then.
func (run *pairedRun) warmUpSides(ctx context.Context, p pairing, sides [2]*pairedSide) error {
	if err := run.startSides(ctx, p, sides); err != nil {
		return err
	}
	warmUp := pairedRow{name: "warm-up-" + p.name, checks: max(1, run.importListingCount/warmUpPairs), load: batchedGRPC}
	_, err := run.measureRow(ctx, warmUp, warmUpPairs, sides)
	return err
}

func (run *pairedRun) startSides(ctx context.Context, p pairing, sides [2]*pairedSide) error {
	run.machine.Lock()
	defer run.machine.Unlock()
	release, err := run.programs.release(ctx, run.current.dir, p.release)
	if err != nil {
		return err
	}
	for i, program := range []*program{release, run.current} {
		err := sides[i].prepare(ctx, program, p.withWindows)
		if err == nil && p.isVerifying {
			err = sides[i].storeIdentityChecks(ctx)
		}
		if err != nil {
			return fmt.Errorf("%s: %w", sides[i].version, err)
		}
	}
	return nil
}

// measureRow prints and returns the turns of each side.
func (run *pairedRun) measureRow(ctx context.Context, r pairedRow, pairs int, sides [2]*pairedSide) ([2][]turn, error) {
	turns, err := run.takeTurns(ctx, r, pairs, sides)
	if err == nil && !r.isPython {
		var group errgroup.Group
		for i, side := range sides {
			group.Go(func() error { return side.addDeferredWork(ctx, turns[i]) })
		}
		err = group.Wait()
	}
	if err != nil {
		return turns, err
	}
	run.mu.Lock()
	defer run.mu.Unlock()
	printTurns(os.Stdout, r.name, sides[0].version, turns)
	return turns, nil
}

func (run *pairedRun) takeTurns(ctx context.Context, r pairedRow, pairs int, sides [2]*pairedSide) (turns [2][]turn, err error) {
	run.machine.Lock()
	defer run.machine.Unlock()
	for _, side := range sides {
		side.rowStartedAt = time.Now()
		if side.rowStart, err = load.ReadServerUse(ctx, side.client); err != nil {
			return turns, err
		}
	}
	for i := range 2 * pairs {
		s := sideOfTurn(i)
		var t turn
		if r.isPython {
			t, err = sides[1].pythonTurn(ctx, sides[s].version, r.checks) // both libraries call the same node
		} else {
			t, err = sides[s].nodeTurn(ctx, r.load, r.checks)
		}
		if err != nil {
			return turns, fmt.Errorf("%s: %w", sides[s].version, err)
		}
		turns[s] = append(turns[s], t)
	}
	return turns, nil
}

// sideOfTurn returns 0 or 1, and alternates the side that is first in a pair.
func sideOfTurn(i int) int { return (i + i/2) % 2 }

// recordRow records each pair as a run, or else one failed run.
func (run *pairedRun) recordRow(r pairedRow, release string, turns [2][]turn, failure error) error {
	run.mu.Lock()
	defer run.mu.Unlock()
	rows := r.resultRows(release)
	if failure != nil {
		return run.results.record(rows, func() (_, _ valuesByRow, _ error) { return nil, nil, failure })
	}
	values := func(t turn) valuesByRow { return valuesByRow{r.name: t.cpuMicros(), r.memoryRowName(): t.anonMiB} }
	for i := range turns[0] {
		pair := func() (theirs, ours valuesByRow, _ error) { return values(turns[0][i]), values(turns[1][i]), nil }
		if err := run.results.record(rows, pair); err != nil {
			return err
		}
	}
	return nil
}
