package sim

import (
	"fmt"
	"runtime"
	"strings"
	"time"

	"github.com/risknet/risknet/risk"
)

// monitor verifies the invariants that must hold at every moment of a simulation, and collects all
// violations. docs/results/reliability.md explains their labels, such as "I9".
type monitor struct {
	world *World
	// heads maps each ledger size to the hashes first seen at it. The ledger is the replicated
	// log of commands, and its size is the number of commands.
	heads   map[uint64]headHashes
	nodes   map[string]*nodeProgress
	leaders map[uint64]string // node names by term

	clockSetBack   time.Duration // total time by which clocks were set back
	violations     []Violation
	peakGoroutines int
}

// Violation records that an invariant did not hold. At is the fake time since the start.
type Violation struct {
	Invariant string        `json:"invariant"`
	At        time.Duration `json:"at"`
	Text      string        `json:"text"`
}

func (v Violation) String() string { return fmt.Sprintf("%s at %s: %s", v.Invariant, v.At, v.Text) }

// headHashes holds a ledger's Merkle root, the state digest, and the node that reported them.
type headHashes struct {
	root, digest risk.Hash
	nodeName     string
}

// nodeProgress is the last observed position of a node. generation changes whenever the node
// restarts, in a new process or in the same one. Only then may the position decrease.
type nodeProgress struct {
	generation    int
	applied, size uint64
}

func newMonitor(w *World) *monitor {
	return &monitor{world: w, heads: map[uint64]headHashes{}, nodes: map[string]*nodeProgress{}, leaders: map[uint64]string{}}
}

func (mon *monitor) report(invariant, format string, args ...any) {
	v := Violation{Invariant: invariant, At: mon.world.now(), Text: fmt.Sprintf(format, args...)}
	mon.violations = append(mon.violations, v)
	mon.world.eventLog.add(mon.world.now(), "VIOLATION "+v.Invariant+": "+v.Text)
}

// maxGoroutines is the limit of goroutines per node, including the goroutines of its clients.
const maxGoroutines = 1000

// checkNodes verifies the invariants on all nodes. The caller must first wait until all goroutines
// of the nodes are blocked.
func (mon *monitor) checkNodes() {
	for _, m := range mon.world.machines {
		if err := m.unexpectedExit(); err != nil {
			mon.report("I9", "%s stopped unexpectedly: %v", m.Name, err)
		}
		if n := m.running(); n != nil {
			status := n.Status()
			// Combine the process number and the restarts within that process.
			generation := 1000*m.currentProcess.number + int(m.currentProcess.opens.Load())
			mon.checkProgress(m.Name, generation, status.Size, status.Applied)
			if status.Role == "leader" {
				mon.checkLeader(m.Name, status.Term)
			}
			if alarms := strings.Join(status.Alarms, "; "); strings.Contains(alarms, "two networks run under one name") {
				mon.report("two networks", "%s raised alarms: %s", m.Name, alarms)
			}
			mon.checkHashes(m.Name, status.Size, headHashes{root: risk.Hash(status.Root), digest: risk.Hash(status.Digest), nodeName: m.Name})
		}
	}
	if n := runtime.NumGoroutine(); n > mon.peakGoroutines {
		if mon.peakGoroutines = n; n > maxGoroutines*len(mon.world.machines) {
			mon.report("I8", "too many goroutines: %d", n)
		}
	}
}

// checkProgress verifies that a node's applied Raft index and ledger size have not decreased.
func (mon *monitor) checkProgress(name string, generation int, size, applied uint64) {
	before := mon.nodes[name]
	if before != nil && before.generation == generation {
		if applied < before.applied {
			mon.report("I2", "%s: the applied index went from %d back to %d", name, before.applied, applied)
		}
		if size < before.size {
			mon.report("I10", "%s: the ledger size went from %d back to %d", name, before.size, size)
		}
	}
	mon.nodes[name] = &nodeProgress{generation: generation, applied: applied, size: size}
}

// checkLeader verifies that no other node was seen as the leader of this term.
func (mon *monitor) checkLeader(name string, term uint64) {
	if other, known := mon.leaders[term]; known && other != name {
		mon.report("two leaders", "%s and %s both lead in term %d", other, name, term)
	}
	mon.leaders[term] = name
}

// checkHashes verifies that a node has the same hashes as the first node seen at this ledger size.
func (mon *monitor) checkHashes(name string, size uint64, current headHashes) {
	before, known := mon.heads[size]
	switch {
	case !known:
		mon.heads[size] = current
	case before.root != current.root:
		mon.report("I10", "size %d has root %s on %s and %s on %s", size, before.root, before.nodeName, current.root, name)
	case before.digest != current.digest:
		mon.report("I3", "size %d has digest %s on %s and %s on %s", size, before.digest, before.nodeName, current.digest, name)
	}
}

// recordClockSetBack records that a node's clock was set back. Simulated nodes have no separate
// monotonic clock. The node therefore underestimates the age of its data until its next contact
// with the leader. Answers are verified with a matching tolerance.
func (mon *monitor) recordClockSetBack(back time.Duration) { mon.clockSetBack += back }
