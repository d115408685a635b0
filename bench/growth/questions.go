package main

import (
	"context"
	"crypto/tls"
	"errors"
	"math/rand/v2"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/consensus"
	"github.com/risknet/risknet/node/base/config"
)

// These times are those of a node.
const (
	leaderCheckInterval = 3 * time.Second // node/otherleader.go
	statusInterval      = time.Second     // node/raft.go
	questionTimeout     = 2 * time.Second // node/peers.go
)

// questions asks and answers the periodic gRPC calls of one node. Requests for cosignatures are left
// out, because the number that the leader gets does not grow with the network.
type questions struct {
	apiv1.UnimplementedPeersServer
	replica *consensus.Replica
	creds   credentials.TransportCredentials
	address string
	server  *grpc.Server
	leader  apiv1.PeersClient // nil on the leader
	conns   map[string]*grpc.ClientConn

	running  context.Context
	cancel   context.CancelFunc
	work     sync.WaitGroup
	answered atomic.Int64 // questions about freshness that this server has confirmed
	failed   atomic.Int64 // questions of this server that got an error
}

// serveQuestions starts to answer. leaderAPI is empty on the leader.
func serveQuestions(replica *consensus.Replica, config *tls.Config, leaderAPI string) (*questions, error) {
	q := &questions{replica: replica, creds: credentials.NewTLS(config), conns: map[string]*grpc.ClientConn{}}
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	if leaderAPI != "" {
		conn, err := q.dial(leaderAPI)
		if err != nil {
			return nil, errors.Join(err, listener.Close())
		}
		q.leader = apiv1.NewPeersClient(conn)
	}
	q.address = listener.Addr().String()
	q.running, q.cancel = context.WithCancel(context.Background())
	q.server = grpc.NewServer(grpc.Creds(q.creds), grpc.ForceServerCodecV2(apiv1.Codec{}),
		grpc.StaticStreamWindowSize(apiv1.RequestWindow), grpc.StaticConnWindowSize(apiv1.ConnWindow))
	apiv1.RegisterPeersServer(q.server, q)
	apiv1.RegisterClusterServer(q.server, statusService{})
	q.work.Go(func() { _ = q.server.Serve(listener) }) // callers count the failures
	return q, nil
}

// dial returns the one connection to an address.
func (q *questions) dial(address string) (*grpc.ClientConn, error) {
	if conn := q.conns[address]; conn != nil {
		return conn, nil
	}
	conn, err := grpc.NewClient("passthrough:///"+address, grpc.WithNoProxy(), grpc.WithTransportCredentials(q.creds),
		grpc.WithDefaultCallOptions(grpc.ForceCodecV2(apiv1.Codec{})),
		grpc.WithStaticStreamWindowSize(apiv1.AnswerWindow), grpc.WithStaticConnWindowSize(apiv1.ConnWindow))
	if err == nil {
		q.conns[address] = conn
	}
	return conn, err
}

// startAsking starts a follower's questions: about freshness, and about the leader that each of the
// other voters follows.
func (q *questions) startAsking(voterAPIs []string) error {
	q.repeat(config.Default().Stale.AskEvery, q.askFreshness)
	q.repeat(leaderCheckInterval, q.askFreshness)
	for _, address := range voterAPIs {
		if address == q.address {
			continue
		}
		conn, err := q.dial(address)
		if err != nil {
			return err
		}
		q.repeat(leaderCheckInterval, func(ctx context.Context) error {
			_, err := apiv1.NewPeersClient(conn).Witness(ctx, &apiv1.WitnessRequest{})
			return err
		})
	}
	return nil
}

// startAskingStatus starts the leader's question to each follower that it does not ask yet.
func (q *questions) startAskingStatus(followerAPIs []string) error {
	for _, address := range followerAPIs {
		if q.conns[address] != nil {
			continue
		}
		conn, err := q.dial(address)
		if err != nil {
			return err
		}
		q.repeat(statusInterval, func(ctx context.Context) error {
			_, err := apiv1.NewClusterClient(conn).NodeStatus(ctx, &apiv1.NodeStatusRequest{})
			return err
		})
	}
	return nil
}

// repeat asks at a fixed rate, without waiting for earlier answers. It begins at a random moment,
// because real nodes do not start together.
func (q *questions) repeat(interval time.Duration, ask func(context.Context) error) {
	askOnce := func() {
		ctx, cancel := context.WithTimeout(q.running, questionTimeout)
		defer cancel()
		if ask(ctx) != nil {
			q.failed.Add(1)
		}
	}
	q.work.Go(func() {
		wait(q.running, rand.N(interval))
		ticks := time.Tick(interval)
		for {
			q.work.Go(askOnce)
			select {
			case <-ticks:
			case <-q.running.Done():
				return
			}
		}
	})
}

func (q *questions) askFreshness(ctx context.Context) (err error) {
	request := &apiv1.ReadIndexRequest{TimeMs: time.Now().UnixMilli()}
	if q.leader == nil {
		_, err = q.ReadIndex(ctx, request)
	} else {
		_, err = q.leader.ReadIndex(ctx, request)
	}
	return err
}

func (q *questions) ReadIndex(ctx context.Context, _ *apiv1.ReadIndexRequest) (*apiv1.ReadIndexResponse, error) {
	index, err := q.replica.ReadIndex(ctx)
	if err != nil {
		return nil, err
	}
	q.answered.Add(1)
	return &apiv1.ReadIndexResponse{Index: index, TimeMs: time.Now().UnixMilli()}, nil
}

// Witness confirms the leader before it answers, as a node does.
func (q *questions) Witness(ctx context.Context, _ *apiv1.WitnessRequest) (*apiv1.WitnessResponse, error) {
	if err := q.askFreshness(ctx); err != nil {
		return nil, err
	}
	stats := q.replica.Stats()
	return &apiv1.WitnessResponse{Ready: true, Leader: stats.LeaderID, CurrentTerm: stats.Term}, nil
}

type statusService struct {
	apiv1.UnimplementedClusterServer
}

func (statusService) NodeStatus(context.Context, *apiv1.NodeStatusRequest) (*apiv1.NodeStatusResponse, error) {
	return &apiv1.NodeStatusResponse{Ready: true}, nil
}

func (q *questions) stop() {
	q.cancel()
	q.server.Stop()
	q.work.Wait()
	for _, conn := range q.conns {
		_ = conn.Close()
	}
}
