package trustedtime

import (
	"context"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/risknet/risknet/internal/testkit/quicktests"
)

const day = 24 * time.Hour

func TestMain(m *testing.M) { os.Exit(quicktests.New(m).Run()) }

// testNode has a clock that is offset ahead of the real time. The real time is fake too.
type testNode struct {
	*Clock
	t      *testing.T
	dir    string
	offset atomic.Int64
	logged strings.Builder
}

func runTest(t *testing.T, name string, test func(*testing.T, *testNode)) {
	t.Run(name, func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) { test(t, &testNode{t: t, dir: t.TempDir()}) })
	})
}

func (n *testNode) clock() time.Time { return time.Now().Add(time.Duration(n.offset.Load())) }

// start opens the file with the clock offset ahead.
func (n *testNode) start(offset time.Duration) {
	n.offset.Store(int64(offset))
	n.logged.Reset()
	n.Clock = Open(n.dir, n.clock, slog.New(slog.NewTextHandler(&n.logged, nil)))
	n.must(os.MkdirAll(filepath.Join(n.dir, "state"), 0o700))
}

func (n *testNode) runFor(d time.Duration) {
	ctx, cancel := context.WithTimeout(n.t.Context(), d)
	defer cancel()
	n.must(n.Run(ctx))
}

// ranBefore lets the node run with the right clock.
func (n *testNode) ranBefore() {
	n.start(0)
	n.runFor(time.Minute)
}

func (n *testNode) must(err error) {
	n.t.Helper()
	if err != nil {
		n.t.Fatal(err)
	}
}

// wantDeletionAt verifies how far the deletion time is ahead of the real time.
func (n *testNode) wantDeletionAt(want time.Duration) {
	n.t.Helper()
	if got := time.Until(time.UnixMilli(n.DeletionTime(n.clock().UnixMilli()))); got != want {
		n.t.Errorf("data is deleted up to %s from now; want %s", got, want)
	}
}

func (n *testNode) wantWarnings(want int) {
	n.t.Helper()
	if got := strings.Count(n.logged.String(), "Deleting old data waits"); got != want {
		n.t.Errorf("got %d warnings; want %d:\n%s", got, want, &n.logged)
	}
}

func TestDeletingFollowsTheClock(t *testing.T) {
	runTest(t, "at a new node", func(_ *testing.T, n *testNode) {
		n.ranBefore()
		n.wantDeletionAt(0)
		n.wantWarnings(0)
	})
	runTest(t, "after normal restarts", func(_ *testing.T, n *testNode) {
		n.ranBefore()
		for range 3 {
			time.Sleep(50 * time.Minute)
			n.start(0)
			n.wantDeletionAt(0)
			n.runFor(time.Minute)
			n.wantWarnings(0)
		}
	})
	runTest(t, "after a long stop, once another node confirms it", func(_ *testing.T, n *testNode) {
		n.ranBefore()
		time.Sleep(10 * day)
		n.start(0)
		n.runFor(2 * time.Second)
		n.wantDeletionAt(-10 * day)
		n.Confirm(time.Now().Add(time.Second), 30*time.Second)
		n.wantDeletionAt(0)
		n.runFor(time.Minute)
		n.wantWarnings(0)
	})
	runTest(t, "after a jump of a test network", func(_ *testing.T, n *testNode) {
		n.ranBefore()
		n.must(Advance(n.dir, 31*day))
		n.start(31 * day)
		n.wantDeletionAt(31 * day)
	})
}

func TestDeletingWaits(t *testing.T) {
	runTest(t, "through two starts with a clock that is ahead", func(_ *testing.T, n *testNode) {
		n.ranBefore()
		for range 2 {
			n.start(250 * day)
			n.wantDeletionAt(0)
			n.Confirm(time.Now(), 30*time.Second)
			n.runFor(10 * time.Minute)
			n.wantDeletionAt(0)
			n.wantWarnings(1)
		}
		n.start(0)
		n.runFor(time.Minute)
		n.wantDeletionAt(0)
		n.wantWarnings(0)
	})
	runTest(t, "for 24 hours after the clock jumps in a running node", func(_ *testing.T, n *testNode) {
		n.ranBefore()
		n.offset.Store(int64(8 * time.Hour))
		n.wantDeletionAt(0)
		n.runFor(day - time.Minute)
		n.wantDeletionAt(0)
		n.wantWarnings(1)
		n.runFor(time.Minute)
		n.wantDeletionAt(8 * time.Hour)
	})
	runTest(t, "for 24 hours of running in several starts", func(_ *testing.T, n *testNode) {
		n.ranBefore()
		time.Sleep(10 * day)
		n.start(0)
		n.runFor(day - time.Minute)
		n.wantDeletionAt(-10 * day)
		n.start(250 * day) // this reading has not waited
		n.runFor(2 * time.Minute)
		n.wantDeletionAt(0)
	})
	runTest(t, "after a clock that was ahead was confirmed and then corrected", func(_ *testing.T, n *testNode) {
		n.start(250 * day)
		n.runFor(time.Minute)
		n.start(0)
		n.Confirm(time.Now(), 30*time.Second)
		n.offset.Store(int64(100 * day))
		n.wantDeletionAt(0)
	})
	for name, damage := range map[string]func(path string) error{
		"on the data of an earlier release": os.Remove,
		"if the file is damaged":            func(path string) error { return os.WriteFile(path, []byte("{"), 0o600) },
	} {
		runTest(t, name, func(t *testing.T, n *testNode) {
			n.ranBefore()
			n.must(damage(filePath(n.dir)))
			for range 2 {
				n.start(250 * day)
				n.runFor(time.Minute)
				if got := n.DeletionTime(n.clock().UnixMilli()); got > time.Now().UnixMilli() {
					t.Errorf("data is deleted up to %s", formatTime(got))
				}
				n.wantWarnings(1)
			}
			n.Confirm(n.clock(), 30*time.Second)
			n.wantDeletionAt(250 * day)
		})
	}
}

func TestClockThatIsBehindIsNotStored(t *testing.T) {
	runTest(t, "at one start", func(t *testing.T, n *testNode) {
		n.ranBefore()
		n.start(-250 * day)
		n.runFor(time.Minute)
		n.wantDeletionAt(-250 * day)
		if _, latest := n.Bounds(n.clock().UnixMilli()); latest != time.Now().UnixMilli() {
			t.Errorf("data after %s counts as dated in the future", formatTime(latest))
		}
		n.start(0)
		n.wantDeletionAt(0)
	})
}

// Payment checks call Bounds.
func TestBoundsDoesNotAllocate(t *testing.T) {
	c := Open(t.TempDir(), time.Now, slog.New(slog.DiscardHandler))
	if n := testing.AllocsPerRun(100, func() { c.Bounds(1) }); n != 0 {
		t.Errorf("got %v allocations", n)
	}
}
