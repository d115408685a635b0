package export

import (
	"context"
	"errors"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

func (w *world) wantRun(want Result) {
	w.Helper()
	if result, err := Run(w.Context(), w.config(true)); err != nil || result != want {
		w.Errorf("got %+v, %v; want %+v", result, err, want)
	}
}

func TestNightlyJobReadsTheCopyOfANodeThatIsDown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.nodeErrs, w.copied = map[string]error{"b": errors.New("down")}, map[string]int{"n2": 2}
		w.wantRun(Result{Decisions: 5})
		w.wantCommitted("a0 a1 a2 b0 b1")
		w.nodeErrs = nil
		w.wantRun(Result{Decisions: 1})
		w.wantCommitted("a0 a1 a2 b0 b1 b2")
	})
}

func TestRefusalOfANodeIsNotHiddenByItsCopy(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.nodeErrs, w.copied = map[string]error{"b": refusalError("not in feed_readers")}, map[string]int{"n2": 2}
		if _, err := Run(t.Context(), w.config(true)); err == nil || err.Error() != "node n2: not in feed_readers" {
			t.Errorf("got %v", err)
		}
	})
}

func TestServiceExportsEachRowOnceWhileANodeFailsAndReturns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.nodeErrs, w.copied = map[string]error{"b": errors.New("down")}, map[string]int{"n2": 1}
		var running sync.WaitGroup
		defer running.Wait()
		ctx, stop := context.WithCancel(t.Context())
		defer stop()
		running.Go(func() { _, _ = Run(ctx, w.config(false)) })
		for _, step := range []struct {
			change func()
			want   string
		}{
			{func() {}, "a0 a1 a2 b0"},
			{func() { w.copied["n2"] = 2 }, "a0 a1 a2 b0 b1"},
			{func() { w.nodeErrs = nil }, "a0 a1 a2 b0 b1 b2"},
			{func() { w.nodeErrs = map[string]error{"b": errors.New("down")} }, "a0 a1 a2 b0 b1 b2"},
			{func() { delete(w.nodes, "n2") }, "a0 a1 a2 b0 b1 b2"},
		} {
			w.change(step.change)
			<-time.After(150 * time.Second)
			w.wantCommitted(step.want)
		}
	})
}

func TestRemovedNodeIsExportedFromItsCopy(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.wantRun(Result{Decisions: 6})
		w.nodes, w.copied = map[string]string{"n1": "a"}, map[string]int{"n2": 5, "n3": 2} // n3 came and went between two runs
		w.wantRun(Result{Decisions: 4, Gaps: 1})
		w.wantRun(Result{})
		w.wantCommitted("a0 a1 a2 b0 b1 b2 b3 b4 c0 c1")
	})
}

func TestNewNodeIsNotExportedTwiceIfItsCopyIsSeenFirst(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.copied = map[string]int{"n3": 1}
		w.wantRun(Result{Decisions: 7})
		w.nodes["n3"] = "c"
		w.wantRun(Result{Decisions: 2})
		w.wantCommitted("a0 a1 a2 b0 b1 b2 c0 c1 c2")
	})
}

// Queries may join the two tables on the node.
func TestOutcomeNamesTheNodeOfItsDecision(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.nodeErrs, w.outcomes = map[string]error{"b": errors.New("down")}, map[string]string{"n1": decisionID("n2", 0)}
		_, _ = Run(t.Context(), w.config(true))
		w.wantCommitted("a0 a1 a2 b0@n2")

		w.nodes, w.outcomes["n3"] = map[string]string{"n3": "c"}, decisionID("n1", 2)
		w.wantRun(Result{Decisions: 3, Outcomes: 1, Gaps: 1})
		w.wantCommitted("a0 a1 a2 a2@n1 b0@n2 c0 c1 c2")
	})
}
