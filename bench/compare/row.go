package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
)

// row is one promise: a figure of ours, beside a peer's where there is one.
type row struct {
	name, what string
	peer       string // what stands beside us; empty for nothing
	unit       string

	// To reach: the least and the most that the ratio of ours to the peer's may be, and
	// those of ours. Zero asks for nothing.
	minRatio, maxRatio, minResult, maxResult float64
}

// valuesByRow are by the name of their row.
type valuesByRow map[string]float64

// trial measures rows in goes, each of which gives one figure of each side of each
// row, or of some of them.
type trial struct {
	rows     []row
	runCount int // 0 for what the options say
	prepare  func(ctx context.Context) (done func(), err error)
	measure  func(ctx context.Context) (theirs, ours valuesByRow, err error)
}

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

// measuredRow is a row with its figures, or with why there are none.
type measuredRow struct {
	row
	peerValues, ourValues []float64
	missingReason         string
}

// errMissing says what a row needs and this machine does not have.
type errMissing struct{ text string }

func (e errMissing) Error() string { return e.text }

// run measures the rows of a trial. What a machine lacks, and what fails, is said in
// the place of figures: one row does not take the others with it.
func (t *trial) run(ctx context.Context, runCount int) []measuredRow {
	list := make([]measuredRow, len(t.rows))
	for i, r := range t.rows {
		list[i].row = r
	}
	err := t.collect(ctx, runCount, list)
	if err == nil {
		return list
	}
	text := "failed: " + err.Error()
	if missing, ok := errors.AsType[errMissing](err); ok {
		text = "not measured: " + missing.text
	}
	for i := range list {
		list[i].missingReason = text
	}
	return list
}

func (t *trial) collect(ctx context.Context, runCount int, list []measuredRow) error {
	if t.prepare != nil {
		done, err := t.prepare(ctx)
		if err != nil {
			return err
		}
		defer done()
	}
	if t.runCount > 0 {
		runCount = t.runCount
	}
	for range runCount {
		theirs, ours, err := t.measure(ctx)
		if err != nil {
			return err
		}
		for i := range list {
			m := &list[i]
			if figure, given := theirs[m.name]; given {
				m.peerValues = append(m.peerValues, figure)
			}
			if figure, given := ours[m.name]; given {
				m.ourValues = append(m.ourValues, figure)
			}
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

// ratio is the median of the ratios of each go, for the two sides of one go had the
// same machine; zero where nothing stands beside us.
func (m *measuredRow) ratio() float64 {
	ratios := make([]float64, min(len(m.ourValues), len(m.peerValues)))
	for i := range ratios {
		ratios[i] = m.ourValues[i] / m.peerValues[i]
	}
	return median(ratios)
}

func (m *measuredRow) reached() bool {
	ours := median(m.ourValues)
	return m.missingReason == "" && len(m.ourValues) > 0 &&
		(m.minRatio == 0 || m.ratio() >= m.minRatio) && (m.maxRatio == 0 || m.ratio() <= m.maxRatio) && ours >= m.minResult && (m.maxResult == 0 || ours <= m.maxResult)
}

// line is what a person sees while the rest is measured.
func (m *measuredRow) line() string {
	if m.missingReason != "" {
		return m.name + ": " + m.missingReason
	}
	text := fmt.Sprintf("%s: %s %s", m.name, formatValue(median(m.ourValues)), m.unit)
	if len(m.peerValues) > 0 {
		text += fmt.Sprintf(", %s %s, ratio %.2f", m.peer, formatValue(median(m.peerValues)), m.ratio())
	}
	if m.target() != "" && !m.reached() {
		text += ", not reached: " + m.target()
	}
	return text
}

// formatValue has three digits that say something.
func formatValue(f float64) string {
	if f >= 100 {
		return fmt.Sprintf("%.0f", f)
	}
	return fmt.Sprintf("%.3g", f)
}

func (m *measuredRow) target() string {
	var text string
	add := func(format string, a ...any) {
		if text != "" {
			text += ", "
		}
		text += fmt.Sprintf(format, a...)
	}
	if m.minRatio > 0 {
		add("≥ %.1f of the peer", m.minRatio)
	}
	if m.maxRatio > 0 {
		add("≤ %.1f of the peer", m.maxRatio)
	}
	if m.minResult > 0 {
		add("≥ %s", formatValue(m.minResult))
	}
	if m.maxResult > 0 {
		add("≤ %s", formatValue(m.maxResult))
	}
	return text
}
