// Package slowdisk lets the simulation add latency to a node's Raft log and state machine. On fake
// time, disk I/O is otherwise instantaneous, so no event could fall inside a log replay.
package slowdisk

import "sync"

// Hooks are called before disk operations, with no lock held. They may sleep.
type Hooks struct {
	BeforeRead  func() // Raft is about to read one log entry
	BeforeApply func() // a batch of entries is about to be applied
}

var hooksByDir sync.Map

// Register sets the hooks for replicas that start in logDir, until unregister is called.
func Register(logDir string, hooks Hooks) (unregister func()) {
	hooksByDir.Store(logDir, hooks)
	return func() { hooksByDir.Delete(logDir) }
}

// Lookup returns the hooks registered for logDir. Outside a simulation, there are none.
func Lookup(logDir string) (Hooks, bool) {
	value, _ := hooksByDir.Load(logDir)
	hooks, ok := value.(Hooks)
	return hooks, ok
}
