package consensus

import (
	"context"
	"errors"
	"fmt"
	"math"
	"net"
	"os"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
)

// certifiedConn is a connection to a peer with a known certificate.
type certifiedConn struct {
	net.Conn
	who string
}

// certificate is the address of a peer whose certificate names one server.
type certificate string

func (c certificate) Key() string { return string(c) }

func (c certificate) SpeaksFor(server string) error {
	if server != string(c) {
		return fmt.Errorf("%s is not %s", string(c), server)
	}
	return nil
}

// useCertificates gives each server a certificate. The other servers confirm who leads.
func (n *network) useCertificates(cfg *Config) {
	self := cfg.ID
	cfg.Dial = func(ctx context.Context, to string) (net.Conn, error) {
		n.mu.Lock()
		l := n.listeners[to]
		n.mu.Unlock()
		if l == nil {
			return nil, errors.New("connection refused")
		}
		near, far := net.Pipe()
		select {
		case l.conns <- &certifiedConn{far, self}:
			return &certifiedConn{near, strings.TrimSuffix(to, ":1")}, nil
		case <-l.closed:
			return nil, errors.New("connection refused")
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
	cfg.Peer = func(_ context.Context, conn net.Conn) (Peer, error) {
		for {
			switch c := conn.(type) {
			case *certifiedConn:
				return certificate(c.who), nil
			case interface{ NetConn() net.Conn }:
				conn = c.NetConn()
			default:
				return nil, errors.New("no certificate")
			}
		}
	}
	cfg.Vouch = func(_ context.Context, server string, term uint64) bool {
		follow := 0
		for _, s := range slices.Clone(n.servers) {
			if s.ID == self || s.ID == server || s.Replica == nil {
				continue
			}
			if leader, _ := s.Leader(); leader == server && s.Stats().Term == term {
				follow++
			}
		}
		return follow >= 1 // of three voters; with its own vote that is two
	}
}

// attack sends a message that must change nothing.
type attack struct {
	name string
	send func(from *testServer, as raft.RPCHeader, term uint64, to *testServer) error
}

func attacks() []attack {
	conf := raft.EncodeConfiguration(raft.Configuration{Servers: []raft.Server{{ID: "evil", Address: "evil:1"}}})
	entries := func(list ...*raft.Log) func(*testServer, raft.RPCHeader, uint64, *testServer) error {
		return func(from *testServer, as raft.RPCHeader, term uint64, to *testServer) error {
			for i := range list {
				if list[i] != nil {
					list[i].Term = term
				}
			}
			resp := new(raft.AppendEntriesResponse)
			err := from.trans.NetworkTransport.AppendEntries(raft.ServerID(to.ID), dialTarget(raft.ServerID(to.ID), raft.ServerAddress(to.Address)),
				&raft.AppendEntriesRequest{RPCHeader: as, Term: term, PrevLogEntry: 1, PrevLogTerm: 1, Entries: list, LeaderCommitIndex: 9}, resp)
			if err == nil && !resp.Success {
				err = errors.New("raft refused it")
			}
			return err
		}
	}
	image := func(content string, size int64) func(*testServer, raft.RPCHeader, uint64, *testServer) error {
		return func(from *testServer, as raft.RPCHeader, term uint64, to *testServer) error {
			resp := new(raft.InstallSnapshotResponse)
			err := from.trans.NetworkTransport.InstallSnapshot(raft.ServerID(to.ID), dialTarget(raft.ServerID(to.ID), raft.ServerAddress(to.Address)),
				&raft.InstallSnapshotRequest{RPCHeader: as, SnapshotVersion: 1, Term: term, LastLogIndex: 99, LastLogTerm: term, Configuration: conf, ConfigurationIndex: 99, Size: size},
				resp, strings.NewReader(content))
			if err == nil && !resp.Success {
				err = errors.New("raft refused it")
			}
			return err
		}
	}
	return []attack{
		{"a heartbeat", entries()},
		{"entries in the place of others", entries(&raft.Log{Index: 2, Data: payload(1, "forged")})},
		{"a configuration of its own", entries(&raft.Log{Index: 2, Type: raft.LogConfiguration, Data: conf})},
		{"an entry of an unknown type", entries(&raft.Log{Index: 2, Type: 99})},
		{"an image", image("forged", 6)},
		{"an image that says less than it sends", image(strings.Repeat("x", 1<<20), 6)},
		{"an order to lead", func(from *testServer, as raft.RPCHeader, _ uint64, to *testServer) error {
			return from.trans.NetworkTransport.TimeoutNow(raft.ServerID(to.ID), dialTarget(raft.ServerID(to.ID), raft.ServerAddress(to.Address)),
				&raft.TimeoutNowRequest{RPCHeader: as}, new(raft.TimeoutNowResponse))
		}},
	}
}

// The sender has a certificate of the network, but is not the leader, or not even a server. Its
// messages must change nothing, whatever name and term they have.
func TestMessagesFromOthersThanTheLeaderChangeNothing(t *testing.T) {
	for _, who := range []string{"a stranger", "a member"} {
		t.Run(who, func(t *testing.T) {
			withFakeNetwork(t, func(t *testing.T, n *network) {
				n.editConfig = n.useCertificates
				servers := n.startVoters(3)
				leader := n.leader()
				publishMany(n, leader, 5)
				n.waitUntilAllEqual(servers...)
				from := n.add("evil")
				victims := servers
				if who == "a member" {
					from = withoutServer(servers, leader)[0]
					victims = withoutServer(servers, from)
				}
				term := leader.Stats().Term
				own := raft.RPCHeader{ProtocolVersion: 3, ID: []byte(from.ID), Addr: []byte(from.Address)}
				as := raft.RPCHeader{ProtocolVersion: 3, ID: []byte(leader.ID), Addr: []byte(leader.Address)}
				for _, a := range attacks() {
					for _, header := range []raft.RPCHeader{own, as} {
						for _, in := range []uint64{term, term + 1} {
							for _, to := range victims {
								if err := a.send(from, header, in, to); err == nil {
									t.Errorf("%s by %s as %s in term %d: %s takes it", a.name, from.ID, header.ID, in, to.ID)
								}
							}
						}
					}
				}
				n.sleep(3 * time.Second)
				if st := leader.Stats(); !leader.Ready() || st.Term != term {
					t.Errorf("the leader is in term %d, want %d as before", st.Term, term)
				}
				n.publish(leader, "as before")
				n.waitUntilAllEqual(servers...)
				want := []string{"entry 1", "entry 2", "entry 3", "entry 4", "entry 5", "as before"}
				if got := leader.machine.texts(); !slices.Equal(got, want) {
					t.Errorf("the state is %v", got)
				}
			})
		})
	}
}

// With all guards in place, the network still elects a leader, continues without it, and accepts it
// again later.
func TestNetworkWithGuardsElectsALeader(t *testing.T) {
	withFakeNetwork(t, func(t *testing.T, n *network) {
		n.editConfig = n.useCertificates
		servers := n.startVoters(3)
		for range 3 {
			leader := n.leader()
			n.publish(leader, fmt.Sprintf("led by %s", leader.ID))
			leader.gate.Cut()
			next := n.leader(withoutServer(servers, leader)...)
			n.publish(next, "meanwhile")
			leader.gate.Heal()
			n.waitUntilAllEqual(servers...)
		}
	})
}

// Raft recognises a pre-vote by its type. Without pre-votes, a server that was cut off would depose
// the leader when it comes back.
func TestPreVoteIsRecognised(t *testing.T) {
	withFakeNetwork(t, func(t *testing.T, n *network) {
		n.editConfig = n.useCertificates
		servers := n.startVoters(3)
		leader := n.leader()
		term := leader.Stats().Term
		away := withoutServer(servers, leader)[0]
		away.gate.Cut()
		n.sleep(20 * time.Second)
		away.gate.Heal()
		n.sleep(5 * time.Second)
		if st := leader.Stats(); !leader.Ready() || st.Term != term || away.Stats().Term != term {
			t.Errorf("terms are %d and %d, want %d: it has raised them while it was alone", st.Term, away.Stats().Term, term)
		}
	})
}

// After one message with the highest possible term, no server could be elected any more.
func TestHighestTermIsRefused(t *testing.T) {
	withFakeNetwork(t, func(t *testing.T, n *network) {
		n.editConfig = n.useCertificates
		servers := n.startVoters(3)
		leader := n.leader()
		from := withoutServer(servers, leader)[0]
		term := leader.Stats().Term
		own := raft.RPCHeader{ProtocolVersion: 3, ID: []byte(from.ID), Addr: []byte(from.Address)}
		for _, far := range []uint64{math.MaxUint64, maxTerm, term + maxTermsAhead + 1} {
			for _, s := range withoutServer(servers, from) {
				id, address := raft.ServerID(s.ID), raft.ServerAddress(s.Address)
				vote := &raft.RequestVoteRequest{RPCHeader: own, Term: far, LeadershipTransfer: true}
				if err := from.trans.RequestVote(id, address, vote, new(raft.RequestVoteResponse)); err == nil {
					t.Errorf("%s answers a wish for votes in term %d", s.ID, far)
				}
			}
		}
		n.publish(leader, "as before")
		if st := leader.Stats(); st.Term != term {
			t.Errorf("the leader is in term %d, want %d as before", st.Term, term)
		}
	})
}

// heapInUse returns the number of bytes in use after a garbage collection.
func heapInUse() int64 {
	runtime.GC()
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return int64(m.HeapAlloc)
}

// Ten thousand silent connections must not delay other peers.
func TestIdleConnectionsCostLittle(t *testing.T) {
	withFakeNetwork(t, func(t *testing.T, n *network) {
		n.editConfig = n.useCertificates
		servers := n.startVoters(3)
		leader := n.leader()
		n.publish(leader, "before")
		from, memory := withoutServer(servers, leader)[0], newHeapPeak()
		var conns []net.Conn
		for range 10_000 {
			conn, err := from.cfg.Dial(t.Context(), leader.Address)
			if err != nil {
				t.Fatal(err)
			}
			defer conn.Close()
			conns = append(conns, conn)
		}
		memory.sample()
		if open := findOpenConns(conns); len(open) > maxUnknown {
			t.Errorf("%d connections are open on which nobody has said anything; at most %d", len(open), maxUnknown)
		}
		n.publish(leader, "meanwhile")
		n.sleep(10 * time.Second)
		if open := findOpenConns(conns); len(open) > 0 {
			t.Errorf("%d connections are open on which nobody has said anything for ten seconds", len(open))
		}
		memory.check(t)
		n.publish(leader, "after")
		n.waitUntilAllEqual(servers...)
	})
}

// findOpenConns returns the indexes of the connections that the other end has not closed.
func findOpenConns(conns []net.Conn) (open []int) {
	for i, conn := range conns {
		_ = conn.SetReadDeadline(time.Now().Add(time.Nanosecond))
		if _, err := conn.Read(make([]byte, 1)); errors.Is(err, os.ErrDeadlineExceeded) {
			open = append(open, i)
		}
	}
	return open
}

// The number of connections of one peer is limited. The newest ones are kept, so a peer can connect
// again although its old connections are dead.
func TestOnePeerHasFewConnections(t *testing.T) {
	withFakeNetwork(t, func(t *testing.T, n *network) {
		n.editConfig = n.useCertificates
		servers := n.startVoters(3)
		leader := n.leader()
		from := withoutServer(servers, leader)[0]
		var conns []net.Conn
		for range 100 {
			conn, err := from.cfg.Dial(n.timeoutContext(time.Second), leader.Address)
			if err != nil {
				t.Fatal(err)
			}
			defer conn.Close()
			if err := writePreface(n.timeoutContext(time.Second), conn, leader.ID); err != nil {
				t.Fatal(err)
			}
			n.sleep(time.Millisecond)
			conns = append(conns, conn)
		}
		open := findOpenConns(conns)
		if len(open) == 0 || len(open) > maxPerDoor || open[len(open)-1] != 99 {
			t.Errorf("of 100 connections of one peer, %v are open; want the last ones, and at most %d", open, maxPerDoor)
		}
		n.publish(leader, "meanwhile")
	})
}

// A server without a vote asks for votes in a later term, as if its leader had told it to. Raft
// does not vote for it, but would accept its term.
func TestServerWithoutAVoteCannotDeposeTheLeader(t *testing.T) {
	withFakeNetwork(t, func(t *testing.T, n *network) {
		n.editConfig = n.useCertificates
		servers := n.startVoters(3)
		leader := n.leader()
		watcher := n.add("watcher")
		watcher.Voter = false
		n.reconcile(leader, n.listServers()...)
		term := leader.Stats().Term
		own := raft.RPCHeader{ProtocolVersion: 3, ID: []byte(watcher.ID), Addr: []byte(watcher.Address)}
		for _, s := range servers[:3] {
			id, address := raft.ServerID(s.ID), raft.ServerAddress(s.Address)
			vote := &raft.RequestVoteRequest{RPCHeader: own, Term: term + 1, LeadershipTransfer: true}
			if err := watcher.trans.RequestVote(id, address, vote, new(raft.RequestVoteResponse)); err == nil || !strings.Contains(err.Error(), "has no vote") {
				t.Errorf("%s answers a wish for votes with %v", s.ID, err)
			}
			wish := &raft.RequestPreVoteRequest{RPCHeader: own, Term: term + 1}
			if err := watcher.trans.RequestPreVote(id, address, wish, new(raft.RequestPreVoteResponse)); err == nil {
				t.Errorf("%s answers a question whether it would vote", s.ID)
			}
		}
		n.publish(leader, "as before")
		if st := leader.Stats(); st.Term != term {
			t.Errorf("the leader is in term %d, want %d as before", st.Term, term)
		}
	})
}

// A server knows of a leader in a later term, but raft does not know it yet. If another peer claims
// to lead in a term between, it was not elected.
func TestClaimToAnOlderTermIsRefused(t *testing.T) {
	c := &leaderClaims{confirmLeader: func(context.Context, string, uint64) bool { return true }, ownTerm: func() uint64 { return 5 }, term: 7, leader: "a"}
	for _, test := range []struct {
		server  string
		term    uint64
		refused bool
	}{{"a", 7, false}, {"b", 7, true}, {"b", 6, true}, {"b", 5, true}, {"b", 4, false}} { // raft refuses 4 itself
		if err := c.verifyLeader(test.server, test.term); (err != nil) != test.refused {
			t.Errorf("%s in term %d: %v", test.server, test.term, err)
		}
	}
}

// A server without a vote answers each message with a later term. This must not keep the network
// without a leader. A server that has a later term by accident is heard once.
func TestServerWithoutAVoteCannotKeepEndingTerms(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		tr := &transport{terms: new(terms)}
		servers := func() []Server { return []Server{{ID: "a", Voter: true}, {ID: "w"}} }
		tr.servers.Store(&servers)
		ended := 0
		for range 3600 { // an hour
			time.Sleep(time.Second)
			if tr.limitStepDowns("w", 5, 6) == nil {
				ended++
			}
		}
		if ended > 6 {
			t.Errorf("it has ended %d terms within an hour", ended)
		}
		if ended == 0 {
			t.Error("it was never heard")
		}
		if err := tr.limitStepDowns("a", 5, 6); err != nil {
			t.Errorf("a voter: %v", err)
		}
		if err := tr.limitStepDowns("w", 5, 5); err != nil {
			t.Errorf("in the leader's own term: %v", err)
		}
	})
}

// A peer claims to lead in one term after the other. It uses only its own place among the peers
// about which the other servers are asked.
func TestRepeatedClaimsOfOnePeerDoNotDisplaceOthers(t *testing.T) {
	release, asked := make(chan struct{}), make(chan string, 200)
	var work sync.WaitGroup
	c := &leaderClaims{confirmLeader: func(_ context.Context, server string, _ uint64) bool {
		asked <- server
		<-release
		return server == "leader"
	}, ownTerm: func() uint64 { return 1 }, quit: make(chan struct{}), work: &work, beingVerified: map[string]bool{}, lastFailedAt: map[string]time.Time{}}
	for term := uint64(2); term < 100; term++ {
		if err := c.verifyLeader("liar", term); err != errUnproven {
			t.Fatalf("term %d: %v", term, err)
		}
	}
	if err := c.verifyLeader("leader", 3); err != errUnproven {
		t.Fatal(err)
	}
	first, second := <-asked, <-asked
	close(release)
	work.Wait()
	if first+second != "liarleader" && first+second != "leaderliar" || len(asked) > 0 {
		t.Errorf("the others were asked about %s and %s, and %d more", first, second, len(asked))
	}
	if err := c.verifyLeader("leader", 3); err != nil {
		t.Errorf("the leader is not believed: %v", err)
	}
}
