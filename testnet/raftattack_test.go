//go:build guides

package testnet

import (
	"context"
	"crypto/tls"
	"net"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/risknet/risknet/node"
	"github.com/risknet/risknet/risk"
)

// forgerStreamLayer is a raft.StreamLayer through which a test sends forged Raft messages to a node.
// It presents the certificate in config.
type forgerStreamLayer struct {
	config   *tls.Config
	serverID string // Raft server id of the node to connect to
	closed   chan struct{}
}

func (i *forgerStreamLayer) Dial(to raft.ServerAddress, timeout time.Duration) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	conn, err := (&tls.Dialer{Config: i.config}).DialContext(ctx, "tcp", string(to))
	if err != nil {
		return nil, err
	}
	_, err = conn.Write(append([]byte{1, byte(len(i.serverID))}, i.serverID...)) // version, length, server id
	return conn, err
}

func (i *forgerStreamLayer) Accept() (net.Conn, error) {
	<-i.closed
	return nil, net.ErrClosed
}

func (i *forgerStreamLayer) Close() error {
	close(i.closed)
	return nil
}

func (i *forgerStreamLayer) Addr() net.Addr { return &net.TCPAddr{} }

// tlsConfigOf returns a client TLS configuration with the certificate of the named node.
func (n *network) tlsConfigOf(name string) *tls.Config {
	n.t.Helper()
	planned, err := n.planned(name)
	if err != nil {
		n.t.Fatal(err)
	}
	creds, err := node.LoadCredentials(filepath.Join(n.Plan.Dir, "ca.pem"), filepath.Join(planned.Dir, "tls.pem"), filepath.Join(planned.Dir, "tls.key"))
	if err != nil {
		n.t.Fatal(err)
	}
	config := creds.ClientTLS(nil)
	config.ServerName, config.VerifyConnection = "127.0.0.1", nil
	return config
}

// The test sends forged log entries, configurations and snapshots to a follower's Raft port, using
// the certificate of the other follower. The messages claim to come from that other follower, from
// the leader, or from an unknown server. They use the current term, the next term and a huge term.
func TestForgedRaftMessagesChangeNothing(t *testing.T) {
	n := start(t, 3, 3)
	n.report("member-1", "", risk.KindIP, "192.0.2.1", "192.0.2.2")
	leader, attacker, victim := n.leaderAndFollowers()
	term, size := n.Node(leader).Status().Term, n.Node(leader).Status().Size
	conf := raft.EncodeConfiguration(raft.Configuration{Servers: []raft.Server{{ID: "evil", Address: "evil:1"}}})
	transport := raft.NewNetworkTransportWithConfig(&raft.NetworkTransportConfig{
		Stream: &forgerStreamLayer{config: n.tlsConfigOf(attacker), serverID: n.Node(victim).Server(), closed: make(chan struct{})}, MaxPool: 1, Timeout: 2 * time.Second})
	defer transport.Close()
	to := raft.ServerAddress(n.raftAddress(victim))
	accepted, refusals := 0, ""
	for _, claimedID := range []string{n.Node(attacker).Server(), n.Node(leader).Server(), "00112233445566778899aabbccddeeff"} {
		header := raft.RPCHeader{ProtocolVersion: 3, ID: []byte(claimedID), Addr: []byte("127.0.0.1:1")}
		for _, claimedTerm := range []uint64{term, term + 1, 1 << 63} {
			for _, entries := range [][]*raft.Log{nil, {nil}, {{Index: 2, Term: claimedTerm, Data: []byte("forged")}}, {{Index: 2, Term: claimedTerm, Type: 99}},
				{{Index: 2, Term: claimedTerm, Type: raft.LogConfiguration, Data: conf}}, {{Index: 2, Term: claimedTerm, Data: make([]byte, 2<<20)}}} {
				resp := new(raft.AppendEntriesResponse)
				err := transport.AppendEntries("x", to, &raft.AppendEntriesRequest{RPCHeader: header, Term: claimedTerm, PrevLogEntry: 1, PrevLogTerm: 1, Entries: entries, LeaderCommitIndex: 99}, resp)
				if err == nil && resp.Success {
					accepted++
				} else if err != nil {
					refusals += err.Error() + "\n"
				}
			}
			for _, content := range []string{"poison", strings.Repeat("bomb", 1<<18)} {
				resp := new(raft.InstallSnapshotResponse)
				err := transport.InstallSnapshot("x", to, &raft.InstallSnapshotRequest{RPCHeader: header, SnapshotVersion: 1, Term: claimedTerm, LastLogIndex: 1 << 40, LastLogTerm: claimedTerm,
					Configuration: conf, ConfigurationIndex: 1 << 40, Size: 6}, resp, strings.NewReader(content))
				if err == nil && resp.Success {
					accepted++
				}
			}
		}
	}
	if accepted > 0 {
		t.Errorf("%d forged messages were accepted", accepted)
	}
	// These refusals show that the messages reached the validation under test.
	for _, want := range []string{"does not match server", "leads in term", "whether this server leads"} {
		if !strings.Contains(refusals, want) {
			t.Errorf("nothing was refused with %q:\n%s", want, refusals)
		}
	}
	if now := n.Node(leader).Status(); now.Term != term || now.Size != size || !n.Node(leader).Leads() {
		t.Errorf("term %d and size %d have become %d and %d; same leader: %v", term, size, now.Term, now.Size, n.Node(leader).Leads())
	}
	n.report("member-1", "", risk.KindIP, "192.0.2.3")
	n.awaitSameHeads()
}

// leaderAndFollowers returns the names of the leader and the two followers of a three-node network.
func (n *network) leaderAndFollowers() (leader, follower1, follower2 string) {
	leader = n.awaitLeader()
	var rest []string
	for _, p := range n.Plan.Nodes {
		if p.Name != leader {
			rest = append(rest, p.Name)
		}
	}
	return leader, rest[0], rest[1]
}

func (n *network) raftAddress(name string) string {
	n.t.Helper()
	planned, err := n.planned(name)
	if err != nil {
		n.t.Fatal(err)
	}
	return planned.Raft
}

// awaitSameHeads waits until the ledgers of all nodes have the same size and root hash.
func (n *network) awaitSameHeads() {
	n.t.Helper()
	n.eventually("all nodes have the same ledger head", func() bool {
		first := n.Node(n.Plan.Nodes[0].Name).Head()
		for _, p := range n.Plan.Nodes {
			if n.Node(p.Name).Head() != first {
				return false
			}
		}
		return first.Size > 0
	})
}

// The test opens ten thousand connections that never start a TLS handshake, spread over the
// leader's ports. They must use little memory, and must not block other clients.
func TestIdleConnectionsDoNotBlockOthers(t *testing.T) {
	n := startNonParallel(t, 3, 3)
	leader, _, _ := n.leaderAndFollowers()
	planned, err := n.planned(leader)
	if err != nil {
		t.Fatal(err)
	}
	before := heapInUse()
	for _, address := range []string{planned.Raft, planned.API, planned.HTTP} {
		var conns []net.Conn
		for range 3_400 { // per port, because open files are limited
			conn, err := net.DialTimeout("tcp", address, 2*time.Second)
			if err != nil {
				break
			}
			conns = append(conns, conn)
		}
		if grown := heapInUse() - before; grown > 64<<20 {
			t.Errorf("%d idle connections at %s: the heap has grown by %d MiB", len(conns), address, grown>>20)
		}
		n.report("member-1", "", risk.KindPhone, "+8613800138"+address[len(address)-3:])
		for _, conn := range conns {
			conn.Close()
		}
	}
	n.awaitSameHeads()
}

func heapInUse() int64 {
	runtime.GC()
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return int64(m.HeapAlloc)
}
