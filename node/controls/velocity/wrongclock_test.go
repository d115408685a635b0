package velocity

import (
	"log/slog"
	"testing"
	"time"

	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/internal/sys/trustedtime"
)

// restartAt is like restart, but sets the clock, and gives the counters a trusted time.
func (node *testNode) restartAt(now time.Time, trusted *trustedtime.Clock) {
	node.t.Helper()
	node.now = now
	counters, opts := check.NewVelocityCounters(node.subjects, 0, 0), node.log.opts
	counters.SetClockBounds(trusted.Bounds)
	opts.TrustedTime = trusted
	var err error
	if node.log, err = Open(node.dir, counters, opts); err != nil {
		node.t.Fatal(err)
	}
	node.log.Load(node.t.Context())
	if node.checker, err = check.New(check.Config{Dynamics: counters, Now: opts.Now}); err != nil {
		node.t.Fatal(err)
	}
	batch := check.Batch{Version: 1, Rules: []check.RuleSet{{Version: 1, Text: []byte(countingRules)}}}
	if err := node.checker.Reset(node.t.Context(), emptyState{}, batch); err != nil {
		node.t.Fatal(err)
	}
	node.checker.MarkViewComplete(now)
}

// saveAll saves often enough to complete a pass.
func (node *testNode) saveAll() {
	for range maxSavesPerPass {
		node.log.Save()
	}
}

func TestStartsWithAWrongClockLoseNoCounters(t *testing.T) {
	const day = 24 * time.Hour
	for _, jump := range []time.Duration{8 * time.Hour, 250 * day, -8 * time.Hour, -250 * day} {
		node := newTestNode(t, 40)
		start := node.now
		trusted := trustedtime.Open(t.TempDir(), node.log.opts.Now, slog.New(slog.DiscardHandler))
		node.checkPayment(1, 1)
		node.checkPayment(2, 2)
		node.saveAll()
		for id := range 2 {
			node.restartAt(start.Add(jump), trusted)
			node.checkPayment(2, 3+id)
			node.saveAll()
		}
		node.restartAt(start, trusted)
		if count, _ := node.checkPayment(1, 10); count != 1 {
			t.Errorf("jump of %s: the idle payer has %d payments; want 1", jump, count)
		}
		if _, amount := node.checkPayment(2, 11); amount == 0 {
			t.Errorf("jump of %s: the payer who paid meanwhile has no payments", jump)
		}
	}
}

func TestJumpOfARunningClockLosesNoPayer(t *testing.T) {
	node := newTestNode(t, 40)
	start := node.now
	trusted := trustedtime.Open(t.TempDir(), node.log.opts.Now, slog.New(slog.DiscardHandler))
	node.restartAt(start, trusted)
	node.checkPayment(1, 1)
	node.checkPayment(2, 2)
	node.now = start.Add(250 * 24 * time.Hour)
	node.checkPayment(2, 3)
	node.saveAll()
	node.now = start
	node.saveAll()
	node.restartAt(start, trusted)
	for payer := 1; payer <= 2; payer++ {
		if _, amount := node.checkPayment(payer, 10+payer); amount != 100 {
			t.Errorf("payer %d has paid %d in the last 30 days; want 100", payer, amount)
		}
	}
}
