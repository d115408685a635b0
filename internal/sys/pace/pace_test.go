package pace

import (
	"context"
	"errors"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/risknet/risknet/internal/sys/cores"
	"github.com/risknet/risknet/internal/sys/loop"
)

// These tests run on synctest's fake clock, so their durations are exact.

func never() bool  { return false }
func always() bool { return true }

// workOneSecond scans 1,000 items of a millisecond each, and returns the elapsed time to the nearest second.
func workOneSecond(ctx context.Context, duringItem func()) time.Duration {
	start := time.Now()
	for i := 0; i < 1000 && Step(ctx) == nil; i++ {
		loop.Pause(ctx, time.Millisecond)
		duringItem()
	}
	return time.Since(start).Round(time.Second)
}

func TestOnlyAScanThatNobodyWaitsForYields(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, p, damaged := t.Context(), New(never), New(always)
		var none *Pacer
		for _, c := range []struct {
			name             string
			ctx              context.Context
			duringItem       func()
			want             time.Duration
			wantSpareThreads bool
		}{
			{"busy node", p.Scan(ctx), p.NoteCheck, 15 * time.Second, false},
			{"the checks have stopped", p.Scan(ctx), func() {}, time.Second, false},
			{"ordinary context", HurryWhile(ctx, never), p.NoteCheck, time.Second, true},
			{"no pacer", none.Scan(ctx), none.NoteCheck, time.Second, true},
			{"full speed", FullSpeed(p.Scan(ctx)), p.NoteCheck, time.Second, true},
			{"not urgent", HurryWhile(p.Scan(ctx), never), p.NoteCheck, 15 * time.Second, false},
			{"urgent scan", HurryWhile(p.Scan(ctx), always), p.NoteCheck, time.Second, true},
			{"urgent node", HurryWhile(damaged.Scan(ctx), never), damaged.NoteCheck, time.Second, true},
		} {
			cores.TakeWork()
			end := BeginWork(c.ctx)
			got := workOneSecond(c.ctx, c.duringItem)
			if hasSpareThreads := cores.TakeWork(); got != c.want || hasSpareThreads != c.wantSpareThreads {
				t.Errorf("%s: took %v, spare threads %t; want %v, %t", c.name, got, hasSpareThreads, c.want, c.wantSpareThreads)
			}
			end()
			if paused := Paused(c.ctx).Round(time.Second); paused != c.want-time.Second {
				t.Errorf("%s: paused for %v of %v", c.name, paused, c.want)
			}
		}
	})
}

func TestScansShareOneBudget(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, start := New(never), time.Now()
		var scans sync.WaitGroup
		for range 3 {
			scans.Go(func() { workOneSecond(p.Scan(t.Context()), p.NoteCheck) })
		}
		scans.Wait()
		if got := time.Since(start).Round(time.Second); got != 45*time.Second {
			t.Errorf("three scans took %v, want 45s", got)
		}
	})
}

func TestOtherWorkRunsBetweenSlicesAndCanEndThePacing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, slices := New(never), 0
		ctx := HurryWhile(p.ScanWith(t.Context(), func() { slices++ }), func() bool { return slices > 111 })
		if got := workOneSecond(ctx, p.NoteCheck); got != 4*time.Second || slices != 499 {
			t.Errorf("took %v and %d slices, want 4s and 499", got, slices)
		}
	})
}

func TestAPauseIsShort(t *testing.T) {
	for name, c := range map[string]struct {
		item, timeout, want time.Duration
		wantErr             error
	}{
		"short scan":   {3 * time.Millisecond, time.Hour, 0, nil},
		"longest item": {maxSlice, time.Hour, 650 * time.Millisecond, nil},
		"stalled disk": {time.Minute, time.Hour, 0, nil},
		"canceled":     {maxSlice, maxSlice + time.Millisecond, time.Millisecond, context.DeadlineExceeded},
	} {
		synctest.Test(t, func(t *testing.T) {
			p := New(never)
			ctx, cancel := context.WithTimeout(p.Scan(t.Context()), c.timeout)
			defer cancel()
			_ = Step(ctx)
			loop.Pause(ctx, c.item)
			p.NoteCheck()
			if err := Step(ctx); !errors.Is(err, c.wantErr) || Paused(ctx) != c.want {
				t.Errorf("%s: paused for %v with error %v, want %v and %v", name, Paused(ctx), err, c.want, c.wantErr)
			}
		})
	}
}
