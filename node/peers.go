package node

import (
	"cmp"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"math/rand/v2"
	"net"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/keepalive"
	"google.golang.org/grpc/status"

	"github.com/risknet/risknet/api/rpcerror"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/consensus"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/sys/timelimit"
	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/node/base/wire"
	"github.com/risknet/risknet/node/controls/exceptions"
	"github.com/risknet/risknet/node/replica/ledgerhttp"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
)

// peerIdleTimeout ends the attempts to reconnect to an address that is no longer called, such as the old
// address of a moved node. That node would count them as refused connections.
const peerIdleTimeout = 2 * time.Minute

// peers caches one gRPC connection per peer node.
type peers struct {
	creds     *identity.Credentials
	netDialer consensus.Dialer

	mu    sync.Mutex
	conns map[nodeAddress]*grpc.ClientConn
}

func newPeers(creds *identity.Credentials, dialer consensus.Dialer) *peers {
	return &peers{creds: creds, netDialer: dialer, conns: map[nodeAddress]*grpc.ClientConn{}}
}

// nodeAddress is the API address of a node, with the node's name and institution.
type nodeAddress struct{ institution, name, api string }

// dial connects to one node. It refuses any other node that answers at the address.
func (p *peers) dial(address nodeAddress) (*grpc.ClientConn, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if conn, ok := p.conns[address]; ok {
		return conn, nil
	}
	expected := identity.Identity{Network: p.creds.Identity.Network, Institution: address.institution, Role: identity.RoleNode, Name: address.name}
	conn, err := grpc.NewClient("passthrough:///"+address.api,
		grpc.WithContextDialer(p.netDialer),
		grpc.WithTransportCredentials(&nodeCredentials{TransportCredentials: credentials.NewTLS(&tls.Config{}), own: p.creds, expected: expected}),
		grpc.WithDefaultCallOptions(grpc.ForceCodecV2(apiv1.Codec{}), grpc.MaxCallRecvMsgSize(16<<20)),
		grpc.WithStaticStreamWindowSize(apiv1.AnswerWindow), grpc.WithStaticConnWindowSize(apiv1.ConnWindow),
		grpc.WithConnectParams(grpc.ConnectParams{MinConnectTimeout: timelimit.Of(2 * time.Second),
			Backoff: backoff.Config{BaseDelay: 50 * time.Millisecond, Multiplier: 1.6, Jitter: 0.2, MaxDelay: time.Second}}),
		grpc.WithIdleTimeout(peerIdleTimeout),
		grpc.WithKeepaliveParams(keepalive.ClientParameters{Time: 10 * time.Second, Timeout: 3 * time.Second}))
	if err != nil {
		return nil, err
	}
	p.conns[address] = conn
	return conn, nil
}

func addressOf(record *risk.NodeRecord) nodeAddress {
	return nodeAddress{record.Institution, record.Name, record.API}
}

func (p *peers) closeAll() {
	p.mu.Lock()
	defer p.mu.Unlock()
	for target, conn := range p.conns {
		conn.Close()
		delete(p.conns, target)
	}
}

// nodeCredentials is a TransportCredentials that uses the latest certificate for each handshake.
type nodeCredentials struct {
	credentials.TransportCredentials // for everything except handshakes
	own                              *identity.Credentials
	expected                         identity.Identity
}

func (c *nodeCredentials) ClientHandshake(ctx context.Context, authority string, raw net.Conn) (net.Conn, credentials.AuthInfo, error) {
	conn := c.own.TrackConnection(raw)
	secure, info, err := credentials.NewTLS(c.own.ClientTLS(conn, c.expected)).ClientHandshake(ctx, authority, conn)
	if err != nil {
		return nil, nil, errors.Join(err, conn.Close())
	}
	return secure, info, nil
}

// Clone returns the same credentials, because they never change.
func (c *nodeCredentials) Clone() credentials.TransportCredentials { return c }

// leader returns a connection to the leader.
func (r *replication) leader() (apiv1.PeersClient, error) {
	server, _ := r.raft.Leader()
	if server == "" {
		return nil, rpcerror.Errorf(problem.NotNow, "no leader is known right now: an election is in progress, or no majority of the voters is reachable; send the same bytes again in a moment")
	}
	id, _, err := parseServerID(server)
	if err != nil {
		return nil, env.InternalError(err)
	}
	if id == r.id {
		return nil, rpcerror.Errorf(problem.NotNow, "this node has just become the leader; send the same bytes again in a moment")
	}
	nodes, err := r.store.Nodes()
	if err != nil {
		return nil, env.InternalError(err)
	}
	for _, other := range nodes {
		if other.Node == id {
			conn, err := r.peers.dial(addressOf(other))
			if err != nil {
				return nil, err
			}
			return apiv1.NewPeersClient(conn), nil
		}
	}
	return nil, rpcerror.Errorf(problem.NotNow, "this node has not received the leader's node record yet; send the same bytes again in a moment")
}

// peerService answers the calls of other nodes.
type peerService struct {
	apiv1.UnimplementedPeersServer
	replication *replication
	checkpoints *checkpoints
	ledger      *ledgerhttp.Server
	exceptions  *exceptions.Keeper
	identities  *exceptions.IdentityChecks
	access      *access
	ready       func() error
}

func (s *peerService) Forward(req *apiv1.SubmitRequest, stream grpc.ServerStreamingServer[apiv1.ForwardAnswer]) error {
	if err := wire.KnownFieldsOnly(req); err != nil {
		return status.Error(codes.InvalidArgument, err.Error())
	}
	receipt, err := s.replication.submit(stream.Context(), req, false, func(promise []byte) {
		_ = stream.Send(&apiv1.ForwardAnswer{Promise: promise}) // the caller may have gone away
	})
	if errors.Is(err, consensus.ErrNotLeader) {
		return rpcerror.Errorf(problem.NotNow, "leadership has moved; send the same bytes again in a moment")
	}
	if err != nil {
		return err
	}
	return stream.Send(&apiv1.ForwardAnswer{Receipt: receipt})
}

func (s *peerService) Exceptions(req *apiv1.ExceptionsRequest, stream grpc.ServerStreamingServer[apiv1.ExceptionsPart]) error {
	return s.exceptions.AnswerPeer(req, stream)
}

func (s *peerService) IdentityChecks(req *apiv1.IdentityChecksRequest, stream grpc.ServerStreamingServer[apiv1.ExceptionsPart]) error {
	return s.identities.AnswerPeer(req, stream)
}

func (s *peerService) Chunk(_ context.Context, req *apiv1.ChunkRequest) (*apiv1.ChunkResponse, error) {
	return s.ledger.Chunk(req)
}

func (s *peerService) ReadIndex(ctx context.Context, req *apiv1.ReadIndexRequest) (*apiv1.ReadIndexResponse, error) {
	// Record the caller's lag first, so that imports slow down promptly. Under load, raft.ReadIndex
	// can take a second.
	caller := callerOf(ctx)
	s.replication.importPace.recordLag(caller.Name, s.replication.now(), time.Duration(req.LagMs)*time.Millisecond, s.replication.cfg.Stale.MaxAge)
	index, err := s.replication.raft.ReadIndex(ctx)
	if err != nil {
		return nil, status.Error(codes.Unavailable, err.Error())
	}
	if req.TimeMs != 0 {
		s.replication.clocks.record(clockOwner{caller.Institution, caller.Name}, time.UnixMilli(req.TimeMs), s.replication.now())
	}
	medianTime := s.replication.clocks.medianTime() // median of the voters' clocks
	s.replication.clocks.confirmByFollower(time.UnixMilli(req.TimeMs), medianTime)
	return &apiv1.ReadIndexResponse{Index: index, TimeMs: medianTime.at.UnixMilli(), Clocks: uint32(medianTime.clockCount)}, nil
}

// readIndex returns the commit index, and the time derived from the nodes' clocks. The time is zero if
// the leader runs a release that does not compare clocks. readIndex also sends this node's lag to the
// leader; see importPace.
func (r *replication) readIndex(ctx context.Context, lag time.Duration) (index uint64, networkTime medianTime, err error) {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	index, err = r.raft.ReadIndex(ctx)
	if !errors.Is(err, consensus.ErrNotLeader) {
		return index, r.clocks.medianTime(), err
	}
	peer, err := r.leader()
	if err != nil {
		return 0, networkTime, err
	}
	resp, err := peer.ReadIndex(ctx, &apiv1.ReadIndexRequest{TimeMs: r.now().UnixMilli(), LagMs: uint32(min(lag, time.Hour).Milliseconds())})
	if resp.GetTimeMs() != 0 {
		networkTime = medianTime{time.UnixMilli(resp.TimeMs), int(resp.Clocks)}
		r.trustedTime.Confirm(networkTime.at, maxClockDifference)
	}
	return resp.GetIndex(), networkTime, err
}

// knownPeer describes another node of the network.
type knownPeer struct {
	Institution string `json:"institution"`
	Name        string `json:"name"`
	API         string `json:"api"`
	Voter       bool   `json:"voter"`
	Checksum    uint32 `json:"checksum,omitempty"` // of the other fields; releases up to v0.3.0 wrote none
}

func (p *knownPeer) computeChecksum() uint32 {
	return crc32.ChecksumIEEE(fmt.Appendf(nil, "%q %q %q %t", p.Institution, p.Name, p.API, p.Voter))
}

func (p *knownPeer) isDamaged() bool { return p.Checksum != 0 && p.Checksum != p.computeChecksum() }

func knownPeerOf(record *risk.NodeRecord) knownPeer {
	return knownPeer{Institution: record.Institution, Name: record.Name, API: record.API, Voter: record.Suffrage == risk.Voter}
}

// identity returns the identity in the node's certificate.
func (p *knownPeer) identity(network string) identity.Identity {
	return identity.Identity{Network: network, Institution: p.Institution, Role: identity.RoleNode, Name: p.Name}
}

// knownPeers finds the other nodes of the network. The store holds a record for each node. The list
// is also saved in two files, so that peers can be found even if the store is unreadable. A damaged
// file is ignored. Otherwise a rebuild would wait for ever for a voter that does not exist.
type knownPeers struct {
	self     risk.ID
	dirs     []string       // directories that hold peersFile, newest first
	founding []*risk.Signed // the network's first commands
	store    *store.Store   // nil until the store is open
}

const peersFile = "peers.json"

// newKnownPeers uses one file in cfg.Anchor and one in cfg.Data. cfg.Anchor is a directory that is
// never restored from a backup, so its file counts as the newer one.
func newKnownPeers(cfg *config.Config, self risk.ID, founding []*risk.Signed) *knownPeers {
	return &knownPeers{self: self, dirs: []string{cfg.Anchor, cfg.Data}, founding: founding}
}

// save copies the list of peers from the store to both files.
func (k *knownPeers) save() error {
	peers, err := k.fromStore()
	if err != nil || len(peers) == 0 {
		return err
	}
	for i := range peers {
		peers[i].Checksum = peers[i].computeChecksum()
	}
	text, err := json.Marshal(peers)
	if err != nil {
		return err
	}
	for _, dir := range k.dirs {
		path := filepath.Join(dir, peersFile)
		if old, err := os.ReadFile(path); err == nil && string(old) == string(text) {
			continue
		}
		if err := replaceOrOverwrite(path, text); err != nil && !isDiskFull(err) { // one file is enough
			return err
		}
	}
	return nil
}

// fromStore returns the peers that have a record in the store.
func (k *knownPeers) fromStore() ([]knownPeer, error) {
	nodes, err := k.store.Nodes()
	if err != nil {
		return nil, err
	}
	var peers []knownPeer
	for _, record := range nodes {
		if record.Node != k.self {
			peers = append(peers, knownPeerOf(record))
		}
	}
	return peers, nil
}

func readPeersFile(dir string) []knownPeer {
	var peers []knownPeer
	text, err := os.ReadFile(filepath.Join(dir, peersFile))
	if err != nil || json.Unmarshal(text, &peers) != nil {
		return nil
	}
	if slices.ContainsFunc(peers, func(p knownPeer) bool { return p.isDamaged() }) {
		return nil
	}
	return peers
}

// foundingPeers returns the peers registered by the network's first commands.
func foundingPeers(founding []*risk.Signed, self risk.ID) []knownPeer {
	var peers []knownPeer
	for _, signed := range founding {
		command, err := risk.DecodeCommand(signed.Header)
		if err != nil {
			continue
		}
		if p, ok := command.Params.(*risk.NodeRecord); ok && p.Node != self {
			peers = append(peers, knownPeerOf(p))
		}
	}
	return peers
}

// lists returns the peer lists from all sources, newest first: the two files, the store, and the
// network's first commands.
func (k *knownPeers) lists() (all [][]knownPeer) {
	for _, dir := range k.dirs {
		all = append(all, readPeersFile(dir))
	}
	if k.store != nil {
		peers, _ := k.fromStore() // on error, rely on the files
		all = append(all, peers)
	}
	return append(all, foundingPeers(k.founding, k.self))
}

// newest returns the newest list that is not empty.
func (k *knownPeers) newest() []knownPeer {
	for _, peers := range k.lists() {
		if len(peers) > 0 {
			return peers
		}
	}
	return nil
}

// addresses returns the addresses from all lists, because a node may have moved.
func (k *knownPeers) addresses() []nodeAddress { return uniqueAddresses(k.lists()...) }

// voterAddresses returns the addresses of the voters in the newest list.
func (k *knownPeers) voterAddresses() []nodeAddress {
	return uniqueAddresses(slices.DeleteFunc(k.newest(), func(p knownPeer) bool { return !p.Voter }))
}

// someAddresses returns the addresses of the voters, and of a few random other nodes. Periodic questions
// use it, so that a node's calls do not grow with the size of the network.
func (k *knownPeers) someAddresses() []nodeAddress {
	voters := k.voterAddresses()
	others := slices.DeleteFunc(k.addresses(), func(a nodeAddress) bool { return slices.Contains(voters, a) })
	rand.Shuffle(len(others), func(i, j int) { others[i], others[j] = others[j], others[i] })
	return append(voters, others[:min(len(others), maxPeersPerRound)]...)
}

// uniqueAddresses returns the distinct addresses in the given lists.
func uniqueAddresses(lists ...[]knownPeer) []nodeAddress {
	var addresses []nodeAddress
	for _, p := range slices.Concat(lists...) {
		addresses = append(addresses, nodeAddress{p.Institution, p.Name, p.API})
	}
	slices.SortFunc(addresses, func(a, b nodeAddress) int {
		return cmp.Or(cmp.Compare(a.api, b.api), cmp.Compare(a.institution, b.institution), cmp.Compare(a.name, b.name))
	})
	return slices.Compact(addresses)
}
