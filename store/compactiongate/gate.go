// Package compactiongate lets log entries take priority over badger's compactions.
//
// Badger compacts tables in about five goroutines at once, and Go has no goroutine priorities. On a
// machine with few cores, the goroutine that applies entries then gets a tenth of the CPU, and the
// node falls seconds behind the leader. A [Gate] pauses the compacting goroutines while that
// happens. It has no effect on a machine that applies entries quickly.
package compactiongate

import (
	"sync"
	"time"
)

const (
	// slowBatch is the duration from which a batch of entries counts as slow. An import sends
	// batches of up to eight commands, which need about 60 ms of CPU time.
	slowBatch = 100 * time.Millisecond
	// maxPause limits one call of Wait, because a batch may itself be waiting for the compaction.
	maxPause = 500 * time.Millisecond
	// pollInterval is how often a paused goroutine tests whether it may continue.
	pollInterval = 5 * time.Millisecond
)

// Gate pauses compacting goroutines while batches of entries are slow. The zero value is ready to
// use.
type Gate struct {
	mu            sync.Mutex
	batchStart    time.Time // zero between batches
	wasSlow       bool      // the previous batch was slow
	mayReleaseOne bool      // a batch has ended, so one paused goroutine may continue
}

// BeginBatch records that the store has begun to apply a batch.
func (g *Gate) BeginBatch() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.batchStart = time.Now()
}

// EndBatch records that the batch is applied.
func (g *Gate) EndBatch() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.wasSlow = time.Since(g.batchStart) >= slowBatch
	g.batchStart, g.mayReleaseOne = time.Time{}, true
}

// Wait blocks while a batch is being applied, if this batch or the previous one is slow. After each
// batch, one caller may continue, so the compaction still advances during a long import. Wait
// returns after half a second at the latest.
func (g *Gate) Wait() {
	for start := time.Now(); !g.mayContinue() && time.Since(start) < maxPause; {
		time.Sleep(pollInterval)
	}
}

func (g *Gate) mayContinue() bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.batchStart.IsZero() || !g.wasSlow && time.Since(g.batchStart) < slowBatch {
		return true
	}
	isReleased := g.mayReleaseOne
	g.mayReleaseOne = false
	return isReleased
}
