//go:build guides

package testnet_test

import (
	"context"
	"log/slog"
	"net"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/node"
	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/testnet"
	"github.com/risknet/risknet/testnet/sim"
)

// The test runs on fake time, because the node shows its alarm for only a few seconds. The script
// long/lostdata of cmd/risknet has the same story with real processes.
func TestStatusExplainsWhyALeaderWithoutDataEnded(t *testing.T) {
	const alarm = "the data directory of this node is gone"
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		n := startFakeTimeNetwork(t, testnet.Options{Dir: dir, Nodes: 3, Voters: 3})
		lost := n.nodes[n.awaitRow("a leader", isLeader).Name]
		n.askAnotherNodeThan(lost)
		lost.removeData(t)
		removedAt := time.Now()

		n.awaitRow("the node's alarm", func(row *apiv1.StatusRow) bool {
			return row.Name == lost.config.Name && hasAlarm(row, alarm)
		})
		n.awaitRow("another leader", func(row *apiv1.StatusRow) bool {
			return row.Name != lost.config.Name && isLeader(row)
		})
		select {
		case err := <-lost.ended:
			if err == nil || !strings.Contains(err.Error(), alarm) {
				t.Errorf("the node ended with %v, want %q", err, alarm)
			}
		case <-time.After(time.Until(removedAt.Add(10 * time.Second))):
			t.Fatal("the node still runs 10 s after its data was removed")
		}
		n.awaitRow("the node's last alarm at the leader", func(row *apiv1.StatusRow) bool {
			return hasAlarm(row, lost.config.Name+" does not answer, and said last: "+alarm)
		})
	})
}

func isLeader(row *apiv1.StatusRow) bool { return row.Role == "leader" }

func hasAlarm(row *apiv1.StatusRow, text string) bool {
	return slices.ContainsFunc(row.Alarms, func(alarm string) bool { return strings.Contains(alarm, text) })
}

// fakeTimeNetwork is a network in a synctest bubble, and a client of the hub.
type fakeTimeNetwork struct {
	t     *testing.T
	plan  *testnet.Plan
	wires *sim.Switch
	nodes map[string]*fakeTimeNode
	hub   *client.Client
}

func startFakeTimeNetwork(t *testing.T, o testnet.Options) *fakeTimeNetwork {
	tune := o.Tune
	o.Now = time.Now()
	o.Tune = func(c *config.Config) {
		c.FaultControl, c.Listen.Redis = "", "" // a real socket would block the fake clock
		c.Dynamics.Subjects, c.Dynamics.Habits = 64, 1024
		if tune != nil {
			tune(c)
		}
	}
	plan, err := testnet.NewPlan(o)
	if err != nil {
		t.Fatal(err)
	}
	n := &fakeTimeNetwork{t: t, plan: plan, wires: sim.NewSwitch(1), nodes: map[string]*fakeTimeNode{}}
	for _, planned := range plan.Nodes {
		n.nodes[planned.Name] = n.startNode(planned)
	}
	n.askAnotherNodeThan(nil)
	for _, planned := range plan.Nodes {
		n.awaitRow("the vote of "+planned.Name, func(row *apiv1.StatusRow) bool {
			return row.Name == planned.Name && (isLeader(row) || row.Role == "voter" || !planned.Voter && row.Role == "follower")
		})
	}
	return n
}

func (n *fakeTimeNetwork) startNode(planned testnet.PlannedNode) *fakeTimeNode {
	config, err := config.Load(planned.Config)
	if err != nil {
		n.t.Fatal(err)
	}
	started := &fakeTimeNode{config: config, ended: make(chan error, 1)}
	environment := node.Environment{
		Dial: n.dialerOf(planned.Name),
		Listen: func(address string) (net.Listener, error) {
			listener, err := n.wires.Listen(planned.Name, address)
			if err != nil || address != config.Listen.Raft {
				return listener, err
			}
			return raftListener{listener, started}, nil
		},
	}
	var running sync.WaitGroup
	ctx, stop := context.WithCancel(n.t.Context())
	started.stop = func() {
		stop()
		running.Wait()
	}
	running.Go(func() {
		started.ended <- node.Serve(ctx, config, environment, slog.New(slog.DiscardHandler), started.Store)
	})
	n.t.Cleanup(running.Wait)
	return started
}

func (n *fakeTimeNetwork) dialerOf(host string) func(context.Context, string) (net.Conn, error) {
	return func(ctx context.Context, address string) (net.Conn, error) {
		return n.wires.Dial(ctx, host, address)
	}
}

// askAnotherNodeThan connects the client to any node but the avoided one, which may be nil.
func (n *fakeTimeNetwork) askAnotherNodeThan(avoided *fakeTimeNode) {
	profile, err := client.LoadProfile(n.plan.Profiles["hub"])
	if err != nil {
		n.t.Fatal(err)
	}
	at := slices.IndexFunc(n.plan.Nodes, func(p testnet.PlannedNode) bool { return n.nodes[p.Name] != avoided })
	n.hub, err = client.DialVia(n.dialerOf("operator"), profile, n.plan.Nodes[at].API)
	if err != nil {
		n.t.Fatal(err)
	}
	n.t.Cleanup(n.hub.Close)
}

// awaitRow waits until the status of the network has a wanted row, and returns that row.
func (n *fakeTimeNetwork) awaitRow(description string, isWanted func(*apiv1.StatusRow) bool) *apiv1.StatusRow {
	n.t.Helper()
	deadline := time.Now().Add(30 * time.Second)
	for {
		rows, err := n.hub.Status(n.t.Context())
		if at := slices.IndexFunc(rows, isWanted); at >= 0 {
			return rows[at]
		}
		if time.Now().After(deadline) {
			n.t.Fatalf("waited in vain for %s: %v, %v", description, rows, err)
		}
		time.Sleep(250 * time.Millisecond)
	}
}

type fakeTimeNode struct {
	config config.Config
	ended  chan error
	stop   func()
	atomic.Pointer[node.Node]
}

func (n *fakeTimeNode) removedDataDir() string { return n.config.Data + ".removed" }

func (n *fakeTimeNode) removeData(t *testing.T) {
	if err := os.Rename(n.config.Data, n.removedDataDir()); err != nil {
		t.Fatal(err)
	}
}

// raftListener puts removed data back when its node ends. Without data, a node leaves its store open
// and relies on the exit of the process, but a bubble must end without goroutines. The other listeners
// close too early for this, while the node could still see its data and end its alarm.
type raftListener struct {
	net.Listener
	owner *fakeTimeNode
}

func (l raftListener) Close() error {
	_ = os.Rename(l.owner.removedDataDir(), l.owner.config.Data) // fails if nothing was removed
	return l.Listener.Close()
}
