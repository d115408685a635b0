package check

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/risknet/risknet/risk"
)

func TestRunFoldsChangesAtTheLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		source := newTestSource()
		c := newChecker(t, source, 0, Config{RecentKeys: 10})
		ctx, stop := context.WithCancel(t.Context())
		done := make(chan struct{})
		go func() { c.Run(ctx); close(done) }()
		c.ApplyBatch(source.list(keysFrom(0, 9)...))
		synctest.Wait()
		if s := c.Stats(); s.Recent != 9 || s.Builds != 1 {
			t.Errorf("below the limit: %+v", s)
		}
		c.ApplyBatch(source.list(keysFrom(9, 1)...))
		synctest.Wait()
		if s := c.Stats(); s.Recent != 0 || s.Tokens != 10 || s.Builds != 2 {
			t.Errorf("at the limit: %+v", s)
		}
		stop()
		<-done
	})
}

// failingSource returns an error from scans for a while.
type failingSource struct {
	*testSource
	fails int
}

func (s *failingSource) Tokens(version uint64, yield func(kind risk.Kind, token risk.Token, sum ListingChecksum) error) error {
	if s.fails > 0 {
		s.fails--
		return errors.New("the disk is busy")
	}
	return s.testSource.Tokens(version, yield)
}

func TestFailedBuildIsRetriedAfterAPause(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newTestSource()
		source := &failingSource{testSource: b}
		c := newChecker(t, source, 0, Config{RecentKeys: 10, RetryAfter: time.Minute})
		source.fails = 2
		ctx, stop := context.WithCancel(t.Context())
		done := make(chan struct{})
		go func() { c.Run(ctx); close(done) }()
		c.ApplyBatch(b.list(keysFrom(0, 20)...))
		begin := time.Now()
		for c.Stats().Recent > 0 {
			<-time.After(time.Second) // of the bubble's time
		}
		if waited := time.Since(begin).Round(time.Minute); waited != 2*time.Minute || c.Stats().BuildsFailed != 2 {
			t.Errorf("after %v: %+v", waited, c.Stats())
		}
		for _, k := range keysFrom(0, 20) {
			if !mustCheck(t, c, queryFor(k)).Listed {
				t.Fatalf("%v is missed", k)
			}
		}
		stop()
		<-done
	})
}

func TestStoppedBuildLosesNoChange(t *testing.T) {
	source := newTestSource()
	c := newChecker(t, source, 0, Config{})
	c.ApplyBatch(source.list(keysFrom(0, 2000)...))
	ctx, stop := context.WithCancel(context.Background())
	stop()
	if err := c.Rebuild(ctx); !errors.Is(err, context.Canceled) || c.Stats().BuildsFailed != 0 {
		t.Errorf("the error is %v, the counts %+v", err, c.Stats())
	}
	if s := c.Stats(); s.Recent != 2000 || c.Load().filter.frozen != nil {
		t.Errorf("after the stop: %+v", s)
	}
}

// hookedSource calls a function of the test during a scan.
type hookedSource struct {
	*testSource
	onBuild func()
}

func (s *hookedSource) Tokens(version uint64, yield func(kind risk.Kind, token risk.Token, sum ListingChecksum) error) error {
	if act := s.onBuild; act != nil {
		s.onBuild = nil
		act()
	}
	return s.testSource.Tokens(version, yield)
}

func TestChangesDuringABuildAreKept(t *testing.T) {
	b := newTestSource()
	source := &hookedSource{testSource: b}
	c := newChecker(t, source, 0, Config{})
	c.ApplyBatch(b.list(keysFrom(0, 10)...))
	source.onBuild = func() {
		if err := c.Rebuild(context.Background()); !errors.Is(err, ErrBusy) {
			t.Errorf("a second build: %v", err)
		}
		c.ApplyBatch(b.list(keysFrom(10, 10)...))
		c.ApplyBatch(b.unlist(keysFrom(0, 5)...))
	}
	if err := c.Rebuild(context.Background()); err != nil {
		t.Fatal(err)
	}
	for i, k := range keysFrom(0, 20) {
		if v := mustCheck(t, c, queryFor(k)); v.Listed != (i >= 5) {
			t.Errorf("key %d: listed is %v", i, v.Listed)
		}
	}
	if c.Stats().Damage != 0 {
		t.Error("a purged key raised an alarm")
	}
}

func TestResetReplacesTheSourceAtOnce(t *testing.T) {
	before, after := newTestSource(), newTestSource()
	kept, lost, found := keyNumber(1), keyNumber(2), keyNumber(3)
	c := newChecker(t, before, 0, Config{})
	c.ApplyBatch(before.list(kept, lost))
	after.list(kept, found)
	source := &hookedSource{testSource: after}
	source.onBuild = func() { // the old view serves on
		if v := mustCheck(t, c, queryFor(kept, lost, found)); len(v.Reasons) != 2 || c.Load().Head.Size != 1 {
			t.Errorf("during the reset: %+v", v)
		}
	}
	if err := c.Reset(context.Background(), source, Batch{Version: 1, Head: risk.Head{Size: 77}}); err != nil {
		t.Fatal(err)
	}
	for k, want := range map[Key]bool{kept: true, lost: false, found: true} {
		if v := mustCheck(t, c, queryFor(k)); v.Listed != want || v.Head.Size != 77 {
			t.Errorf("after the reset: %+v", v)
		}
	}
}

func TestBuildIsDiscardedAfterAReset(t *testing.T) {
	b, after := newTestSource(), newTestSource()
	source := &hookedSource{testSource: b}
	c := newChecker(t, source, 0, Config{})
	c.ApplyBatch(b.list(keyNumber(1)))
	after.list(keyNumber(2))
	source.onBuild = func() {
		if err := c.Reset(context.Background(), after, Batch{Version: 1}); err != nil {
			t.Error(err)
		}
	}
	if err := c.Rebuild(context.Background()); !errors.Is(err, errSuperseded) || c.Stats().BuildsFailed != 0 {
		t.Errorf("the error is %v", err)
	}
	if mustCheck(t, c, queryFor(keyNumber(1))).Listed || !mustCheck(t, c, queryFor(keyNumber(2))).Listed {
		t.Error("the old state came back")
	}
}
