//go:build guides

package testnet

import (
	"encoding/binary"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/testkit/await"
	"github.com/risknet/risknet/internal/testkit/quicktests"
	"github.com/risknet/risknet/risk"
)

// deleteData deletes the data directory and the anchor of a stopped node. The anchor is a separate
// directory that records how far the node's data had advanced. The configuration and the keys
// remain.
func (n *network) deleteData(name string) {
	n.t.Helper()
	for _, dir := range []string{"data", "anchor"} {
		n.must(os.RemoveAll(filepath.Join(n.dir(name), dir)))
	}
}

// awaitNotReadyReason waits until the error from the node's Ready method contains all the given
// phrases. The test fails if the node becomes ready.
func (n *network) awaitNotReadyReason(name string, phrases ...string) {
	n.t.Helper()
	n.waitUntil(name+" says "+strings.Join(phrases, " ... "), func() bool {
		err := n.Node(name).Ready()
		if err == nil {
			n.t.Fatalf("%s is ready, with %d leaves", name, n.Node(name).Head().Size)
		}
		for _, phrase := range phrases {
			if !strings.Contains(err.Error(), phrase) {
				return false
			}
		}
		return true
	})
}

func (n *network) wantNoDataError(name, profile string) {
	n.t.Helper()
	question := &apiv1.CheckRequest{Subjects: []*apiv1.Subject{{Kind: "ip", Value: "198.18.0.7"}}}
	if answer, err := apiv1.NewChecksClient(n.conn(profile, name)).Check(n.ctx, question); err == nil || !strings.Contains(err.Error(), "no data yet") {
		n.t.Errorf("%s has no data, but answers %v, %v", name, answer, err)
	}
}

// foundedMarker is the marker file that a node writes next to its founding file once it has founded
// the network.
const foundedMarker = "founding.bin.done"

// The founder is the node that creates the network from its founding file. After losing its data
// and even its anchor, it must not found the network a second time. This holds with and without the
// marker file.
func TestFounderFoundsNetworkOnlyOnce(t *testing.T) {
	for name, hasMarker := range map[string]bool{"with marker file": true, "without marker file": false} {
		t.Run(name, func(t *testing.T) {
			n := startWithShortElections(t, 3, 3)
			last := n.report("member-1", "n2", risk.KindIP, testIPs(0, 50)...)
			n.awaitEqualRoots()
			n.must(n.Kill("n1"))
			n.deleteData("n1")
			if !hasMarker {
				n.must(os.Remove(filepath.Join(n.dir("n1"), foundedMarker)))
			}
			n.startAndAwaitReady("n1")
			if answer := n.check("n1", "ip", "198.18.0.7", last.Size); !answer.Listed {
				t.Errorf("n1 answers %v", answer)
			}
			n.awaitEqualRoots()
			n.awaitVoters(3)
		})
	}
}

// All nodes lose power. The founder has lost its data, and starts before the other nodes.
func TestFounderWithoutDataWaitsForOtherNodes(t *testing.T) {
	for name, c := range map[string]struct {
		hasMarker  bool
		wantReason string
	}{
		"with marker file":    {true, "founded before"},
		"without marker file": {false, "waiting for n2, n3"},
	} {
		t.Run(name, func(t *testing.T) {
			n := startWithShortElections(t, 3, 3)
			last := n.report("member-1", "n2", risk.KindIP, testIPs(0, 50)...)
			n.awaitEqualRoots()
			for _, name := range []string{"n1", "n2", "n3"} {
				n.must(n.Kill(name))
			}
			n.deleteData("n1")
			if !c.hasMarker {
				n.must(os.Remove(filepath.Join(n.dir("n1"), foundedMarker)))
			}
			n.must(n.Start("n1"))
			n.awaitNotReadyReason("n1", c.wantReason)
			n.wantNoDataError("n1", hubName)
			for _, name := range []string{"n2", "n3"} {
				n.must(n.Start(name))
			}
			n.must(n.AwaitReady(n.ctx, "n1"))
			if answer := n.check("n1", "ip", "198.18.0.7", last.Size); !answer.Listed {
				t.Errorf("n1 answers %v", answer)
			}
			n.awaitEqualRoots()
			n.awaitVoters(3)
		})
	}
}

// A single node cannot ask other nodes whether the network already exists. So only the marker file
// stops it from founding the network again.
func TestSingleNodeFoundsNetworkOnlyOnce(t *testing.T) {
	n := start(t, 1, 1)
	n.must(n.Kill("n1"))
	n.deleteData("n1")
	for range 2 { // at the second start its directories are not empty
		n.must(n.Start("n1"))
		n.awaitNotReadyReason("n1", "founded before", "restore a backup", foundedMarker)
		n.wantNoDataError("n1", hubName)
		n.must(n.Kill("n1"))
	}
	n.deleteData("n1")
	n.must(os.Remove(filepath.Join(n.dir("n1"), foundedMarker))) // as the node's error advises
	n.startAndAwaitReady("n1")
}

// The founder starts first. It waits until all nodes named in the founding file are running.
func TestFoundingWaitsForAllFoundingNodes(t *testing.T) {
	t.Parallel()
	ctx := await.Context(t)
	plan, err := NewPlan(Options{Nodes: 3, Voters: 1, Tune: shortElections, Dir: quicktests.Dir(t), Now: time.Now()})
	if err != nil {
		t.Fatal(err)
	}
	l := &Local{Plan: plan, Log: slog.New(slog.NewTextHandler(io.Discard, nil)), running: map[string]*runningNode{}}
	n := &network{Local: l, t: t, ctx: ctx}
	defer func() { n.must(l.Stop()) }()
	n.must(n.Start("n1"))
	n.awaitNotReadyReason("n1", "waiting for n2, n3")
	n.must(n.Start("n3"))
	n.awaitNotReadyReason("n1", "waiting for n2:")
	n.must(n.Kill("n1")) // after a restart it must still wait
	n.must(n.Start("n1"))
	n.awaitNotReadyReason("n1", "waiting for n2:")
	n.must(n.Start("n2"))
	for _, name := range []string{"n1", "n2", "n3"} {
		n.must(n.AwaitReady(ctx, name))
	}
	n.awaitEqualRoots()
}

// The founder crashes after the command that creates the network, and before the one that sets its policy.
func TestInterruptedFoundingRecordsThePolicy(t *testing.T) {
	t.Parallel()
	plan, err := NewPlan(Options{Nodes: 1, Tune: shortElections, Dir: quicktests.Dir(t), Now: time.Now()})
	if err != nil {
		t.Fatal(err)
	}
	l := &Local{Plan: plan, Log: slog.New(slog.DiscardHandler), running: map[string]*runningNode{}}
	n := &network{Local: l, t: t, ctx: await.Context(t)}
	defer func() { n.must(l.Stop()) }()
	path := filepath.Join(n.dir("n1"), "founding.bin")
	commands, err := os.ReadFile(path)
	n.must(err)
	n.must(os.WriteFile(path, commands[:4+binary.BigEndian.Uint32(commands)], 0o600))
	n.must(n.Start("n1"))
	n.waitUntil("the network exists", func() bool { return n.Node("n1").Head().Size == 1 })
	n.must(n.Kill("n1"))
	n.must(os.RemoveAll(filepath.Join(n.dir("n1"), foundedMarker)))
	n.must(os.WriteFile(path, commands, 0o600))

	n.startAndAwaitReady("n1")
	hub, err := l.Client(hubName, "")
	n.must(err)
	defer hub.Close()
	policy, err := hub.Policy(n.ctx)
	n.must(err)
	if policy.Version != 1 || policy.Trust != 200 {
		t.Errorf("got policy %d with trust %d, want policy 1 with trust 200", policy.Version, policy.Trust)
	}
}
