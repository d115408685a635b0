package sim

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing/synctest"
	"time"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/testnet"
)

// World is a simulated network of complete nodes that run on fake time. It must be used inside one
// testing/synctest bubble, and only one goroutine may control it.
type World struct {
	Plan   *testnet.Plan
	Switch *Switch // carries the traffic between simulated hosts

	log        *slog.Logger
	random     *rand.Rand
	createdAt  time.Time
	dir        string
	machines   []*machine
	lastTarget *machine // the machine that the latest fault hit
	monitor    *monitor
	history    *history
	eventLog   eventLog

	scenarioWriter *writer // sends the scenario's publish and lift commands
	subjectsByName map[string]*subject

	progress         *atomic.Int64
	scenarioStart    time.Duration // when the network first became healthy
	faults           map[string]int
	testedSubjects   int // subjects whose history was tested for linearizability
	timedOutSubjects int // subjects for which that test timed out
}

// settings are the parameters of newWorld.
type settings struct {
	seed   uint64
	dir    string
	nodes  int
	voters int
	// institutions lists the operator of each node. If it is nil, each node has its own
	// institution.
	institutions []string
	log          *slog.Logger
	tune         func(*config.Config)
}

// newWorld configures a network and starts its nodes. The caller must call stop, even after an
// error.
func newWorld(s settings) (*World, error) {
	w := &World{Switch: NewSwitch(s.seed), log: s.log, random: rand.New(rand.NewPCG(s.seed, 2)),
		createdAt: time.Now(), dir: s.dir}
	w.monitor, w.history, w.subjectsByName = newMonitor(w), newHistory(w.createdAt), map[string]*subject{}
	w.faults, w.progress = map[string]int{}, new(atomic.Int64)
	plan, err := testnet.NewPlan(testnet.Options{Dir: filepath.Join(s.dir, "net"), Nodes: s.nodes, Voters: s.voters, Institutions: s.institutions,
		Now: w.createdAt, Tune: func(c *config.Config) {
			c.FaultControl = "" // a real socket would block the fake clock
			c.Listen.Redis = "" // no simulated client uses the Redis port
			// Keep the tables of payment counters small. All nodes share one process, and a
			// node clears its tables each time it starts.
			c.Dynamics.Subjects, c.Dynamics.Habits = 2048, 32_768
			c.Raft.CommitTimeout = 100 * time.Millisecond
			c.Raft.SnapshotThreshold, c.Raft.TrailingLogs = 64, 64
			c.Raft.SnapshotInterval = 20 * time.Second
			if s.tune != nil {
				s.tune(c)
			}
		}})
	if err != nil {
		return w, err
	}
	w.Plan = plan
	for i := range plan.Nodes {
		n := plan.Nodes[i]
		m := &machine{PlannedNode: n, net: w.Switch, log: s.log.With("node", n.Name),
			state: filepath.Join(n.Dir, "data", "state"), copies: filepath.Join(s.dir, "copies", n.Name)}
		if err := os.MkdirAll(m.copies, 0o700); err != nil {
			return w, err
		}
		w.machines = append(w.machines, m)
		if err := m.start(); err != nil {
			return w, err
		}
	}
	return w, nil
}

// now returns the fake time since the World was created.
func (w *World) now() time.Duration { return time.Since(w.createdAt) }

// stop stops all nodes at once and waits for them.
func (w *World) stop() error {
	w.Switch.Heal()
	var errs []error
	for _, m := range w.machines {
		m.clock.freeze(false) // let the clock run again
		w.Switch.Reset(m.Name)
		w.Switch.SetUnresponsive(m.Name, false)
		if m.currentProcess != nil {
			m.currentProcess.stop()
		}
	}
	for _, m := range w.machines {
		if err := m.end(); err != nil {
			errs = append(errs, fmt.Errorf("%s stopped with an error: %w", m.Name, err))
		}
	}
	return errors.Join(errs...)
}

// find returns the machine with the given name. It also accepts these words:
//
//	leader    the current leader
//	follower  the first running voter that is not the leader
//	down      the first machine that is down
//	it        the machine that the latest fault hit
func (w *World) find(name string) (*machine, error) {
	matches := func(m *machine) bool { return m.Name == name }
	switch name {
	case "it":
		if w.lastTarget == nil {
			return nil, errors.New("it: no earlier fault has targeted a node")
		}
		return w.lastTarget, nil
	case "leader":
		matches = func(m *machine) bool { return m.running() != nil && m.running().Leads() }
	case "follower":
		matches = func(m *machine) bool { return m.running() != nil && m.Voter && !m.running().Leads() }
	case "down":
		matches = func(m *machine) bool { return m.currentProcess == nil }
	}
	i := slices.IndexFunc(w.machines, matches)
	if i < 0 {
		return nil, fmt.Errorf("%s: no matching node", name)
	}
	return w.machines[i], nil
}

// waitIdle waits until all other goroutines of the simulation are blocked. Fake time does not
// advance meanwhile.
func (w *World) waitIdle() { synctest.Wait() }

// advanceTo advances fake time until w.now() reaches until. It verifies the invariants on all nodes
// once per simulated second.
func (w *World) advanceTo(until time.Duration) {
	for w.now() < until {
		time.Sleep(min(time.Second, until-w.now()))
		w.waitIdle()
		w.monitor.checkNodes()
		w.progress.Store(int64(w.now()))
	}
}

// checkHealthy returns an error unless all nodes are running and ready, exactly one is the leader,
// and their ledgers (the replicated logs) differ in size by at most 20 commands.
func (w *World) checkHealthy() error {
	var problems []string
	leaders := 0
	var sizes []uint64
	for _, m := range w.machines {
		n := m.running()
		if n == nil {
			problems = append(problems, m.Name+" is down")
			continue
		}
		if err := n.Ready(); err != nil {
			problems = append(problems, m.Name+" is "+err.Error())
		}
		if n.Leads() {
			leaders++
		}
		sizes = append(sizes, n.Head().Size)
	}
	if leaders != 1 {
		problems = append(problems, fmt.Sprintf("found %d leaders, want 1", leaders))
	}
	if len(sizes) > 0 && slices.Min(sizes)+20 < slices.Max(sizes) {
		problems = append(problems, fmt.Sprintf("ledger sizes differ too much: %v", sizes))
	}
	if problems != nil {
		return errors.New(strings.Join(problems, "; "))
	}
	return nil
}

// checkVoters returns an error if a planned voter is not a voter yet. A new network begins with one
// voter, and cannot survive the loss of a voter until it has three.
func (w *World) checkVoters() error {
	for _, m := range w.machines {
		if n := m.running(); n != nil && m.Voter && n.Status().Role == "follower" { // here, a follower is a non-voter
			return fmt.Errorf("%s is not a voter yet", m.Name)
		}
	}
	return nil
}

// dial returns a client that runs on the simulated host and has the institution's identity. If
// target is not nil, the client sends its requests there.
//
// The client can always resend a command to another node. It can resend a check only if target is
// nil or the institution's default node.
func (w *World) dial(host, institution string, target *machine) (*client.Client, error) {
	profile, err := client.LoadProfile(w.Plan.Profiles[institution])
	if err != nil {
		return nil, err
	}
	endpoint := ""
	if target != nil {
		endpoint = target.API
	}
	return client.DialVia(func(ctx context.Context, address string) (net.Conn, error) {
		return w.Switch.Dial(ctx, host, address)
	}, profile, endpoint)
}
