package main

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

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

func testOptions(t *testing.T) options {
	return options{rows: "real-unary", runDuration: time.Second, out: filepath.Join(t.TempDir(), "r.md")}
}

// runAndReport does what one call of the command does, and returns the page.
func runAndReport(t *testing.T, opts options, runCount int, trials ...trial) string {
	t.Helper()
	m, err := openMeasurement(opts)
	if err != nil {
		t.Fatal(err)
	}
	for _, next := range trials {
		if err := next.run(t.Context(), runCount, m); err != nil {
			t.Fatal(err)
		}
	}
	if err := m.writeReport(); err != nil {
		t.Fatal(err)
	}
	return readText(t, m.pagePath)
}

func readText(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func wantOnPage(t *testing.T, page string, wanted ...string) {
	t.Helper()
	for _, want := range wanted {
		if !strings.Contains(page, want) {
			t.Errorf("the page lacks %q:\n%s", want, page)
		}
	}
}

var unaryRow = row{name: "real-unary", peer: "echo", unit: "checks/s"}

func TestPageHasMedianAndSpreadOfBothSides(t *testing.T) {
	slower := newAlternatingTrial(unaryRow, returnInOrder(30_040, 10_000, 20_000), returnInOrder(999.6, 12_345, 80))
	page := runAndReport(t, testOptions(t), 3, slower)
	wantOnPage(t, page, "| 1,000/s (80–12,300) | echo: 20,000/s (10,000–30,000) | 3 | `real-unary` |", "none failed", "(r.svg)")
}

func TestRepeatingARowKeepsItsFailures(t *testing.T) {
	opts := testOptions(t)
	broken := newAlternatingTrial(unaryRow, returnInOrder(1, 1), func(context.Context) (float64, error) { return 1, errors.New("no") })
	wantOnPage(t, runAndReport(t, opts, 2, broken), "| failed | echo: not measured | 2, **2 failed** |")
	mended := newAlternatingTrial(unaryRow, returnInOrder(10, 20), returnInOrder(6, 7))
	wantOnPage(t, runAndReport(t, opts, 1, mended), "| 6/s | echo: 10/s | 3, **2 failed** |", "interrupted** in `real-unary`")
	opts.rows = "" // a whole new measurement
	wantOnPage(t, runAndReport(t, opts, 1, mended), "| 7/s | echo: 20/s | 1 |", "none failed")
}

// The command may be killed during a run.
func TestARunCountsBeforeItEnds(t *testing.T) {
	opts := testOptions(t)
	runAndReport(t, opts, 1, newAlternatingTrial(unaryRow, returnInOrder(1), func(context.Context) (float64, error) {
		wantOnPage(t, runAndReport(t, opts, 0), "| 1, **1 failed** | `real-unary` |")
		return 1, nil
	}))
}

func TestAMissingPeerIsNoFailedRun(t *testing.T) {
	missing := trial{rows: []row{unaryRow},
		prepare: func(context.Context) (func(), error) { return nil, errMissing{"x is not installed"} }}
	wantOnPage(t, runAndReport(t, testOptions(t), 1, missing), "| x is not installed |", "none failed")
}

func TestAPageHasOneMachine(t *testing.T) {
	opts := testOptions(t)
	t.Setenv("TMPDIR", t.TempDir())
	line := `{"row":"real-unary","on":"2026-11-30","machine":"96 cores (elsewhere)","commit":"abc","seconds":1,"unit":"checks/s","begun":1,"ours":[9]}` + "\n"
	if err := os.WriteFile(filepath.Join(filepath.Dir(opts.out), "r.jsonl"), []byte(line), 0o600); err != nil {
		t.Fatal(err)
	}
	here := newAlternatingTrial(unaryRow, returnInOrder(10), returnInOrder(6))
	wantOnPage(t, runAndReport(t, opts, 1, here), describeMachine(), "| 6/s |")
	if err := rewriteReport(opts.out); err != nil {
		t.Fatal(err)
	}
	wantOnPage(t, readText(t, opts.out), "96 cores (elsewhere), on 2026-11-30", "abc", "| 9/s |")
}

func TestAPageRefusesRowsOfAnotherMachineOrCommit(t *testing.T) {
	const first = `{"row":"real-unary","machine":"m","commit":"c","unit":"checks/s","begun":1,"ours":[9]}` + "\n"
	for conditions, isSame := range map[string]bool{
		`"machine":"m","commit":"c"`: true, `"machine":"other","commit":"c"`: false, `"machine":"m","commit":"other"`: false,
	} {
		opts := testOptions(t)
		lines := first + `{"row":"real-json",` + conditions + `,"unit":"checks/s","begun":1,"ours":[8]}` + "\n"
		if err := os.WriteFile(filepath.Join(filepath.Dir(opts.out), "r.jsonl"), []byte(lines), 0o600); err != nil {
			t.Fatal(err)
		}
		if err := rewriteReport(opts.out); (err == nil) != isSame {
			t.Errorf("%s: got the error %v", conditions, err)
		}
	}
}

func TestAShorterTimeAndAHigherRateAreFaster(t *testing.T) {
	for unit, want := range map[string]float64{"s": 0.25, "checks/s": 4} {
		r := result{Unit: unit, Ours: []float64{8}, Theirs: []float64{2}}
		if got := r.speedups(); !slices.Equal(got, []float64{want}) {
			t.Errorf("%s: got %v, want %v", unit, got, want)
		}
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
