//go:build guides

package replay

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"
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

// The default policy must catch more frauds than an institution catches alone, and stop far fewer
// good payments. The payments are generated from a seed for which no policy was tuned.
func TestSharingCatchesMoreAndStopsFewerGoodPayments(t *testing.T) {
	w := DefaultWorld()
	w.Seed, w.Days, w.Customers, w.Terminals = 7, 75, 400, 800
	r := mustRun(t, w.Generate(), defaultOptions())
	alone, twoReporters, shared, unshared := r.Policies[Alone], r.Policies[SharedTwo], r.Policies[Default], r.Policies[DefaultUnshared]
	switch {
	case shared.Caught() != 1222 || alone.Caught() != 816 || 5*shared.Stopped > alone.Stopped:
		t.Errorf("default catches %d and stops %d, alone %d and %d; want 1222 and 816 caught, and at most a fifth as many stopped", shared.Caught(), shared.Stopped, alone.Caught(), alone.Stopped)
	case shared.Caught() <= twoReporters.Caught() || shared.Stopped >= twoReporters.Stopped:
		t.Errorf("default catches %d and stops %d, two institutions %d and %d", shared.Caught(), shared.Stopped, twoReporters.Caught(), twoReporters.Stopped)
	case 3*shared.Caught() < 4*unshared.Caught():
		t.Errorf("sharing adds too little: %d frauds caught with it and %d without", shared.Caught(), unshared.Caught())
	}
}

func TestTheRuleForLargeAmountsCanBeLeftOut(t *testing.T) {
	w := DefaultWorld()
	w.Days, w.Customers, w.Terminals, w.Radius = 30, 300, 1000, 15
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
