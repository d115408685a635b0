// Package cores says among how many workers to divide a job, and whether work in the background is using the cores.
//
// Go has no goroutine priorities, and lets a goroutine run for 10 ms, so a check could wait behind background
// work. Work that can saturate the cores therefore calls [BeginWork], and the node's command raises
// GOMAXPROCS meanwhile. The operating system then runs a check at once, without starving the other work.
package cores

import (
	"runtime"
	"sync/atomic"
)

var atStart = runtime.GOMAXPROCS(0)

// Count returns the number of cores that the process may use. GOMAXPROCS is no measure of that in a node, which
// raises it while it has work in the background.
func Count() int { return min(atStart, runtime.GOMAXPROCS(0)) }

var (
	running atomic.Int64
	isNoted atomic.Bool
)

// BeginWork marks work that can keep a core busy for long, until EndWork is called.
func BeginWork() { running.Add(1) }

// EndWork ends what BeginWork has marked.
func EndWork() { running.Add(-1) }

// NoteWork marks a step of such work whose end the caller does not learn.
func NoteWork() { isNoted.Store(true) }

// TakeWork reports whether marked work is running, or was noted since the last call.
func TakeWork() bool { return isNoted.Swap(false) || running.Load() > 0 }
