package sim

import (
	"fmt"
	"io"
	"log/slog"
	"math"
	"os"
	"runtime/debug"
	"strconv"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/risknet/risknet/internal/testkit/quicktests"
	"github.com/risknet/risknet/internal/testkit/tier"
	"github.com/risknet/risknet/store"
)

func TestMain(m *testing.M) {
	// The shared codec creates its channels on first use. If that happened in one scenario's
	// synctest bubble, the runtime would abort the next scenario that packs ledger entries.
	store.CompressPack([]byte{0})
	os.Exit(quicktests.New(m).Run())
}

func simLog() *slog.Logger {
	if os.Getenv("RISKNET_SIM_LOG") != "" {
		return slog.New(slog.NewTextHandler(os.Stderr, &slog.HandlerOptions{Level: slog.LevelInfo}))
	}
	return slog.New(slog.NewTextHandler(io.Discard, nil))
}

// startWatchdog panics and prints all stacks if fake time does not advance for three real minutes.
// This happens if a goroutine waits for something outside the synctest bubble, or for a lock whose
// holder is blocked.
func startWatchdog(t *testing.T, run *Run) (stop func()) {
	const patience = 3 * time.Minute
	before := run.Progress.Load()
	var timer *time.Timer
	timer = time.AfterFunc(patience, func() {
		now := run.Progress.Load()
		if now == before {
			debug.SetTraceback("all")
			panic(fmt.Sprintf("%s: fake time is stuck at %s", t.Name(), time.Duration(now)))
		}
		before = now
		timer.Reset(patience)
	})
	return func() { timer.Stop() }
}

// runScenario runs a scenario, and fails the test if an invariant is violated. If seed >= FirstLong,
// the scenario simulates an hour, so the nodes send fewer heartbeats to save time.
func runScenario(t *testing.T, s *Scenario, seed uint64) *Result {
	t.Helper()
	dir, startedAt := t.TempDir(), time.Now()
	var result *Result
	var err error
	run := Run{Scenario: s, Seed: seed, Dir: dir, Log: simLog(), Progress: new(atomic.Int64)}
	if seed >= FirstLong {
		run.Tune = Unhurried
	}
	defer startWatchdog(t, &run)()
	synctest.Test(t, func(*testing.T) { result, err = run.Play() })
	took := time.Since(startedAt)
	if err := result.Report(os.Getenv("RISKNET_SIM_REPORT"), took.Seconds()); err != nil {
		t.Error(err)
	}
	t.Logf("seed %d: %s simulated in %s (%.0f times real time), %d commands, %d checks, size %d, %d subjects linearizable, at most %d goroutines",
		seed, result.Simulated, took.Round(time.Millisecond), result.Simulated.Seconds()/took.Seconds(),
		result.Commands, result.Checks, result.Size, result.Subjects, result.Goroutines)
	if err != nil || len(result.Violations) > 0 {
		t.Errorf("repeat with RISKNET_SIM_SEED=%d\nscenario %s:\n%s\nlatest events:\n%s\n", seed, s.Name, s, result.Story)
	}
	if err != nil {
		t.Error(err)
	}
	for _, v := range result.Violations {
		t.Error(v)
	}
	return result
}

// TestSeeds runs scenarios that are generated from seeds. By default it runs one short scenario,
// or four with the tag guides.
//
// RISKNET_SIM_SEED alone selects a single seed. RISKNET_SIM_DAYS simulates that many days, in runs
// of one hour each. Their seeds begin at RISKNET_SIM_SEED or FirstLong, whichever is larger. Ten
// days need go test's -timeout 0.
//
// RISKNET_SIM_REPORT names a file that gets one line of JSON for each run.
func TestSeeds(t *testing.T) {
	first, last := uint64(1), uint64(tier.Count(1, 4))
	seed, err := floatFromEnv("RISKNET_SIM_SEED")
	if err != nil {
		t.Fatal(err)
	}
	days, err := floatFromEnv("RISKNET_SIM_DAYS")
	if err != nil {
		t.Fatal(err)
	}
	switch {
	case days > 0:
		first = max(FirstLong, uint64(seed))
		last = first + uint64(math.Ceil(days*24)) - 1
	case seed > 0:
		first, last = uint64(seed), uint64(seed)
	}
	for seed := first; seed <= last; seed++ {
		s := Generate(seed)
		t.Run(s.Name, func(t *testing.T) {
			t.Parallel()
			runScenario(t, s, seed)
		})
	}
}

func floatFromEnv(name string) (float64, error) {
	text := os.Getenv(name)
	if text == "" {
		return 0, nil
	}
	n, err := strconv.ParseFloat(text, 64)
	if err != nil {
		return 0, fmt.Errorf("%s: %q is not a number", name, text)
	}
	return n, nil
}
