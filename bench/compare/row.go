package main

import (
	"cmp"
	"context"
	"fmt"
	"slices"
)

// row is a figure of ours, beside a peer's where there is one. page.tmpl describes it.
type row struct {
	name string
	peer string // what stands beside us; empty for nothing
	unit string
}

// valuesByRow are by the name of their row.
type valuesByRow map[string]float64

// trial measures rows in goes, each of which gives one figure of each side of each
// row, or of some of them.
type trial struct {
	rows    []row
	maxRuns int // limits --goes for a slow trial, unless it is 0
	prepare func(ctx context.Context) (done func(), err error)
	measure func(ctx context.Context) (theirs, ours valuesByRow, err error)
}

// slowTrialRuns is the maxRuns of a trial that takes about a minute.
const slowTrialRuns = 3

// newAlternatingTrial is a trial of one row whose sides are measured one after the other, so that
// a slow minute of the machine is both's.
func newAlternatingTrial(r row, theirs, ours func(ctx context.Context) (float64, error)) trial {
	return trial{rows: []row{r}, measure: func(ctx context.Context) (valuesByRow, valuesByRow, error) {
		theirs, err := theirs(ctx)
		if err != nil {
			return nil, nil, fmt.Errorf("%s: %w", r.peer, err)
		}
		ours, err := ours(ctx)
		return valuesByRow{r.name: theirs}, valuesByRow{r.name: ours}, err
	}}
}

// errMissing says what a row needs and this machine does not have.
type errMissing struct{ text string }

func (e errMissing) Error() string { return e.text }

// run measures a trial and records each run. A failed run is a result too, so run returns an
// error only if it is interrupted or cannot save.
func (t *trial) run(ctx context.Context, runCount int, into *measurement) error {
	if t.prepare != nil {
		done, err := t.prepare(ctx)
		if ctx.Err() != nil && err != nil {
			return ctx.Err()
		}
		if err != nil {
			return into.record(t.rows, func() (_, _ valuesByRow, _ error) { return nil, nil, err })
		}
		defer done()
	}
	for range min(runCount, cmp.Or(t.maxRuns, runCount)) {
		err := into.record(t.rows, func() (valuesByRow, valuesByRow, error) {
			theirs, ours, err := t.measure(ctx)
			return theirs, ours, cmp.Or(context.Cause(ctx), err)
		})
		if err != nil || ctx.Err() != nil {
			return cmp.Or(err, context.Cause(ctx))
		}
	}
	return nil
}

func median(list []float64) float64 {
	sorted := slices.Sorted(slices.Values(list))
	n := len(sorted)
	switch {
	case n == 0:
		return 0
	case n%2 == 1:
		return sorted[n/2]
	}
	return (sorted[n/2-1] + sorted[n/2]) / 2
}
