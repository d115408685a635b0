//go:build guides

package testnet

import (
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/risknet/risknet/risk"
)

// A follower must refuse forged entries and snapshots even from the leader. The messages here have
// the leader's certificate, the right term and the right log position. The forgeries include a
// configuration with an unknown server, a configuration without the followers, an entry that cannot
// be decoded, and an entry with tomorrow's timestamp.
func TestEntryForgedByLeaderIsRefused(t *testing.T) {
	n := start(t, 3, 3)
	n.report("member-1", "", risk.KindIP, "192.0.2.1")
	n.awaitSameHeads()
	leader, other, victim := n.leaderAndFollowers()
	transport := raft.NewNetworkTransportWithConfig(&raft.NetworkTransportConfig{
		Stream: &forgerStreamLayer{config: n.tlsConfigOf(leader), serverID: n.Node(victim).Server(), closed: make(chan struct{})}, MaxPool: 1, Timeout: 2 * time.Second})
	defer transport.Close()
	server := func(name string, suffrage raft.ServerSuffrage) raft.Server {
		return raft.Server{ID: raft.ServerID(n.Node(name).Server()), Address: raft.ServerAddress(n.raftAddress(name)), Suffrage: suffrage}
	}
	all := []raft.Server{server(leader, raft.Voter), server(other, raft.Voter), server(victim, raft.Voter)}
	unknownServer := raft.Server{ID: "00112233445566778899aabbccddeeff", Address: "127.0.0.1:1", Suffrage: raft.Nonvoter}
	moved := server(other, raft.Voter)
	moved.Address = "127.0.0.1:1"
	configuration := func(servers ...raft.Server) *raft.Log {
		return &raft.Log{Type: raft.LogConfiguration, Data: raft.EncodeConfiguration(raft.Configuration{Servers: servers})}
	}
	for _, forged := range []struct {
		name     string
		entry    *raft.Log
		wantText string
	}{
		{"only the leader as server", configuration(all[0]), "change at a time"},
		{"an unknown server", configuration(append(all[:3:3], unknownServer)...), "no record of its node"},
		{"a follower at another address", configuration(all[0], moved, all[2]), "the recorded address of node"},
		{"a voter made a non-voter", configuration(all[0], server(other, raft.Nonvoter), all[2]), "suffrage is voter"},
		{"an entry that cannot be decoded", &raft.Log{Data: []byte("forged")}, "not admitted"},
		{"an entry with tomorrow's timestamp", n.entryProposedBy(time.Now().Add(24*time.Hour), leader), "ahead of this node's clock"},
		{"a follower named as proposer", n.entryProposedBy(time.Now(), other), "as its proposer, but"},
	} {
		before := n.Node(victim).Status()
		forged.entry.Index, forged.entry.Term = before.Applied+1, before.Term
		err := transport.AppendEntries("x", raft.ServerAddress(n.raftAddress(victim)), &raft.AppendEntriesRequest{
			RPCHeader: raft.RPCHeader{ProtocolVersion: 3, ID: []byte(n.Node(leader).Server()), Addr: []byte(n.raftAddress(leader))},
			Term:      before.Term, PrevLogEntry: before.Applied, PrevLogTerm: before.Term, Entries: []*raft.Log{forged.entry}, LeaderCommitIndex: before.Applied + 1},
			new(raft.AppendEntriesResponse))
		if err == nil || !strings.Contains(err.Error(), forged.wantText) {
			t.Fatalf("%s: the answer is %v, want %q in it", forged.name, err, forged.wantText)
		}
		if after := n.Node(victim).Status(); after.Size != before.Size {
			t.Errorf("%s: the ledger has %d entries, want %d", forged.name, after.Size, before.Size)
		}
	}
	for _, snapshot := range []struct {
		name, content string
		size          int64
	}{
		{"a corrupt snapshot", "poison", 6},
		{"a snapshot longer than announced", strings.Repeat("bomb", 8<<20), 6},
		{"a snapshot larger than the disk", "bomb", 1 << 60},
	} {
		before := n.Node(victim).Status()
		resp := new(raft.InstallSnapshotResponse)
		err := transport.InstallSnapshot("x", raft.ServerAddress(n.raftAddress(victim)), &raft.InstallSnapshotRequest{
			RPCHeader:       raft.RPCHeader{ProtocolVersion: 3, ID: []byte(n.Node(leader).Server()), Addr: []byte(n.raftAddress(leader))},
			SnapshotVersion: 1, Term: before.Term, LastLogIndex: before.Applied + 5, LastLogTerm: before.Term, Size: snapshot.size,
			Configuration: raft.EncodeConfiguration(raft.Configuration{Servers: all[:1]}), ConfigurationIndex: before.Applied + 5}, resp, strings.NewReader(snapshot.content))
		if err == nil && resp.Success {
			t.Errorf("%s was accepted", snapshot.name)
		}
		if after := n.Node(victim).Status(); after.Size != before.Size || after.Applied < before.Applied {
			t.Errorf("%s: the ledger has %d entries, want %d", snapshot.name, after.Size, before.Size)
		}
	}
	n.report("member-1", "", risk.KindIP, "192.0.2.2")
	n.awaitSameHeads()
}

// entryProposedBy returns a log entry with the given timestamp that names a node as its proposer.
func (n *network) entryProposedBy(at time.Time, proposer string) *raft.Log {
	n.t.Helper()
	planned, err := n.planned(proposer)
	n.must(err)
	e := &risk.Entry{At: at.UnixMilli(), Proposer: planned.ID, Signed: &risk.Signed{Header: []byte("header")}}
	return &raft.Log{Data: e.Encode()}
}

// A node limits the size of a Raft message before it decodes the message. The test sends three
// hand-encoded MessagePack requests: one entry of 66 MiB, 32 entries of 1 MiB each, and millions of
// empty entries. An empty entry takes one byte on the wire, but about a hundred in memory.
func TestHugeMessagesUseLittleMemory(t *testing.T) {
	n := startNonParallel(t, 3, 3)
	leader, attacker, _ := n.leaderAndFollowers()
	dialer := &forgerStreamLayer{config: n.tlsConfigOf(attacker), serverID: n.Node(leader).Server()}
	for _, message := range []struct{ name, head, block string }{
		{"one entry", "\x00\x81\xa7Entries\x91\x81\xa4Data\xc6\x04\x20\x00\x00", strings.Repeat("x", 64<<10)},
		{"large entries", "\x00\x81\xa7Entries\xdc\x00\x20", "\x81\xa4Data\xc6\x00\x10\x00\x00" + strings.Repeat("x", 1<<20)},
		{"empty entries", "\x00\x81\xa7Entries\xdd\x04\x00\x00\x00", strings.Repeat("\x80", 64<<10)},
	} {
		before := heapInUse()
		conn, err := dialer.Dial(raft.ServerAddress(n.raftAddress(leader)), time.Minute)
		if err != nil {
			t.Fatal(err)
		}
		deadline, _ := n.ctx.Deadline()
		_ = conn.SetWriteDeadline(deadline)
		_, err = conn.Write([]byte(message.head))
		block, sent, peak := []byte(message.block), 0, int64(0)
		for err == nil && sent < 66<<20 {
			_, err = conn.Write(block)
			sent += len(block)
			var m runtime.MemStats
			runtime.ReadMemStats(&m)
			peak = max(peak, int64(m.HeapAlloc)-before)
		}
		conn.Close()
		t.Logf("%s: %d MiB sent, the heap grew by %d MiB", message.name, sent>>20, peak>>20)
		if sent >= 66<<20 || peak > 64<<20 {
			t.Errorf("%s: the node accepted %d MiB, and the heap grew by %d MiB; want at most 64", message.name, sent>>20, peak>>20)
		}
	}
	n.report("member-1", "", risk.KindIP, "192.0.2.1")
	n.awaitSameHeads()
}
