package node

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"slices"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/peer"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/consensus"
	"github.com/risknet/risknet/risk"
)

// raftPeer is the node at the other end of a raft connection, according to its certificate.
type raftPeer struct {
	replication *replication
	identity    Identity
	isDuplicate bool // another process of that node has the recorded address
}

// peerOf finishes the handshake and reads the certificate. Consensus calls it for each connection, on
// both sides.
func (r *replication) peerOf(ctx context.Context, conn net.Conn) (consensus.Peer, error) {
	startMoment := r.cloneDetector.nextMoment()
	for {
		if secure, ok := conn.(*tls.Conn); ok {
			if err := secure.HandshakeContext(ctx); err != nil {
				return nil, err
			}
			state := secure.ConnectionState()
			nodeIdentity, err := IdentityOf(state.PeerCertificates[0])
			if err != nil {
				return nil, err
			}
			callerProcess := peerProcess(state)
			if callerProcess == (process{}) || callerProcess == r.process { // an older program, or we have opened the connection
				return raftPeer{replication: r, identity: nodeIdentity}, nil
			}
			return raftPeer{r, nodeIdentity, r.isDuplicateCaller(ctx, nodeIdentity, callerProcess, startMoment, secure)}, nil
		}
		inner, ok := conn.(interface{ NetConn() net.Conn })
		if !ok {
			return nil, errors.New("raft: a connection without TLS")
		}
		conn = inner.NetConn()
	}
}

func (p raftPeer) Key() string {
	if p.isDuplicate {
		return p.identity.URI().String() + " again"
	}
	return p.identity.URI().String()
}

// SpeaksFor returns an error if the node records do not let this peer use a server id. A node may use
// only the ids of its own incarnations. A node without a state has no records yet, and verifies what it
// gets by other means.
func (p raftPeer) SpeaksFor(server string) error {
	id, _, err := splitServer(server)
	if err != nil {
		return err
	}
	nodes, err := p.replication.store.Nodes()
	if err != nil || len(nodes) == 0 {
		return err
	}
	known := false
	for _, record := range nodes {
		if record.Node == id && record.Name == p.identity.Name && record.Institution == p.identity.Institution {
			return nil
		}
		known = known || record.Node == id
	}
	// What others say counts only for a node without a record here. It must not give the server id of a
	// recorded node to another one.
	if !known && (p.replication.recovery.initial.isRunning.Load() || p.replication.announcedNodes.has(newcomer{id, p.identity.Institution, p.identity.Name})) {
		return nil
	}
	p.replication.learnNewcomersSoon()
	return fmt.Errorf("raft: the certificate of %s of %s is not that of server %s", p.identity.Name, p.identity.Institution, server)
}

// newcomer is a node that the others have a record of, and this node does not yet.
type newcomer struct {
	node              risk.ID
	institution, name string
}

// announcedNodes holds the newcomers that other nodes have named to this one. Without it, a
// newcomer that leads could not send this node the entry with its own record.
type announcedNodes struct {
	mu    sync.Mutex
	nodes map[newcomer]bool
	last  time.Time
	busy  bool
}

func (l *announcedNodes) has(k newcomer) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.nodes[k]
}

const learnInterval = 200 * time.Millisecond

// learnNewcomersSoon asks the others for newcomers, at most once in learnInterval.
func (r *replication) learnNewcomersSoon() {
	l := &r.announcedNodes
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.busy || time.Since(l.last) < learnInterval {
		return
	}
	l.busy = true
	go func() {
		newcomers := r.learnNewcomers()
		l.mu.Lock()
		defer l.mu.Unlock()
		l.nodes, l.last, l.busy = newcomers, time.Now(), false
	}()
}

// learnNewcomers returns the newcomers that at least half of the known voters name.
func (r *replication) learnNewcomers() map[newcomer]bool {
	voters := r.knownVoters()
	texts := make([][]*apiv1.Node, len(voters))
	r.askVoters(voters, func(ctx context.Context, i int, conn *grpc.ClientConn) error {
		var peerInfo peer.Peer
		answer, err := apiv1.NewRegistryClient(conn).Network(ctx, &apiv1.NetworkRequest{}, grpc.Peer(&peerInfo))
		if err == nil && voters[i].hasIdentity(identityOf(&peerInfo)) {
			texts[i] = answer.Nodes
		}
		return err
	})
	count := map[newcomer]int{}
	for _, nodes := range texts {
		uniqueNodes := map[newcomer]bool{} // each voter counts once
		for _, node := range nodes {
			if id, err := risk.ParseID(node.Id); err == nil {
				uniqueNodes[newcomer{id, node.Institution, node.Name}] = true
			}
		}
		for k := range uniqueNodes {
			count[k]++
		}
	}
	newcomers := map[newcomer]bool{}
	for k, votes := range count {
		if votes >= max(1, (len(voters)+1)/2) {
			newcomers[k] = true
		}
	}
	return newcomers
}

// knownVoter is a voter of the configuration that this node knows, other than itself.
type knownVoter struct {
	server string
	record *risk.NodeRecord
}

func (v *knownVoter) hasIdentity(nodeIdentity Identity) bool {
	return nodeIdentity.Name == v.record.Name && nodeIdentity.Institution == v.record.Institution
}

func (r *replication) knownVoters() (others []knownVoter) {
	select {
	case <-r.raftReady:
	default:
		return nil // raft is only just starting
	}
	nodes, err := r.store.Nodes()
	if err != nil {
		return nil
	}
	for _, server := range r.raft.Servers() {
		id, _, err := splitServer(server.ID)
		if err != nil || !server.Voter || id == r.id {
			continue
		}
		index := slices.IndexFunc(nodes, func(r *risk.NodeRecord) bool { return r.Node == id })
		if index >= 0 {
			others = append(others, knownVoter{server.ID, nodes[index]})
		}
	}
	return others
}

// askVoters asks all voters at the same time. An answer that does not come in time does not count.
func (r *replication) askVoters(voters []knownVoter, ask func(ctx context.Context, i int, conn *grpc.ClientConn) error) {
	ctx, cancel := context.WithTimeout(context.Background(), nodeStatusTimeout)
	defer cancel()
	var wait sync.WaitGroup
	for i, v := range voters {
		wait.Go(func() {
			if conn, err := r.peers.dial(addressOf(v.record)); err == nil {
				_ = ask(ctx, i, conn) // a voter that does not answer does not count
			}
		})
	}
	wait.Wait()
}

// confirmLeader asks the other voters whether they follow a server in a term. A leader has the votes of
// a majority, including its own. So the voters that confirm it must be a majority together with it.
func (r *replication) confirmLeader(ctx context.Context, server string, term uint64) bool {
	select {
	case <-r.raftReady:
	case <-ctx.Done():
		return false
	}
	if nodes, err := r.store.Nodes(); err != nil || len(nodes) == 0 || r.recovery.initial.isRunning.Load() {
		return err == nil // no voter is known, or nothing can be lost; see initialSync
	}
	voters, need := r.knownVoters(), r.majority()
	candidates := slices.DeleteFunc(slices.Clone(voters), func(v knownVoter) bool { return v.server == server })
	if len(candidates) < len(voters) {
		need-- // its own
	}
	if need <= 0 {
		return true
	}
	follow := make([]bool, len(candidates))
	r.askVoters(candidates, func(ctx context.Context, i int, conn *grpc.ClientConn) error {
		var peerInfo peer.Peer
		answer, err := apiv1.NewClusterClient(conn).NodeStatus(ctx, &apiv1.NodeStatusRequest{}, grpc.Peer(&peerInfo))
		follow[i] = err == nil && candidates[i].hasIdentity(identityOf(&peerInfo)) && answer.Leader == server && answer.Term == term
		return err
	})
	count := 0
	for _, yes := range follow {
		if yes {
			count++
		}
	}
	if count < need {
		r.log.Debug("a leader is not confirmed", "server", server, "term", term, "confirmed by", count, "of", need)
	}
	return count >= need
}

// majority returns how many voters are a majority of the configuration that this node knows.
func (r *replication) majority() int {
	voters := 0
	for _, server := range r.raft.Servers() {
		if server.Voter {
			voters++
		}
	}
	return voters/2 + 1
}
