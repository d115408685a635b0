package node

import (
	"context"
	"os"
	"runtime"
	"time"

	"github.com/risknet/risknet/internal/sys/cores"
	"github.com/risknet/risknet/internal/sys/loop"
)

// Go runs as many goroutines at a time as there are cores, and lets each run for 10 ms or more. So behind an import, a
// check waits for tens of milliseconds. Given more threads, Go leaves the choice to the system, which lets a check in
// at once and still starves nothing. But busy callers then cost more, so a node has them only during such work.
const (
	// spareThreads is more than the goroutines that an import and its compactions keep busy.
	spareThreads = 14
	// workSampleInterval is how often the node looks for such work. It mostly misses short jobs, which need no threads.
	workSampleInterval = 50 * time.Millisecond
	// spareThreadSamples is the number of samples without work after which the threads go. Each change pauses the
	// process for a moment.
	spareThreadSamples = 40
)

// letChecksGoFirst gives the process spare threads while it has work in the background, until ctx ends.
func letChecksGoFirst(ctx context.Context) {
	// Under a container's limit of CPU time, more threads would use it up early, and then all would have to wait.
	if os.Getenv("GOMAXPROCS") != "" || cores.Count() < runtime.NumCPU() {
		return
	}
	followWork(ctx, cores.TakeWork, func(hasSpare bool) {
		if hasSpare {
			runtime.GOMAXPROCS(cores.Count() + spareThreads)
		} else {
			runtime.SetDefaultGOMAXPROCS()
		}
	})
}

// followWork calls setSpare at each change.
func followWork(ctx context.Context, hasWork func() bool, setSpare func(bool)) {
	samplesLeft := 0
	for loop.Pause(ctx, workSampleInterval) {
		hadSpare := samplesLeft > 0
		samplesLeft = max(0, samplesLeft-1)
		if hasWork() {
			samplesLeft = spareThreadSamples
		}
		if hasSpare := samplesLeft > 0; hasSpare != hadSpare {
			setSpare(hasSpare)
		}
	}
}
