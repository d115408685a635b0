package consensus

import (
	"bytes"
	"io"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
)

// scriptedLeader sends a follower messages that a real leader can send, in an order that the test chooses.
type scriptedLeader struct {
	t        *testing.T
	sender   *testServer
	follower *testServer
	header   raft.RPCHeader
	term     uint64
	log      []*raft.Log // begins with entry 1
}

// newScriptedLeader returns a leader whose log has only its configuration. The follower is not in it, and so
// begins no election.
func newScriptedLeader(n *network) *scriptedLeader {
	l := &scriptedLeader{t: n.t, sender: n.add("leader"), follower: n.add("follower"), term: 1}
	id, address := l.sender.ID, l.sender.Address
	l.header = raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(id), Addr: []byte(address)}
	servers := []raft.Server{{ID: raft.ServerID(id), Address: raft.ServerAddress(address)}}
	configuration := raft.EncodeConfiguration(raft.Configuration{Servers: servers})
	l.log = []*raft.Log{{Index: 1, Term: 1, Type: raft.LogConfiguration, Data: configuration}}
	return l
}

func (l *scriptedLeader) addEntries(texts ...string) {
	for _, text := range texts {
		l.log = append(l.log, &raft.Log{Index: uint64(len(l.log) + 1), Term: l.term, Data: payload(1, text)})
	}
}

func (l *scriptedLeader) target() (raft.ServerID, raft.ServerAddress) {
	id := raft.ServerID(l.follower.ID)
	return id, dialTarget(id, raft.ServerAddress(l.follower.Address))
}

// sendEntries sends the entries that follow entry after, up to entry last. They must be accepted.
func (l *scriptedLeader) sendEntries(after, last, committed uint64) {
	l.t.Helper()
	request := &raft.AppendEntriesRequest{
		RPCHeader: l.header, Term: l.term,
		PrevLogEntry: after, Entries: l.log[after:last], LeaderCommitIndex: committed,
	}
	if after > 0 {
		request.PrevLogTerm = l.log[after-1].Term
	}
	id, target := l.target()
	var answer raft.AppendEntriesResponse
	if err := l.sender.trans.NetworkTransport.AppendEntries(id, target, request, &answer); err != nil || !answer.Success {
		l.t.Fatalf("the entries after %d are refused: %+v, %v", after, answer, err)
	}
	synctest.Wait()
}

// sendImage sends the state at an entry. It must be accepted.
func (l *scriptedLeader) sendImage(index uint64) {
	l.t.Helper()
	machine := &testMachine{}
	for _, entry := range l.log[:index] {
		if _, err := machine.ApplyBatch([]Entry{entryOf(entry)}); err != nil {
			l.t.Fatal(err)
		}
	}
	image, err := machine.OpenImage(func() error { return nil })
	if err != nil {
		l.t.Fatal(err)
	}
	at := image.Position()
	request := &raft.InstallSnapshotRequest{
		RPCHeader: l.header, Term: l.term, SnapshotVersion: raft.SnapshotVersionMax, Size: image.Size(),
		LastLogIndex: at.Index, LastLogTerm: at.Term, Configuration: at.Configuration, ConfigurationIndex: at.ConfigurationIndex,
	}
	id, target := l.target()
	var answer raft.InstallSnapshotResponse
	if err := l.sender.trans.NetworkTransport.InstallSnapshot(id, target, request, &answer, image); err != nil || !answer.Success {
		l.t.Fatalf("the image at %d is refused: %+v, %v", index, answer, err)
	}
}

func (l *scriptedLeader) expectApplied(want ...string) {
	l.t.Helper()
	if got := l.follower.machine.texts(); !slices.Equal(got, want) {
		l.t.Fatalf("the follower has applied %q, want %q", got, want)
	}
}

// A leader chooses the entries of a message, may then wait before a retry, and only then reads its commit index.
func TestFollowerCommitsOnlyEntriesThatTheLeaderHasCompared(t *testing.T) {
	withFakeNetwork(t, func(_ *testing.T, n *network) {
		l := newScriptedLeader(n)
		l.addEntries("a", "never acknowledged")
		l.sendEntries(0, 3, 2)

		l.term, l.log = 2, l.log[:2]
		l.addEntries("acknowledged")
		l.sendEntries(2, 2, 3)
		l.expectApplied("a")
		l.sendEntries(2, 3, 3)
		l.expectApplied("a", "acknowledged")
	})
}

func TestLateImageDeletesNoAcknowledgedEntry(t *testing.T) {
	for name, sendUpToA := range map[string]func(*scriptedLeader){
		"after entries":        func(l *scriptedLeader) { l.sendEntries(0, 2, 1) },
		"after the same image": func(l *scriptedLeader) { l.sendImage(2) },
	} {
		t.Run(name, func(t *testing.T) {
			withFakeNetwork(t, func(t *testing.T, n *network) {
				l := newScriptedLeader(n)
				l.addEntries("a", "b", "c")
				sendUpToA(l)
				l.sendEntries(2, 4, 1)
				l.sendImage(2)
				l.follower.stop()
				l.follower.start()
				if last := l.follower.Stats().Last; last != 4 {
					t.Fatalf("the follower has acknowledged entry 4, but its log ends at %d", last)
				}
				l.sendEntries(4, 4, 4)
				l.expectApplied("a", "b", "c")
			})
		})
	}
}

// A leader repeats its entries if their answer was lost or late.
func TestEntriesAfterAnImageCanBeRepeated(t *testing.T) {
	withFakeNetwork(t, func(_ *testing.T, n *network) {
		l := newScriptedLeader(n)
		l.addEntries("a", "b", "c")
		l.sendImage(2)
		l.sendEntries(2, 3, 2)
		l.sendEntries(2, 4, 4)
		l.expectApplied("a", "b", "c")
	})
}

func TestImageReplacesALogThatContradictsIt(t *testing.T) {
	withFakeNetwork(t, func(_ *testing.T, n *network) {
		l := newScriptedLeader(n)
		l.addEntries("never acknowledged", "nor this")
		l.sendEntries(0, 3, 1)

		l.term, l.log = 2, l.log[:1]
		l.addEntries("acknowledged")
		l.sendImage(2)
		l.expectApplied("acknowledged")
	})
}

func TestFollowerAnswersHeartbeatsWhileItWrites(t *testing.T) {
	withFaultyLinks(t, func(t *testing.T, n *network, _ *links) {
		n.startVoters(3)
		leader := n.leader()
		term := leader.Stats().Term
		n.slowDown(2*leader.cfg.Lease, withoutServer(n.servers, leader)...)
		publishMany(n, leader, 3)
		n.sleep(5 * time.Second)
		if now := n.leader().Stats().Term; now != term {
			t.Errorf("the followers' writes have cost %d terms", now-term)
		}
	})
}

func TestHeartbeatOfAnOlderTermIsRefused(t *testing.T) {
	withFakeNetwork(t, func(t *testing.T, n *network) {
		l := newScriptedLeader(n)
		l.term = 2
		l.sendEntries(0, 1, 1)
		id, target := l.target()
		var answer raft.AppendEntriesResponse
		err := l.sender.trans.NetworkTransport.AppendEntries(id, target, &raft.AppendEntriesRequest{RPCHeader: l.header, Term: 1}, &answer)
		if err != nil || answer.Success || answer.Term != 2 {
			t.Errorf("got %+v, %v; want a refusal with term 2", answer, err)
		}
	})
}

// Raft's main loop does nothing else while it reads an image, so the follower cannot vote meanwhile.
func TestStalledImageIsAwaitedOnce(t *testing.T) {
	withFakeNetwork(t, func(t *testing.T, n *network) {
		l := newScriptedLeader(n)
		request := &raft.InstallSnapshotRequest{
			RPCHeader: l.header, Term: l.term, SnapshotVersion: raft.SnapshotVersionMax, Size: 1 << 30,
			LastLogIndex: 1, LastLogTerm: 1, Configuration: l.log[0].Data, ConfigurationIndex: 1,
		}
		rest, paused := io.Pipe()
		defer paused.Close()
		image := io.MultiReader(bytes.NewReader(make([]byte, 1<<20)), rest)
		id, target := l.target()
		go func() {
			_ = l.sender.trans.NetworkTransport.InstallSnapshot(id, target, request, new(raft.InstallSnapshotResponse), image)
		}()
		n.sleep(6 * l.follower.cfg.IOTimeout)
		l.term = 2
		l.sendEntries(0, 1, 1)
	})
}
