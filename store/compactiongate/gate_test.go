package compactiongate

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// timeWait returns how long one call of Wait blocks.
func timeWait(g *Gate) time.Duration {
	start := time.Now()
	g.Wait()
	return time.Since(start)
}

func TestWaitReturnsAtOnceUnlessBatchesAreSlow(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := &Gate{}
		for range 3 {
			g.BeginBatch()
			time.Sleep(slowBatch - time.Millisecond)
			if waited := timeWait(g); waited != 0 {
				t.Errorf("waited %s during a fast batch", waited)
			}
			g.EndBatch()
		}
		g.BeginBatch()
		time.Sleep(slowBatch)
		g.EndBatch()
		for range 3 {
			if waited := timeWait(g); waited != 0 {
				t.Errorf("waited %s after the last batch", waited)
			}
		}
	})
}

// A batch hangs if badger blocks writes until the compaction has finished.
func TestWaitEndsEvenIfBatchHangs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := &Gate{}
		g.BeginBatch()
		time.Sleep(slowBatch)
		if waited := timeWait(g); waited != maxPause {
			t.Errorf("waited %s, want %s", waited, maxPause)
		}
	})
}

func TestEachSlowBatchLetsOneGoroutineContinue(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := &Gate{}
		g.BeginBatch()
		time.Sleep(slowBatch)
		var continued atomic.Int32
		for range 5 {
			go func() {
				g.Wait()
				continued.Add(1)
			}()
		}
		time.Sleep(time.Millisecond) // so that no poll falls between two batches
		for batch := range int32(3) {
			time.Sleep(slowBatch)
			if got := continued.Load(); got != batch {
				t.Errorf("%d goroutines continued after %d batches", got, batch)
			}
			g.EndBatch()
			g.BeginBatch()
		}
		g.EndBatch()
		time.Sleep(pollInterval)
		if got := continued.Load(); got != 5 {
			t.Errorf("%d of 5 goroutines continued after the last batch", got)
		}
	})
}
