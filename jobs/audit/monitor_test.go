//go:build guides

package audit

import (
	"bytes"
	"context"
	"encoding/json"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/node"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store/ledger"
	"github.com/risknet/risknet/testnet"
)

// monitor returns a Monitor for the institution member-1. If nodes is nil, the monitor contacts the
// real nodes of the test network.
func (network *testNetwork) monitor(nodes Nodes) *Monitor {
	network.t.Helper()
	profile, err := client.LoadProfile(network.net.Plan.Profiles["member-1"])
	network.must(err)
	reporter, err := risk.ParseID(profile.Reporter)
	network.must(err)
	if nodes == nil {
		nodes = Network{TLS: network.tls}
	}
	m := &Monitor{Log: network.log(), Network: network.id, Dir: network.t.TempDir(), Nodes: nodes, Reporter: reporter,
		Outbox: func() (map[risk.Hash]*client.Sent, error) {
			file, err := os.Open(profile.Outbox)
			if err != nil {
				return nil, err
			}
			defer file.Close()
			return client.ReadOutbox(file)
		}}
	network.t.Cleanup(func() { network.must(m.Close()) })
	return m
}

func (network *testNetwork) poll(m *Monitor) []Alarm {
	network.t.Helper()
	alarms, err := m.Poll(network.ctx)
	network.must(err)
	return alarms
}

// wantEvidence expects an alarm with evidence of the given kind that accuses exactly the given
// nodes. It verifies the evidence as a third party would. The evidence must be invalid for any
// other network.
func (network *testNetwork) wantEvidence(alarms []Alarm, kind EvidenceKind, accused ...string) {
	network.t.Helper()
	for _, a := range alarms {
		if len(a.Evidence) == 0 {
			continue
		}
		finding, err := VerifyEvidence(a.Evidence, network.id, a.Leaf)
		if err != nil || finding.Kind != kind {
			continue
		}
		if !slices.Equal(finding.Accused, accused) {
			network.t.Errorf("accused nodes: got %v, want %v: %s", finding.Accused, accused, finding.Text)
		}
		if chinese := a.Chinese(); chinese != finding.Chinese() || !strings.Contains(chinese, "账本") || strings.Contains(chinese, "%!") {
			network.t.Errorf("the alarm is %q in Chinese, and the finding %q", chinese, finding.Chinese())
		}
		other := network.id
		other[3]++
		renamed := bytes.ReplaceAll(a.Evidence, []byte(network.id.String()), []byte(other.String()))
		for _, evidence := range [][]byte{a.Evidence, renamed} {
			if _, err := VerifyEvidence(evidence, other, a.Leaf); err == nil {
				network.t.Error("the evidence is also accepted for another network")
			}
		}
		network.wantTamperProof(a, finding)
		return
	}
	network.t.Errorf("no evidence of %s among %v", kind, alarms)
}

// wantTamperProof flips a bit in every third byte of the evidence, one byte at a time. Each altered
// copy must either be rejected or prove the same finding.
func (network *testNetwork) wantTamperProof(a Alarm, want *Finding) {
	network.t.Helper()
	for i := 0; i < len(a.Evidence); i += 3 {
		altered := bytes.Clone(a.Evidence)
		altered[i] ^= 1
		got, err := VerifyEvidence(altered, network.id, a.Leaf)
		sameText := got != nil && (got.Text == want.Text || want.Kind == Backdated) // the text may name other cosigners
		if err == nil && (!sameText || !slices.Equal(got.Accused, want.Accused)) {
			network.t.Fatalf("with byte %d changed, the evidence proves a different finding: %+v", i, got)
		}
	}
}

func TestMonitor(t *testing.T) {
	network := newTestNetwork(t, 3, 1_000)
	t.Run("an honest network", network.testHonestNetwork)
	t.Run("the leader breaks a promise", network.testBrokenPromise)
	t.Run("a node that shows two histories", network.testNodeWithTwoHistories)
	t.Run("two nodes with two histories", network.testNodesWithDifferentHistories)
	t.Run("a node rolls back and then forks", network.testRollbackThenFork)
	t.Run("no growth proof for a changed ledger", network.testGrowthProofFails)
	t.Run("a command signed with a stolen key", network.testStolenKey)
}

func (network *testNetwork) testHonestNetwork(t *testing.T) {
	m := network.monitor(nil)
	if alarms := network.poll(m); len(alarms) > 0 {
		t.Errorf("unexpected alarms at the first poll: %v", alarms)
	}
	network.reportIPs("member-1", 600, 1<<20)
	network.awaitCheckpoint()
	if alarms := network.poll(m); len(alarms) > 0 {
		t.Errorf("unexpected alarms after a report: %v", alarms)
	}
	sent, err := m.Outbox()
	network.must(err)
	promised := 0
	for _, command := range sent {
		promised += len(command.Promises)
	}
	if len(sent) < 3 || promised < len(sent) {
		t.Errorf("the outbox has %d commands and %d promises, want at least 3 commands and a promise for each", len(sent), promised)
	}
}

// testBrokenPromise tests a leader that signs a promise to add a command to the ledger, and never
// adds it.
func (network *testNetwork) testBrokenPromise(t *testing.T) {
	name := network.leader()
	leader := slices.IndexFunc(network.net.Plan.Nodes, func(n testnet.PlannedNode) bool { return n.Name == name })
	key, err := nodeKey(network.net.Plan.Nodes[leader].Dir)
	network.must(err)
	log := network.log()
	signer, err := ledger.NewSigner(log.origin, key)
	network.must(err)
	now := time.Now()
	id := ledger.Hash{7}
	promise := ledger.Promise{Origin: log.origin, Command: id, At: now.Add(-time.Minute).UnixMilli(),
		By: now.Add(-30 * time.Second).UnixMilli(), NotAfter: now.Add(time.Hour).UnixMilli()}
	note, err := ledger.SignPromise(promise, signer)
	network.must(err)
	m := network.monitor(nil)
	m.Outbox = outboxWith(m.Outbox, id, string(note))
	alarms := network.poll(m)
	network.wantEvidence(alarms, BrokenPromise, network.net.Plan.Nodes[leader].Name)
	if again := network.poll(m); len(again) > 0 {
		t.Errorf("the second poll repeats the alarm: %v", again)
	}

	// The nodes' statements that the command is absent refer to one particular promise. They must
	// not count against another promise for the same command, which the leader may have kept.
	alarmIndex := slices.IndexFunc(alarms, func(a Alarm) bool { return len(a.Evidence) > 0 })
	var other Evidence
	network.must(json.Unmarshal(alarms[alarmIndex].Evidence, &other))
	otherPromise := promise
	otherPromise.NotAfter++
	swapped, err := ledger.SignPromise(otherPromise, signer)
	network.must(err)
	other.Promise = string(swapped)
	data, err := other.Encode()
	network.must(err)
	if finding, err := VerifyEvidence(data, network.id, nil); err == nil {
		t.Errorf("statements about one promise were accepted as evidence for another: %s", finding.Text)
	}

	// If the accused leader responds with garbage, the statements of two other institutions are
	// still enough.
	garbageMonitor := network.monitor(garbageResponder{Network{TLS: network.tls}, network.net.Plan.Nodes[leader].Name})
	garbageMonitor.Outbox = outboxWith(garbageMonitor.Outbox, id, string(note))
	network.wantEvidence(network.poll(garbageMonitor), BrokenPromise, network.net.Plan.Nodes[leader].Name)

	// A promise is not broken before its deadline.
	early := network.monitor(nil)
	promise.By = time.Now().Add(time.Minute).UnixMilli()
	note, err = ledger.SignPromise(promise, signer)
	network.must(err)
	early.Outbox = outboxWith(early.Outbox, id, string(note))
	if alarms := network.poll(early); len(alarms) > 0 {
		t.Errorf("unexpected alarms before the deadline: %v", alarms)
	}
}

// outboxWith wraps the reader of an outbox (the record of sent commands). It adds one command with
// the given promise.
func outboxWith(read func() (map[risk.Hash]*client.Sent, error), id ledger.Hash, promise string) func() (map[risk.Hash]*client.Sent, error) {
	return func() (map[risk.Hash]*client.Sent, error) {
		sent, err := read()
		if err == nil {
			sent[risk.Hash(id)] = &client.Sent{Promises: []string{promise}}
		}
		return sent, err
	}
}

// garbageResponder makes one node respond with garbage when it is asked about a promise.
type garbageResponder struct {
	Network
	node string
}

func (o garbageResponder) Absent(ctx context.Context, n *risk.NodeRecord, promise string) (string, error) {
	if n.Name == o.node {
		return strings.Repeat("nonsense ", 2000), nil
	}
	return o.Network.Absent(ctx, n, promise)
}

// nodesWithReplacedLedger replaces the ledger of one node with the given log.
type nodesWithReplacedLedger struct {
	Network
	node string
	log  *Log
}

func (o nodesWithReplacedLedger) Ledger(n *risk.NodeRecord, key ledger.Verifier) *Log {
	if n.Name == o.node {
		return o.log
	}
	return o.Network.Ledger(n, key)
}

// forkedLeaves returns the entries (leaves) of the ledger, with the leaf at index altered.
func (network *testNetwork) forkedLeaves(index int) [][]byte {
	network.t.Helper()
	leaves := network.leaves()
	leaf, err := risk.DecodeLeaf(leaves[index])
	network.must(err)
	leaf.State[0]++
	leaves[index] = leaf.Encode()
	return leaves
}

func (network *testNetwork) testNodeWithTwoHistories(t *testing.T) {
	for name, missingLeaves := range map[string]int{"same size": 0, "different sizes": 2} {
		t.Run(name, func(t *testing.T) {
			m := network.monitor(nil)
			if alarms := network.poll(m); len(alarms) > 0 {
				t.Fatalf("unexpected alarms before the fork: %v", alarms)
			}
			leaves := network.forkedLeaves(5)
			m.Log = network.forgedLog(0, leaves[:len(leaves)-missingLeaves])
			m.replica.log = m.Log
			alarms, _ := m.Poll(network.ctx)
			network.wantEvidence(alarms, map[int]EvidenceKind{0: TwoRoots, 2: TwoHistories}[missingLeaves], "n1")
		})
	}
}

// testRollbackThenFork simulates a network that was restored from an old backup and then continued
// with different entries. The shorter ledger must not accuse the node, but the different one must.
func (network *testNetwork) testRollbackThenFork(t *testing.T) {
	m := network.monitor(nil)
	if alarms := network.poll(m); len(alarms) > 0 {
		t.Fatalf("unexpected alarms before the fork: %v", alarms)
	}
	leaves := network.leaves()
	m.Log = network.forgedLog(0, leaves[:len(leaves)-2])
	m.replica.log = m.Log
	if alarms := network.poll(m); slices.ContainsFunc(alarms, func(a Alarm) bool { return slices.Contains(a.Accused, "n1") }) {
		t.Fatalf("a node that is behind is accused: %v", alarms)
	}
	m.Log = network.forgedLog(0, network.forkedLeaves(len(leaves)-1))
	m.replica.log = m.Log
	alarms, _ := m.Poll(network.ctx)
	network.wantEvidence(alarms, TwoRoots, "n1")
}

func (network *testNetwork) testGrowthProofFails(t *testing.T) {
	signed, err := network.log().Checkpoint(network.ctx)
	network.must(err)
	shorter := network.leaves()[:signed.Size-1]
	if _, err := Prove(network.ctx, network.forgedLog(0, shorter), nil, signed.Note); err == nil || !strings.Contains(err.Error(), "previously signed a checkpoint with") {
		t.Errorf("wrong error for a shorter ledger: %v", err)
	}
	data, err := Prove(network.ctx, network.forgedLog(0, network.forkedLeaves(5)), nil, signed.Note)
	if err == nil {
		_, err = VerifyProof(data, network.verifierOf(0))
	}
	if err == nil || !strings.Contains(err.Error(), "history or this proof was changed") {
		t.Errorf("wrong error for a forked ledger: %v", err)
	}
}

func (network *testNetwork) testNodesWithDifferentHistories(t *testing.T) {
	for name, missingLeaves := range map[string]int{"same size": 0, "different sizes": 2} {
		t.Run(name, func(t *testing.T) {
			leaves := network.forkedLeaves(5)
			m := network.monitor(nodesWithReplacedLedger{Network{TLS: network.tls}, "n2", network.forgedLog(1, leaves[:len(leaves)-missingLeaves])})
			network.wantEvidence(network.poll(m), map[int]EvidenceKind{0: TwoRoots, 2: TwoHistories}[missingLeaves], "n1", "n2")
		})
	}
}

// testStolenKey simulates a thief who signs with the institution's key. The monitor must raise an
// alarm, because the command is missing from the outbox, the institution's record of sent commands.
func (network *testNetwork) testStolenKey(t *testing.T) {
	m := network.monitor(nil)
	readOutbox := m.Outbox
	before, err := readOutbox()
	network.must(err)
	m.Outbox = func() (map[risk.Hash]*client.Sent, error) { return before, nil }
	network.reportIPs("member-1", 1, 3<<20) // a command that the frozen outbox lacks
	network.awaitCheckpoint()
	alarms := network.poll(m)
	if len(alarms) != 1 || !strings.Contains(alarms[0].Text, "in our name") || !strings.Contains(alarms[0].Text, "signed with key ") {
		t.Errorf("got alarms %v, want one about a command in our name, with its key", alarms)
	}
}

// The clocks of n4 and n5 are ten minutes ahead. So the leader's timestamps on new entries are much
// earlier than the times at which these two cosigned the previous checkpoint. This looks like
// backdating. The test needs five nodes, because a node whose clock disagrees with the majority
// would not remain the leader.
func TestMonitorSeesBackdating(t *testing.T) {
	var ahead atomic.Int64 // set later; see TestOneClockAheadAccusesNobody
	network := newTestNetworkWithEnv(t, 5, 100, func(name string) node.Environment {
		if name < "n4" {
			return node.Environment{}
		}
		return node.Environment{Now: func() time.Time { return time.Now().Add(time.Duration(ahead.Load())) }}
	})
	ahead.Store(int64(10 * time.Minute))
	network.reportIPs("member-1", 1, 4<<20) // causes cosignatures with the fast clocks
	network.awaitCheckpoint()
	m := network.monitor(nil)
	m.Outbox = nil
	network.await("cosignatures of the other nodes", func() bool {
		network.poll(m)
		return m.cosignatures.note != nil
	})
	network.reportIPs("member-1", 1, 5<<20)
	network.awaitCheckpoint()
	network.wantEvidence(network.poll(m), Backdated, network.leader())
}

// A fast clock at a single other node must not make the leader look guilty of backdating.
func TestOneClockAheadAccusesNobody(t *testing.T) {
	var ahead atomic.Int64 // zero at first, or n3 would never become ready
	network := newTestNetworkWithEnv(t, 3, 100, func(name string) node.Environment {
		if name != "n3" {
			return node.Environment{}
		}
		return node.Environment{Now: func() time.Time { return time.Now().Add(time.Duration(ahead.Load())) }}
	})
	ahead.Store(int64(10 * time.Minute))
	network.reportIPs("member-1", 1, 4<<20) // causes a cosignature with the fast clock
	network.awaitCheckpoint()
	m := network.monitor(nil)
	m.Outbox = nil
	network.await("cosignatures of two nodes", func() bool {
		network.poll(m)
		return m.cosignatures.note != nil
	})
	network.reportIPs("member-1", 1, 5<<20)
	network.awaitCheckpoint()
	if alarms := network.poll(m); len(alarms) > 0 {
		t.Errorf("unexpected alarms: %v", alarms)
	}
}
