package replay

import (
	"bytes"
	"compress/gzip"
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/risknet/risknet/risk"
)

// defaultOptions returns options under which a fraud is reported after a week. Under the baseline
// policies, the report stays in force for 28 days.
func defaultOptions() Options {
	return Options{Institutions: 10, Delay: 168 * time.Hour, Life: 28 * 24 * time.Hour}
}

func mustRun(t *testing.T, payments []Payment, o Options) *Result {
	t.Helper()
	r, err := Run(context.Background(), payments, o)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// The three baseline policies are simple enough to compute directly: they stop a payment at a
// reported terminal. Alone needs a report by the payer's institution, SharedOne a report by any
// institution, and SharedTwo reports by two. The replay uses the real store, checker and rules, and
// must produce the same counts.
func TestBaselinePoliciesMatchDirectComputation(t *testing.T) {
	w := DefaultWorld()
	w.Days, w.Customers, w.Terminals, w.Radius = 50, 120, 150, 25
	payments := w.Generate()
	o := defaultOptions()
	got := mustRun(t, payments, o)
	want := map[string]*Tally{Alone: newTally(), SharedOne: newTally(), SharedTwo: newTally()}
	type report struct {
		at          int64
		institution uint32
	}
	reports := map[uint32][]report{}
	var losses []Payment
	for _, p := range payments {
		for len(losses) > 0 && losses[0].At+o.Delay.Milliseconds() <= p.At {
			l := losses[0]
			losses = losses[1:]
			reports[l.Terminal] = append(reports[l.Terminal], report{l.At + o.Delay.Milliseconds(), l.Customer % 10})
		}
		reporters := map[uint32]bool{}
		for _, r := range reports[p.Terminal] {
			if p.At < r.at+o.Life.Milliseconds() {
				reporters[r.institution] = true
			}
		}
		want[Alone].add(&p, reporters[p.Customer%10], 0)
		want[SharedOne].add(&p, len(reporters) >= 1, 0)
		want[SharedTwo].add(&p, len(reporters) >= 2, 0)
		if p.Fraud {
			losses = append(losses, p)
		}
	}
	for name, w := range want {
		if g := got.Policies[name]; g.Caught() != w.Caught() || g.Stopped != w.Stopped || w.Caught() == 0 {
			t.Errorf("%s catches %d and stops %d; want %d and %d", name, g.Caught(), g.Stopped, w.Caught(), w.Stopped)
		}
	}
}

// The default policy must catch more frauds than an institution catches alone, and stop far fewer
// good payments. The payments are generated from a seed for which no policy was tuned.
func TestSharingCatchesMoreAndStopsFewerGoodPayments(t *testing.T) {
	w := DefaultWorld()
	w.Seed, w.Days, w.Customers, w.Terminals = 7, 75, 400, 800
	r := mustRun(t, w.Generate(), defaultOptions())
	alone, twoReporters, shared, unshared := r.Policies[Alone], r.Policies[SharedTwo], r.Policies[Default], r.Policies[DefaultUnshared]
	switch {
	case 2*shared.Caught() < 3*alone.Caught() || 6*shared.Stopped > alone.Stopped:
		t.Errorf("default catches %d and stops %d, alone %d and %d", shared.Caught(), shared.Stopped, alone.Caught(), alone.Stopped)
	case shared.Caught() <= twoReporters.Caught() || shared.Stopped >= twoReporters.Stopped:
		t.Errorf("default catches %d and stops %d, two institutions %d and %d", shared.Caught(), shared.Stopped, twoReporters.Caught(), twoReporters.Stopped)
	case 3*shared.Caught() < 4*unshared.Caught():
		t.Errorf("sharing adds too little: %d frauds caught with it and %d without", shared.Caught(), unshared.Caught())
	}
}

func TestTheRuleForLargeAmountsCanBeLeftOut(t *testing.T) {
	w := DefaultWorld()
	w.Days, w.Customers, w.Terminals, w.Radius = 30, 100, 100, 30
	with, o := mustRun(t, w.Generate(), defaultOptions()), defaultOptions()
	o.NoAmountRule = true
	without := mustRun(t, w.Generate(), o)
	if with.Policies[Default].Frauds[1] != with.Frauds[1] || without.Policies[Default].Frauds[1] >= with.Frauds[1] {
		t.Errorf("of %d frauds %d are caught with the amount rule and %d without", with.Frauds[1], with.Policies[Default].Frauds[1], without.Policies[Default].Frauds[1])
	}
}

func TestTheSamePaymentsGiveTheSameResult(t *testing.T) {
	w := DefaultWorld()
	w.Days, w.Customers, w.Terminals = 40, 100, 100
	a, b := mustRun(t, w.Generate(), defaultOptions()), mustRun(t, w.Generate(), defaultOptions())
	for _, name := range Policies() {
		if x, y := a.Policies[name], b.Policies[name]; x.Caught() != y.Caught() || x.Stopped != y.Stopped || !slices.Equal(x.Protected, y.Protected) {
			t.Errorf("%s: first run %+v, second run %+v", name, x, y)
		}
	}
}

func TestAFileIsReadAsItWasWritten(t *testing.T) {
	w := DefaultWorld()
	w.Days, w.Customers = 20, 50
	generated := w.Generate()
	var text, zipped bytes.Buffer
	if err := Write(&text, generated); err != nil {
		t.Fatal(err)
	}
	z := gzip.NewWriter(&zipped)
	_, _ = z.Write(text.Bytes())
	if err := z.Close(); err != nil {
		t.Fatal(err)
	}
	for what, data := range map[string][]byte{"plain": text.Bytes(), "zipped": zipped.Bytes()} {
		got, err := Read(bytes.NewReader(data), nil)
		if err != nil || !slices.Equal(got, generated) {
			t.Errorf("%s: %d of %d payments, %v", what, len(got), len(generated), err)
		}
	}
	// Split the payments in two parts. Reading the parts, joined or as separate files in the wrong
	// order, must return all payments sorted by time.
	lines := strings.SplitAfter(text.String(), "\n")
	half, dir := len(lines)/2, t.TempDir()
	later, earlier := filepath.Join(dir, "a.csv"), filepath.Join(dir, "b.csv")
	secondHalf := append([]string{lines[0]}, lines[half:]...)
	both := strings.Join(lines[:half], "") + strings.Join(secondHalf, "")
	if got, err := Read(strings.NewReader(both), nil); err != nil || !slices.Equal(got, generated) {
		t.Errorf("with a header in the middle %d of %d payments, %v", len(got), len(generated), err)
	}
	for path, part := range map[string][]string{later: secondHalf, earlier: lines[:half]} {
		if err := os.WriteFile(path, []byte(strings.Join(part, "")), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if got, err := ReadFiles([]string{later, earlier}, nil); err != nil || !slices.Equal(got, generated) {
		t.Errorf("from two files %d of %d payments, %v", len(got), len(generated), err)
	}
}

func TestReadExplainsInvalidFiles(t *testing.T) {
	const head = "tx_datetime,customer_id,terminal_id,tx_amount,tx_fraud\n"
	for text, want := range map[string]string{
		"":                                      "header",
		"a,b\n":                                 "has no column",
		head + "yesterday,1,1,1.00,0\n":         `line 2: time: "yesterday"`,
		head + "2026-01-01T00:00:00,x,1,1,0\n":  `line 2: customer: "x"`,
		head + "2026-01-01T00:00:00,1,-1,1,0\n": `line 2: terminal: "-1"`,
		head + "2026-01-01T00:00:00,1,1,-1,0\n": `line 2: amount: "-1"`,
		head + "2026-01-01T00:00:00,1,1,1,no\n": `line 2: fraud: "no"`,
		head + "2026-01-01T00:00:00,1,1\n":      "line 2",
	} {
		if _, err := Read(strings.NewReader(text), nil); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want %q", text, err, want)
		}
	}
	if _, err := Read(strings.NewReader(head), map[string]string{"colour": "c"}); err == nil {
		t.Error("a column mapping for an unknown field was accepted")
	}
}

func TestThePlotIsDrawn(t *testing.T) {
	w := DefaultWorld()
	w.Days, w.Customers, w.Terminals = 30, 60, 60
	r := mustRun(t, w.Generate(), defaultOptions())
	for _, name := range []string{"worth.svg", "worth.png"} {
		path := filepath.Join(t.TempDir(), name)
		if err := r.Plot(path); err != nil {
			t.Fatal(err)
		}
		if drawn, err := os.ReadFile(path); err != nil || len(drawn) < 1000 {
			t.Errorf("%s has %d bytes, %v", name, len(drawn), err)
		}
	}
	if err := r.Plot(filepath.Join(t.TempDir(), "worth.xyz")); err == nil {
		t.Error("an unknown file extension was accepted")
	}
}

// A replay must stop soon after cancellation, even while it skips the payments of other
// institutions. Here the simulated institution's payments have odd indexes, and the replay tests
// its context only at even indexes. So the test fails if skipping a payment also skips the test of
// the context.
func TestReplayStopsSoonAfterCancellation(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	o := defaultOptions()
	o.customers = 100
	payments := make([]Payment, 20_000)
	for i := range payments {
		payments[i] = Payment{At: 1_767_225_600_000 + int64(i), Customer: uint32(i % 2), Terminal: 1, Amount: 100}
	}
	checked := 0
	sim, err := newPolicySimulation(&o, DefaultUnshared)
	if err != nil {
		t.Fatal(err)
	}
	sim.markStopped = func(*risk.Verdict, map[string]bool) { cancel(); checked++ }
	if err := sim.run(ctx, payments, []uint32{1}); !errors.Is(err, context.Canceled) || checked > 1000 {
		t.Errorf("the replay checked %d payments and returned %v, want context.Canceled within 1000 payments", checked, err)
	}
}
