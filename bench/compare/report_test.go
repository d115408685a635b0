package main

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
)

// returnInOrder returns a fake measurement that yields the next value of list at each call.
func returnInOrder(list ...float64) func(context.Context) (float64, error) {
	return func(context.Context) (float64, error) {
		next := list[0]
		list = list[1:]
		return next, nil
	}
}

// A row of the report compares risknet (ours) with an alternative (theirs). Its target is a minimum
// ratio, a minimum result or a maximum result.
func TestRowIsComparedWithItsTarget(t *testing.T) {
	for name, c := range map[string]struct {
		row          row
		theirs, ours []float64
		ratio        float64
		reached      bool
	}{
		"equal speed":            {row{minRatio: 1}, []float64{100, 50, 10}, []float64{100, 50, 10}, 1, true},
		"both sides slow down":   {row{minRatio: 0.8}, []float64{100, 50, 10}, []float64{90, 45, 9}, 0.9, true},
		"ratio too low":          {row{minRatio: 1}, []float64{100, 100, 100}, []float64{100, 90, 90}, 0.9, false},
		"below the minimum":      {row{minResult: 95}, []float64{100, 100, 100}, []float64{90, 90, 100}, 0.9, false},
		"minimum met, low ratio": {row{minResult: 80}, []float64{200, 200, 200}, []float64{90, 90, 90}, 0.45, true},
		"above the maximum":      {row{maxResult: 80}, []float64{200, 200, 200}, []float64{90, 90, 90}, 0.45, false},
		"at the maximum":         {row{maxResult: 90}, []float64{200, 200, 200}, []float64{90, 90, 90}, 0.45, true},
	} {
		c.row.name = "r"
		trial := newAlternatingTrial(c.row, returnInOrder(c.theirs...), returnInOrder(c.ours...))
		m := trial.run(t.Context(), 3)[0]
		if m.missingReason != "" || m.ratio() != c.ratio || m.reached() != c.reached {
			t.Errorf("%s: ratio %v, reached %t, %s", name, m.ratio(), m.reached(), m.missingReason)
		}
	}
}

func TestUnmeasuredRowDoesNotReachItsTarget(t *testing.T) {
	m := measuredRow{row: row{maxResult: 5}}
	if m.reached() {
		t.Error("a row that was never measured has reached its target")
	}
}

func TestReportShowsUnmeasuredRowsAndMissedTargets(t *testing.T) {
	missing := trial{rows: []row{{name: "unary", minRatio: 0.8}},
		prepare: func(context.Context) (func(), error) { return nil, errMissing{"x is not installed"} }}
	broken := trial{rows: []row{{name: "stream", minRatio: 1}},
		prepare: func(context.Context) (func(), error) { return nil, errors.New("no") }}
	slow := newAlternatingTrial(row{name: "redis-1", minRatio: 0.8}, returnInOrder(10), returnInOrder(5))
	opts := options{runCount: 1, out: filepath.Join(t.TempDir(), "r.md")}
	for _, next := range []trial{missing, broken, slow} {
		if err := saveResults(opts, next.run(t.Context(), 1)); err != nil {
			t.Fatal(err)
		}
	}
	remeasured := newAlternatingTrial(row{name: "redis-1", minRatio: 0.8}, returnInOrder(10), returnInOrder(6)) // replaces slow
	if err := saveResults(opts, remeasured.run(t.Context(), 1)); err != nil {
		t.Fatal(err)
	}
	if err := writeReport(opts); err != nil {
		t.Fatal(err)
	}
	text, err := os.ReadFile(opts.out)
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"not measured: x is not installed", "failed: no", "| redis-1 |", "| 0.60 | ≥ 0.8 of the peer | **no** |", "(r.svg)", "not measured yet"} {
		if !strings.Contains(string(text), want) {
			t.Errorf("the report lacks %q:\n%s", want, text)
		}
	}
	if strings.Contains(string(text), "0.50") {
		t.Error("the report still has the replaced ratio 0.50")
	}
}

func TestReportKeepsTextBelowTheTable(t *testing.T) {
	opts := options{out: filepath.Join(t.TempDir(), "r.md")}
	if err := os.WriteFile(opts.out, []byte("# Old\n\n| old |\n\n## Remarks\n\nOne.\n\n## More\n\nTwo.\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	for range 2 {
		if err := writeReport(opts); err != nil {
			t.Fatal(err)
		}
	}
	text, err := os.ReadFile(opts.out)
	if err != nil || !strings.HasSuffix(string(text), "\n\n## Remarks\n\nOne.\n\n## More\n\nTwo.\n") || strings.Contains(string(text), "old") {
		t.Errorf("got %s, %v", text, err)
	}
}

// The report may be written from saved figures on a different machine.
func TestReportNamesTheMeasuringMachine(t *testing.T) {
	opts := options{out: filepath.Join(t.TempDir(), "r.md")}
	line := `{"row":"unary","on":"2026-11-30","machine":"96 cores (elsewhere)","theirs":[10],"ours":[9]}` + "\n"
	if err := os.WriteFile(opts.siblingPath(".jsonl"), []byte(line), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := writeReport(opts); err != nil {
		t.Fatal(err)
	}
	text, err := os.ReadFile(opts.out)
	if err != nil || !strings.Contains(string(text), "ran on 96 cores (elsewhere). Each") || strings.Contains(string(text), describeMachine()) {
		t.Errorf("got %.300s, %v", text, err)
	}
}

// A judge verifies the nodes' answers during a benchmark. It must detect both false positives and
// false negatives. Each expected value holds a subject's number and the ledger size at which the
// subject was blacklisted. A size of 0 means never.
func TestJudgeDetectsWrongAnswers(t *testing.T) {
	j := newJudge(&network{}, 10)
	answer := func(listed bool, size uint64) *apiv1.CheckBatchResponse {
		return &apiv1.CheckBatchResponse{Checks: []*apiv1.CheckResponse{{Listed: listed, Size: size}}}
	}
	for name, c := range map[string]struct {
		truth  expected
		answer *apiv1.CheckBatchResponse
		right  bool
	}{
		"true positive":               {expected{1, always}, answer(true, 5), true},
		"false negative":              {expected{1, always}, answer(false, 5), false},
		"true negative":               {expected{-1, 0}, answer(false, 5), true},
		"false positive":              {expected{-1, 0}, answer(true, 5), false},
		"unlisted before it is added": {expected{11, 8}, answer(false, 7), true},
		"listed once it is added":     {expected{11, 8}, answer(true, 8), true},
		"unlisted although added":     {expected{11, 8}, answer(false, 8), false},
		"listed before it is added":   {expected{11, 8}, answer(true, 7), false},
		"an answer is missing":        {expected{1, always}, &apiv1.CheckBatchResponse{}, false},
	} {
		if err := j.verify([]expected{c.truth}, c.answer); (err == nil) != c.right {
			t.Errorf("%s: %v", name, err)
		}
	}
}
