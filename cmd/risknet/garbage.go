package main

import (
	"context"
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"time"
)

// By default, Go collects garbage when the heap has doubled, and at least every two minutes. A node can
// afford to collect more often. Even during an import, its heap consists mostly of the Badger database's
// buffers and the listing filter. Neither contains pointers, so the collector does not scan them.
//
// The node sets no memory limit, because it would collect constantly if it needed more than the limit.
const (
	// smallHeapGCPercent is the GOGC value for a small heap. A value of 25 would make payment checks
	// 5% more expensive.
	smallHeapGCPercent = 50
	// largeHeapGCPercent applies once the live heap exceeds largeHeap, and until it drops below
	// smallHeap. Collections are no more frequent than for a small heap, because a large heap takes
	// long to grow by 25%.
	largeHeapGCPercent   = 25
	largeHeap, smallHeap = 512 << 20, 384 << 20

	// The heap is sampled every heapSampleInterval. An idle check, which tests whether the heap has
	// stopped growing, runs once every samplesPerIdleCheck samples.
	heapSampleInterval  = time.Second
	samplesPerIdleCheck = 10
	// badgerReleaseChecks is the number of idle checks that Badger needs to release its buffers. Once
	// idle, Badger releases one of its eight buffers every two seconds.
	badgerReleaseChecks = 3
)

// limitHeapGrowth keeps the heap small until ctx ends. It limits heap growth unless GOGC is set. It also
// collects the garbage that an import leaves behind. Collections run concurrently with other work, and
// the runtime returns the freed memory to the operating system in the background.
func limitHeapGrowth(ctx context.Context) {
	gcPercent, limitsGrowth := smallHeapGCPercent, os.Getenv("GOGC") == ""
	if limitsGrowth {
		debug.SetGCPercent(gcPercent)
	}
	heap := []metrics.Sample{{Name: "/gc/cycles/total:gc-cycles"}, {Name: "/gc/heap/live:bytes"}}
	tick := time.NewTicker(heapSampleInterval)
	defer tick.Stop()
	detector := idleHeapDetector{}
	for sample := 1; ; sample++ {
		select {
		case <-tick.C:
		case <-ctx.Done():
			return
		}
		metrics.Read(heap)
		if next := gcPercentFor(heap[1].Value.Uint64(), gcPercent); limitsGrowth && next != gcPercent {
			debug.SetGCPercent(next)
			gcPercent = next
		}
		if sample%samplesPerIdleCheck == 0 && detector.shouldCollect(heap[0].Value.Uint64()) {
			runtime.GC()
			metrics.Read(heap)
			detector.lastCycles = heap[0].Value.Uint64()
		}
	}
}

// gcPercentFor returns the GOGC value for a live heap of liveBytes. Between smallHeap and largeHeap, it
// returns gcPercent, the current value.
func gcPercentFor(liveBytes uint64, gcPercent int) int {
	switch {
	case liveBytes > largeHeap:
		return largeHeapGCPercent
	case liveBytes < smallHeap:
		return smallHeapGCPercent
	}
	return gcPercent
}

// idleHeapDetector detects an idle heap. The heap is idle if no collection has run since the last check.
type idleHeapDetector struct {
	lastCycles uint64 // total number of collections at the last check
	checks     int    // number of checks since the heap became idle
}

// shouldCollect reports whether to force a collection. It returns true when the heap becomes idle, and
// again once Badger has released its buffers.
func (r *idleHeapDetector) shouldCollect(cycles uint64) bool {
	if cycles != r.lastCycles {
		*r = idleHeapDetector{lastCycles: cycles}
		return false
	}
	r.checks++
	return r.checks == 1 || r.checks == badgerReleaseChecks
}
