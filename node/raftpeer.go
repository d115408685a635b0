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
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/internal/sys/socketwait"
	"github.com/risknet/risknet/risk"
)

// raftPeer is the node at the other end of a raft connection, according to its certificate.
type raftPeer struct {
	replication *replication
	identity    identity.Identity
	isDuplicate bool // a different process runs as that node at its recorded address
}

// peerOf finishes the handshake and reads the certificate. Package consensus calls it at both
// ends of each connection.
func (r *replication) peerOf(ctx context.Context, conn net.Conn) (consensus.Peer, error) {
	startMoment := r.cloneDetector.nextLogicalTime()
	for {
		if secure, ok := conn.(*tls.Conn); ok {
			if err := secure.HandshakeContext(ctx); err != nil {
				identity.ReportHandshake(secure.NetConn(), err) // the listener cannot see that ctx has expired
				return nil, err
			}
			state := secure.ConnectionState()
			nodeIdentity, err := identity.FromCertificate(state.PeerCertificates[0])
			if err != nil {
				return nil, err
			}
			callerProcess := peerProcess(state)
			if callerProcess == (process{}) || callerProcess == r.process { // an older release, or an outgoing connection
				return raftPeer{replication: r, identity: nodeIdentity}, nil
			}
			return raftPeer{r, nodeIdentity, r.isDuplicateCaller(ctx, nodeIdentity, callerProcess, startMoment, secure)}, nil
		}
		inner, ok := conn.(socketwait.Wrapper)
		if !ok {
			return nil, errors.New("raft: the connection does not use TLS")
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

// SpeaksFor verifies that this peer may use the given server id, according to the node
// records. If the local node has no records yet, it accepts any id and verifies the received data by
// other means.
func (p raftPeer) SpeaksFor(server string) error {
	id, _, err := parseServerID(server)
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
	// Trust announcements from peers only for ids that have no local record. Otherwise a node could
	// take over the server id of a recorded node.
	if !known && (p.replication.recovery.initialSyncState.isRunning.Load() || p.replication.announcedNodes.has(announcedNode{id, p.identity.Institution, p.identity.Name})) {
		return nil
	}
	p.replication.refreshAnnouncedNodes()
	return fmt.Errorf("raft: the certificate of node %s (%s) does not match server %s", p.identity.Name, p.identity.Institution, server)
}

// announcedNode is a node that peers have in their records. Its record may not have reached this node
// yet.
type announcedNode struct {
	node              risk.ID
	institution, name string
}

// announcedNodes holds the nodes that peers have announced. It is needed when a new node becomes the
// leader. This node must then accept that leader's messages in order to receive its record.
type announcedNodes struct {
	mu    sync.Mutex
	nodes map[announcedNode]bool
	last  time.Time
	busy  bool
}

func (l *announcedNodes) has(k announcedNode) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.nodes[k]
}

const learnInterval = 200 * time.Millisecond

// refreshAnnouncedNodes asks the voters for their node lists in the background, at most once per
// learnInterval.
func (r *replication) refreshAnnouncedNodes() {
	l := &r.announcedNodes
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.busy || time.Since(l.last) < learnInterval {
		return
	}
	l.busy = true
	go func() {
		announced := r.fetchAnnouncedNodes()
		l.mu.Lock()
		defer l.mu.Unlock()
		l.nodes, l.last, l.busy = announced, time.Now(), false
	}()
}

// fetchAnnouncedNodes returns the nodes announced by at least half of the known voters.
func (r *replication) fetchAnnouncedNodes() map[announcedNode]bool {
	voters := r.knownVoters()
	nodeLists := make([][]*apiv1.Node, len(voters))
	r.askVoters(voters, func(ctx context.Context, i int, conn *grpc.ClientConn) error {
		var peerInfo peer.Peer
		answer, err := apiv1.NewRegistryClient(conn).Network(ctx, &apiv1.NetworkRequest{}, grpc.Peer(&peerInfo))
		if err == nil && voters[i].hasIdentity(identityOf(&peerInfo)) {
			nodeLists[i] = answer.Nodes
		}
		return err
	})
	count := map[announcedNode]int{}
	for _, nodes := range nodeLists {
		uniqueNodes := map[announcedNode]bool{} // each voter counts once
		for _, node := range nodes {
			if id, err := risk.ParseID(node.Id); err == nil {
				uniqueNodes[announcedNode{id, node.Institution, node.Name}] = true
			}
		}
		for k := range uniqueNodes {
			count[k]++
		}
	}
	announced := map[announcedNode]bool{}
	for k, votes := range count {
		if votes >= max(1, (len(voters)+1)/2) {
			announced[k] = true
		}
	}
	return announced
}

// knownVoter is another voter in this node's raft configuration.
type knownVoter struct {
	server string
	record *risk.NodeRecord
}

func (v *knownVoter) hasIdentity(nodeIdentity identity.Identity) bool {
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
		id, _, err := parseServerID(server.ID)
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

// askVoters calls ask for all voters concurrently, with a timeout of nodeStatusTimeout.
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

// confirmLeader reports whether a majority of the voters follow server in the given term. If server
// is a voter, it counts toward that majority.
func (r *replication) confirmLeader(ctx context.Context, server string, term uint64) bool {
	select {
	case <-r.raftReady:
	case <-ctx.Done():
		return false
	}
	if nodes, err := r.store.Nodes(); err != nil || len(nodes) == 0 || r.recovery.initialSyncState.isRunning.Load() {
		return err == nil // no voter is known, or nothing can be lost; see initialSync
	}
	voters, need := r.knownVoters(), r.majority()
	others := slices.DeleteFunc(slices.Clone(voters), func(v knownVoter) bool { return v.server == server })
	if len(others) < len(voters) {
		need-- // the leader votes for itself
	}
	if need <= 0 {
		return true
	}
	follow := make([]bool, len(others))
	r.askVoters(others, func(ctx context.Context, i int, conn *grpc.ClientConn) error {
		var peerInfo peer.Peer
		answer, err := apiv1.NewClusterClient(conn).NodeStatus(ctx, &apiv1.NodeStatusRequest{}, grpc.Peer(&peerInfo))
		follow[i] = err == nil && others[i].hasIdentity(identityOf(&peerInfo)) && answer.Leader == server && answer.Term == term
		return err
	})
	count := 0
	for _, yes := range follow {
		if yes {
			count++
		}
	}
	if count < need {
		r.log.Debug("too few voters confirmed the leader", "server", server, "term", term, "confirmed by", count, "of", need)
	}
	return count >= need
}

// majority returns the size of a majority in this node's raft configuration.
func (r *replication) majority() int {
	voters := 0
	for _, server := range r.raft.Servers() {
		if server.Voter {
			voters++
		}
	}
	return voters/2 + 1
}
