package siblings

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/node/base/owndata"
	"github.com/risknet/risknet/risk"
)

var first, second = &risk.NodeRecord{Node: risk.ID{1}, Name: "n1"}, &risk.NodeRecord{Node: risk.ID{2}, Name: "n2"}

func newEnv(log slog.Handler) *env.Env {
	nodes := func() ([]*risk.NodeRecord, error) { return []*risk.NodeRecord{first, second}, nil }
	return &env.Env{Now: time.Now, Nodes: nodes, Log: slog.New(log), DownSiblings: &owndata.NodeSet{}}
}

func hang(ctx context.Context) error {
	<-ctx.Done()
	return status.FromContextError(ctx.Err()).Err()
}

// runFor runs the loop for a time.
func runFor(t *testing.T, e *env.Env, d time.Duration, steps ...*owndata.CopyStep) {
	ctx, cancel := context.WithCancel(t.Context())
	time.AfterFunc(d, cancel)
	Run(ctx, e, steps...)
}

func TestHangingSiblingDelaysOnlyOneRefresh(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		e, isHanging := newEnv(slog.DiscardHandler), true
		isDown := e.DownSiblings.Has
		var copiesOfSecond atomic.Int32
		step := &owndata.CopyStep{Run: func(ctx context.Context, sibling *risk.NodeRecord) error {
			if sibling == second {
				copiesOfSecond.Add(1)
			} else if isHanging {
				return hang(ctx)
			}
			return nil
		}}
		start := time.Now()
		for range 3 {
			Refresh(t.Context(), e, time.Second, step)
		}
		if took := time.Since(start); took != time.Second || !isDown(first) || isDown(second) {
			t.Errorf("three refreshes took %s; down: %t and %t", took, isDown(first), isDown(second))
		}
		runFor(t, e, 9500*time.Millisecond, step)
		if n := copiesOfSecond.Load(); n != 3+10 {
			t.Errorf("got %d copies from the other sibling, want 13", n)
		}
		isHanging = false
		runFor(t, e, Interval/2, step)
		if isDown(first) {
			t.Error("the sibling still counts as down after it has answered")
		}
	})
}

func TestSlowStepPausesAndDelaysNoOtherStep(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var slowRuns, quickRuns atomic.Int32
		slow := &owndata.CopyStep{Run: func(context.Context, *risk.NodeRecord) error {
			slowRuns.Add(1)
			time.Sleep(2 * time.Second)
			return nil
		}}
		quick := &owndata.CopyStep{Run: func(context.Context, *risk.NodeRecord) error {
			quickRuns.Add(1)
			return nil
		}}
		runFor(t, newEnv(slog.DiscardHandler), 19500*time.Millisecond, slow, quick)
		if slowRuns.Load() != 4 || quickRuns.Load() != 40 {
			t.Errorf("got %d slow and %d quick copies, want 4 and 40", slowRuns.Load(), quickRuns.Load())
		}
	})
}

func TestCopyThatHasWaitedForALinkIsNotFollowedByAPause(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var runs atomic.Int32
		step := &owndata.CopyStep{Run: func(_ context.Context, sibling *risk.NodeRecord) error {
			if sibling == first && runs.Add(1) == 2 {
				time.Sleep(19500 * time.Millisecond)
			}
			return nil
		}}
		runFor(t, newEnv(slog.DiscardHandler), 30500*time.Millisecond, step)
		if runs.Load() != 2+10 {
			t.Errorf("got %d copies, want 12", runs.Load())
		}
	})
}

func TestOnlyAFailureIsLoggedAndOnlyOnce(t *testing.T) {
	for err, want := range map[error]int{
		errors.New("the disk is full"):          2,
		status.Error(codes.Unavailable, "down"): 0,
	} {
		synctest.Test(t, func(t *testing.T) {
			var log bytes.Buffer
			step := &owndata.CopyStep{Run: func(context.Context, *risk.NodeRecord) error { return err }}
			runFor(t, newEnv(slog.NewTextHandler(&log, nil)), time.Minute, step)
			if got := strings.Count(log.String(), "\n"); got != want {
				t.Errorf("%v: got %d warnings for two siblings, want %d", err, got, want)
			}
		})
	}
}
