//go:build guides

package testnet

import (
	"context"
	"net"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/risknet/risknet/node"
	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/risk"
)

// startCopy starts a second instance of a node with the same configuration. The copy ignores the
// configured ports and listens on others, so it can reach all nodes but no node can reach it.
func (n *network) startCopy(dir string) *atomic.Pointer[node.Node] {
	n.t.Helper()
	cfg, err := config.Load(filepath.Join(dir, "node.yaml"))
	n.must(err)
	environment := node.Environment{Listen: func(string) (net.Listener, error) { return net.Listen("tcp", "127.0.0.1:0") }}
	ctx, stop := context.WithCancel(n.ctx)
	serveErr := make(chan error, 1)
	var runningNode atomic.Pointer[node.Node]
	go func() { serveErr <- node.Serve(ctx, cfg, environment, n.Log.With("node", "copy"), runningNode.Store) }()
	n.t.Cleanup(func() {
		stop()
		if err := <-serveErr; err != nil {
			n.t.Errorf("the copy: %v", err)
		}
	})
	return &runningNode
}

// duplicateAlarm returns a node's alarm about a duplicate node, or "".
func (n *network) duplicateAlarm(name string) string {
	for _, alarm := range n.Node(name).Status().Alarms {
		if strings.Contains(alarm, "runs twice") {
			return alarm
		}
	}
	return ""
}

// A voter's machine is cloned, including its address, and both machines run. Then the leader dies
// while the copy is as up to date as the other nodes.
func TestCopyWithSameAddressIsReportedAndNeverLeads(t *testing.T) {
	t.Parallel()
	n := startWithOptions(t, Options{Nodes: 3, Voters: 3, Tune: func(cfg *config.Config) {
		shortElections(cfg)
		// Keep elections rare, or the copy falls behind.
		cfg.Raft.Heartbeat, cfg.Raft.Election, cfg.Raft.Lease = 3*time.Second, 3*time.Second, 1500*time.Millisecond
	}})
	n.report("member-1", "", risk.KindIP, "192.0.2.1")
	n.awaitEqualRoots()
	leader, original, thirdNode := n.leaderAndFollowers()
	n.must(n.Kill(original))
	dir := n.dir(original) + "-copy"
	n.copyPath(n.dir(original), dir)
	n.startAndAwaitReady(original)
	n.awaitVoters(3)
	n.startCopy(dir)
	for _, name := range []string{leader, thirdNode} {
		n.eventually(name+" reports both processes", func() bool { return n.duplicateAlarm(name) != "" })
		// The alarm must name both processes, and say which directories to delete.
		for _, want := range []string{original + " runs twice", "answers at the recorded address " + n.plannedAPI(original), "connects from 127.0.0.1", "delete its data and anchor"} {
			if alarm := n.duplicateAlarm(name); !strings.Contains(alarm, want) {
				t.Errorf("%s: got alarm %q, want it to contain %q", name, alarm, want)
			}
		}
	}
	n.must(n.Kill(leader))
	n.report("member-1", thirdNode, risk.KindIP, "192.0.2.2")
	n.startAndAwaitReady(leader)
	n.report("member-1", leader, risk.KindIP, "192.0.2.3")
	n.awaitEqualRoots()
}

// A copy usually has outdated data, so it discards the data and waits to rejoin. Both the copy and
// the other nodes must report why it cannot rejoin.
func TestOldCopyIsReported(t *testing.T) {
	n := start(t, 3, 3)
	_, original, thirdNode := n.leaderAndFollowers()
	n.must(n.Kill(original))
	dir := n.dir(original) + "-copy"
	n.copyPath(n.dir(original), dir)
	n.startAndAwaitReady(original)
	n.report("member-1", original, risk.KindIP, "192.0.2.1")
	n.awaitEqualRoots()
	copiedNode := n.startCopy(dir)
	n.eventually("another node reports the copy", func() bool { return n.duplicateAlarm(thirdNode) != "" })
	n.eventually("the copy reports itself", func() bool {
		current := copiedNode.Load()
		return current != nil && current.Ready() != nil && strings.Contains(current.Ready().Error(), original+" runs twice")
	})
	n.report("member-1", original, risk.KindIP, "192.0.2.2")
	n.awaitEqualRoots()
}

// A restart is also a new process at the same address, but must not be mistaken for a copy.
func TestRestartedNodeIsNotReportedAsCopy(t *testing.T) {
	n := startWithShortElections(t, 3, 3)
	for range 3 {
		for _, name := range n.runningNames() {
			n.must(n.Kill(name))
			n.startAndAwaitReady(name)
			n.awaitVoters(3)
			for _, observer := range n.runningNames() {
				if alarm := n.duplicateAlarm(observer); alarm != "" {
					t.Fatalf("%s was restarted, and %s has the alarm: %s", name, observer, alarm)
				}
			}
		}
	}
	n.report("member-1", "", risk.KindIP, "192.0.2.1")
}

func (n *network) plannedAPI(name string) string {
	n.t.Helper()
	planned, err := n.planned(name)
	n.must(err)
	return planned.API
}
