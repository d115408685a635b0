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
	"github.com/risknet/risknet/ledger"
	"github.com/risknet/risknet/node"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/testnet"
)

// monitor watches for member-1, through its own node.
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

// isShown holds an alarm's evidence to what a third party sees of it.
func (network *testNetwork) isShown(alarms []Alarm, kind EvidenceKind, accused ...string) {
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
			network.t.Errorf("accused are %v, not %v: %s", finding.Accused, accused, finding.Text)
		}
		other := network.id
		other[3]++
		renamed := bytes.ReplaceAll(a.Evidence, []byte(network.id.String()), []byte(other.String()))
		for _, evidence := range [][]byte{a.Evidence, renamed} {
			if _, err := VerifyEvidence(evidence, other, a.Leaf); err == nil {
				network.t.Error("it holds in another network too")
			}
		}
		network.cannotBeBent(a, finding)
		return
	}
	network.t.Errorf("no evidence of %s among %v", kind, alarms)
}

// cannotBeBent: a changed byte leaves the evidence as it is, or worthless.
func (network *testNetwork) cannotBeBent(a Alarm, want *Finding) {
	network.t.Helper()
	for i := 0; i < len(a.Evidence); i += 3 {
		bent := bytes.Clone(a.Evidence)
		bent[i] ^= 1
		got, err := VerifyEvidence(bent, network.id, a.Leaf)
		sameWords := got != nil && (got.Text == want.Text || want.Kind == Backdated) // another cosigner may be left
		if err == nil && (!sameWords || !slices.Equal(got.Accused, want.Accused)) {
			network.t.Fatalf("with byte %d changed it shows something else: %+v", i, got)
		}
	}
}

func TestMonitor(t *testing.T) {
	network := newTestNetwork(t, 3, 1_000)
	t.Run("an honest network", network.honest)
	t.Run("a promise that is dropped", network.droppedPromise)
	t.Run("a node that shows two histories", network.twoHistories)
	t.Run("two nodes with two histories", network.twoNodes)
	t.Run("a node that goes back and then another way", network.backAndAnotherWay)
	t.Run("no growth since a checkpoint", network.noGrowth)
	t.Run("somebody in our name", network.inOurName)
}

func (network *testNetwork) honest(t *testing.T) {
	m := network.monitor(nil)
	if alarms := network.poll(m); len(alarms) > 0 {
		t.Errorf("the first look: %v", alarms)
	}
	network.list("member-1", 600, 1<<20)
	network.settle()
	if alarms := network.poll(m); len(alarms) > 0 {
		t.Errorf("after a report: %v", alarms)
	}
	sent, err := m.Outbox()
	network.must(err)
	promised := 0
	for _, one := range sent {
		promised += len(one.Promises)
	}
	if len(sent) < 3 || promised < len(sent) {
		t.Errorf("of %d commands %d were promised", len(sent), promised)
	}
}

// droppedPromise: the leader gave its word and did nothing.
func (network *testNetwork) droppedPromise(t *testing.T) {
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
	network.isShown(alarms, BrokenPromise, network.net.Plan.Nodes[leader].Name)
	if again := network.poll(m); len(again) > 0 {
		t.Errorf("it is said again: %v", again)
	}

	// What was denied was this promise. With another that the leader made of the same
	// command, and may have kept, it shows nothing.
	at := slices.IndexFunc(alarms, func(a Alarm) bool { return len(a.Evidence) > 0 })
	var other Evidence
	network.must(json.Unmarshal(alarms[at].Evidence, &other))
	kept := promise
	kept.NotAfter++
	swapped, err := ledger.SignPromise(kept, signer)
	network.must(err)
	other.Promise = string(swapped)
	data, err := other.Encode()
	network.must(err)
	if finding, err := VerifyEvidence(data, network.id, nil); err == nil {
		t.Errorf("denials of one promise accuse of another: %s", finding.Text)
	}

	// An accused that talks nonsense spoils nothing: two other institutions say it too.
	muddled := network.monitor(muddle{Network{TLS: network.tls}, network.net.Plan.Nodes[leader].Name})
	muddled.Outbox = outboxWith(muddled.Outbox, id, string(note))
	network.isShown(network.poll(muddled), BrokenPromise, network.net.Plan.Nodes[leader].Name)

	// Not one moment too soon: before its time a promise is not broken.
	early := network.monitor(nil)
	promise.By = time.Now().Add(time.Minute).UnixMilli()
	note, err = ledger.SignPromise(promise, signer)
	network.must(err)
	early.Outbox = outboxWith(early.Outbox, id, string(note))
	if alarms := network.poll(early); len(alarms) > 0 {
		t.Errorf("before its time: %v", alarms)
	}
}

func outboxWith(read func() (map[risk.Hash]*client.Sent, error), id ledger.Hash, promise string) func() (map[risk.Hash]*client.Sent, error) {
	return func() (map[risk.Hash]*client.Sent, error) {
		sent, err := read()
		if err == nil {
			sent[risk.Hash(id)] = &client.Sent{Promises: []string{promise}}
		}
		return sent, err
	}
}

// muddle has one node answer nonsense about a promise.
type muddle struct {
	Network
	node string
}

func (o muddle) Absent(ctx context.Context, n *risk.NodeRecord, promise string) (string, error) {
	if n.Name == o.node {
		return strings.Repeat("nonsense ", 2000), nil
	}
	return o.Network.Absent(ctx, n, promise)
}

// otherLedger shows the history of one node otherwise than it is.
type otherLedger struct {
	Network
	node string
	log  *Log
}

func (o otherLedger) Ledger(n *risk.NodeRecord, key ledger.Verifier) *Log {
	if n.Name == o.node {
		return o.log
	}
	return o.Network.Ledger(n, key)
}

// forked is the ledger with another leaf at some index.
func (network *testNetwork) forked(index int) [][]byte {
	network.t.Helper()
	leaves := network.leaves()
	leaf, err := risk.DecodeLeaf(leaves[index])
	network.must(err)
	leaf.State[0]++
	leaves[index] = leaf.Encode()
	return leaves
}

func (network *testNetwork) twoHistories(t *testing.T) {
	for name, cut := range map[string]int{"of one size": 0, "of two sizes": 2} {
		t.Run(name, func(t *testing.T) {
			m := network.monitor(nil)
			if alarms := network.poll(m); len(alarms) > 0 {
				t.Fatalf("before: %v", alarms)
			}
			leaves := network.forked(5)
			m.Log = network.forge(0, leaves[:len(leaves)-cut])
			m.replica.log = m.Log
			alarms, _ := m.Poll(network.ctx)
			network.isShown(alarms, map[int]EvidenceKind{0: TwoRoots, 2: TwoHistories}[cut], "n1")
		})
	}
}

// backAndAnotherWay: all nodes were put back to an old copy, and went on from there.
func (network *testNetwork) backAndAnotherWay(t *testing.T) {
	m := network.monitor(nil)
	if alarms := network.poll(m); len(alarms) > 0 {
		t.Fatalf("before: %v", alarms)
	}
	leaves := network.leaves()
	m.Log = network.forge(0, leaves[:len(leaves)-2])
	m.replica.log = m.Log
	if alarms := network.poll(m); slices.ContainsFunc(alarms, func(a Alarm) bool { return slices.Contains(a.Accused, "n1") }) {
		t.Fatalf("a node that is behind is accused: %v", alarms)
	}
	m.Log = network.forge(0, network.forked(len(leaves)-1))
	m.replica.log = m.Log
	alarms, _ := m.Poll(network.ctx)
	network.isShown(alarms, TwoRoots, "n1")
}

func (network *testNetwork) noGrowth(t *testing.T) {
	signed, err := network.log().Checkpoint(network.ctx)
	network.must(err)
	shorter := network.leaves()[:signed.Size-1]
	if _, err := Prove(network.ctx, network.forge(0, shorter), nil, signed.Note); err == nil || !strings.Contains(err.Error(), "has signed one of") {
		t.Errorf("a shorter ledger: %v", err)
	}
	data, err := Prove(network.ctx, network.forge(0, network.forked(5)), nil, signed.Note)
	if err == nil {
		_, err = VerifyProof(data, network.verifierOf(0))
	}
	if err == nil || !strings.Contains(err.Error(), "its history was changed") {
		t.Errorf("another ledger: %v", err)
	}
}

func (network *testNetwork) twoNodes(t *testing.T) {
	for name, cut := range map[string]int{"of one size": 0, "of two sizes": 2} {
		t.Run(name, func(t *testing.T) {
			leaves := network.forked(5)
			m := network.monitor(otherLedger{Network{TLS: network.tls}, "n2", network.forge(1, leaves[:len(leaves)-cut])})
			network.isShown(network.poll(m), map[int]EvidenceKind{0: TwoRoots, 2: TwoHistories}[cut], "n1", "n2")
		})
	}
}

func (network *testNetwork) inOurName(t *testing.T) {
	m := network.monitor(nil)
	own := m.Outbox
	before, err := own()
	network.must(err)
	m.Outbox = func() (map[risk.Hash]*client.Sent, error) { return before, nil }
	network.list("member-1", 1, 3<<20) // with the key, past the outbox that we know
	network.settle()
	alarms := network.poll(m)
	if len(alarms) != 1 || !strings.Contains(alarms[0].Text, "in our name") {
		t.Errorf("alarms are %v", alarms)
	}
}

// A leader whose clock is far behind that of two others stamps leaves that came after a
// checkpoint which these had cosigned at their time. Against a majority it would not lead.
func TestMonitorSeesBackdating(t *testing.T) {
	var ahead atomic.Int64 // see TestOneClockAheadAccusesNobody
	network := newTestNetworkIn(t, 5, 100, func(name string) node.Environment {
		if name < "n4" {
			return node.Environment{}
		}
		return node.Environment{Now: func() time.Time { return time.Now().Add(time.Duration(ahead.Load())) }}
	})
	ahead.Store(int64(10 * time.Minute))
	network.list("member-1", 1, 4<<20) // for a checkpoint that is cosigned with these clocks
	network.settle()
	m := network.monitor(nil)
	m.Outbox = nil
	network.await("a cosignature by the others", func() bool {
		network.poll(m)
		return m.sightings.note != nil
	})
	network.list("member-1", 1, 5<<20)
	network.settle()
	network.isShown(network.poll(m), Backdated, network.leader())
}

// One other's clock that is ahead makes nobody look as if it stamped too early.
func TestOneClockAheadAccusesNobody(t *testing.T) {
	var ahead atomic.Int64 // nobody waits for a node whose clock is wrong from the start: it is not ready
	network := newTestNetworkIn(t, 3, 100, func(name string) node.Environment {
		if name != "n3" {
			return node.Environment{}
		}
		return node.Environment{Now: func() time.Time { return time.Now().Add(time.Duration(ahead.Load())) }}
	})
	ahead.Store(int64(10 * time.Minute))
	network.list("member-1", 1, 4<<20) // for a checkpoint that is cosigned with that clock
	network.settle()
	m := network.monitor(nil)
	m.Outbox = nil
	network.await("cosignatures by two", func() bool {
		network.poll(m)
		return m.sightings.note != nil
	})
	network.list("member-1", 1, 5<<20)
	network.settle()
	if alarms := network.poll(m); len(alarms) > 0 {
		t.Errorf("alarms are %v", alarms)
	}
}
