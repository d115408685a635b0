package node

import (
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/health"
	healthpb "google.golang.org/grpc/health/grpc_health_v1"
	"google.golang.org/grpc/keepalive"
	"google.golang.org/grpc/peer"
	"google.golang.org/grpc/reflection"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/internal/problem/alarmkind"
	"github.com/risknet/risknet/internal/sys/cores"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/node/base/siblings"
	"github.com/risknet/risknet/node/history/copies"
	"github.com/risknet/risknet/node/history/fills"
	"github.com/risknet/risknet/node/history/subjectindex"
	"github.com/risknet/risknet/node/replica/registry"
	"github.com/risknet/risknet/node/serving"
	"github.com/risknet/risknet/node/tasks/conflicts"
)

// apiHandshakeTimeout is longer than the handshake timeout on the other ports. After a node restarts,
// some gRPC clients, such as Python's, reconnect but wait several seconds before the handshake. Such
// idle connections do not block other clients; see identity.Listener.
const apiHandshakeTimeout = 20 * time.Second

// minCallWorkers is the minimum size of the gRPC worker pool. If all workers are busy, gRPC starts a
// new goroutine per call, and each new stack must grow several times. With 50 callers, stack growth
// took a tenth of the node's CPU time.
const minCallWorkers = 64

// newServer returns the gRPC server. It sets the limits that gRPC leaves unbounded by default.
func (n *Node) newServer(checks *serving.Service) *grpc.Server {
	server := grpc.NewServer(append(checks.ServerOptions(),
		grpc.Creds(&callerCredentials{credentials.NewTLS(n.creds.ServerTLS(apiListener)), n.creds}),
		grpc.NumStreamWorkers(uint32(max(minCallWorkers, cores.Count()))),
		grpc.StaticStreamWindowSize(apiv1.RequestWindow), grpc.StaticConnWindowSize(apiv1.ConnWindow),
		grpc.MaxConcurrentStreams(n.cfg.Limits.Streams),
		grpc.MaxRecvMsgSize(n.cfg.Limits.Message),
		grpc.ConnectionTimeout(apiHandshakeTimeout),
		grpc.KeepaliveEnforcementPolicy(keepalive.EnforcementPolicy{MinTime: 5 * time.Second, PermitWithoutStream: true}),
		grpc.KeepaliveParams(keepalive.ServerParameters{MaxConnectionIdle: 10 * time.Minute, Time: 30 * time.Second, Timeout: 10 * time.Second}),
		grpc.UnaryInterceptor(n.access.authorizeUnary),
		grpc.StreamInterceptor(n.access.authorizeStream))...)
	n.registerInstitutionServices(server, checks)
	apiv1.RegisterTokensServer(server, registry.NewTokens(n.features.env, n.store, n.keys))
	apiv1.RegisterPartnerNodesServer(server, n.features.partners)
	apiv1.RegisterEscrowNodesServer(server, n.features.escrows)
	apiv1.RegisterLinkNodesServer(server, n.features.links)
	apiv1.RegisterDraftsServer(server, conflicts.DraftsServer{DraftsServer: n.features.drafts, Log: n.features.steps})
	apiv1.RegisterImportsServer(server, n.features.imports)
	apiv1.RegisterSharedRecordsServer(server, n.features.shared)
	apiv1.RegisterSiblingsServer(server, siblingsServer{siblings.Service{Env: n.features.env}, n.features.fills, n.features.answers.Copies})
	apiv1.RegisterOwnDataServer(server, n.features.backups)
	apiv1.RegisterOwnDataNodesServer(server, n.features.losses)
	apiv1.RegisterActivityServer(server, &subjectindex.Service{
		Env: n.features.env, Answers: n.features.answers, Lists: n.features.ownLists, State: n.store, Checker: n.checker,
	})
	apiv1.RegisterHintsServer(server, n.features.paymentCounts)
	apiv1.RegisterPeersServer(server, &peerService{replication: n.replication, checkpoints: n.checkpoints, ledger: n.ledger,
		exceptions: n.features.exceptions, identities: n.features.identityChecks, access: n.access, ready: n.ready})
	healthpb.RegisterHealthServer(server, n.health)
	if n.cfg.Development {
		reflection.Register(server)
	}
	for service := range server.GetServiceInfo() {
		n.health.SetServingStatus(service, healthpb.HealthCheckResponse_NOT_SERVING) // until watchHealth updates it
	}
	return server
}

// callerCredentials is a TransportCredentials that parses the caller's identity once per connection.
type callerCredentials struct {
	credentials.TransportCredentials
	creds *identity.Credentials
}

func (c *callerCredentials) ServerHandshake(raw net.Conn) (net.Conn, credentials.AuthInfo, error) {
	conn, info, err := c.TransportCredentials.ServerHandshake(raw)
	if err != nil {
		identity.ReportHandshake(raw, err)
		return nil, nil, err
	}
	return conn, newCallerInfo(c.creds, info.(credentials.TLSInfo).State), nil
}

func (c *callerCredentials) Clone() credentials.TransportCredentials {
	return &callerCredentials{c.TransportCredentials.Clone(), c.creds}
}

// callerInfo holds a connection's TLS state and the caller's identity.
type callerInfo struct {
	credentials.TLSInfo
	identity identity.Identity
}

func newCallerInfo(creds *identity.Credentials, state tls.ConnectionState) callerInfo {
	return callerInfo{credentials.TLSInfo{State: state, CommonAuthInfo: credentials.CommonAuthInfo{SecurityLevel: credentials.PrivacyAndIntegrity}}, creds.Caller(state)}
}

// callerOf returns the identity of the caller. It returns the zero Identity if there is none, which
// mutual TLS rules out.
func callerOf(ctx context.Context) identity.Identity {
	p, ok := peer.FromContext(ctx)
	if !ok {
		return identity.Identity{}
	}
	return identityOf(p)
}

// identityOf returns the identity of the remote end of an incoming or outgoing connection.
func identityOf(p *peer.Peer) identity.Identity {
	switch info := p.AuthInfo.(type) {
	case callerInfo:
		return info.identity
	case credentials.TLSInfo:
		if len(info.State.PeerCertificates) > 0 {
			id, _ := identity.FromCertificate(info.State.PeerCertificates[0]) // zero if the certificate has none
			return id
		}
	}
	return identity.Identity{}
}

// serveAPI answers gRPC calls until the context ends. Running calls then get two seconds to finish.
func (n *Node) serveAPI(ctx context.Context) error {
	server := n.newServer(n.features.checkService())
	defer server.Stop() // stops the workers even if Serve returns on its own
	defer context.AfterFunc(ctx, func() {
		close(n.closing)
		n.health.Shutdown()
		forceStop := time.AfterFunc(2*time.Second, server.Stop)
		defer forceStop.Stop()
		server.GracefulStop()
	})()
	if err := server.Serve(n.listeners.api); err != nil && ctx.Err() == nil {
		return fmt.Errorf("api: %w", err)
	}
	return nil
}

// healthCheckInterval is how often a node checks its readiness.
const healthCheckInterval = 250 * time.Millisecond

// watchHealth updates the gRPC health service when the node's readiness changes, and logs new alarms.
func (n *Node) watchHealth(ctx context.Context) error {
	var wasReady, wasLedgerAhead bool
	for {
		state, readyErr := healthpb.HealthCheckResponse_SERVING, n.Ready()
		if n.readyForPayments() != nil {
			state = healthpb.HealthCheckResponse_NOT_SERVING
		}
		setHealth(ctx, n.health, state)
		switch {
		case wasReady && readyErr != nil:
			n.log.Error("alarm", "error", alarmkind.NotReady.Wrap(readyErr), "serves_payments", state == healthpb.HealthCheckResponse_SERVING)
		case !wasReady && readyErr == nil:
			n.log.Info("ready", "leaves", n.Head().Size)
		}
		aheadErr := n.replication.ledgerAheadError()
		if aheadErr != nil && !wasLedgerAhead {
			n.log.Error("alarm", "error", aheadErr)
		}
		wasReady, wasLedgerAhead = readyErr == nil, aheadErr != nil
		if !env.Pause(ctx, healthCheckInterval) {
			return nil
		}
	}
}

// setHealth sets the state of every service. The empty service name stands for the whole node.
func setHealth(ctx context.Context, server *health.Server, state healthpb.HealthCheckResponse_ServingStatus) {
	server.SetServingStatus("", state)
	known, err := server.List(ctx, &healthpb.HealthListRequest{})
	if err != nil {
		return // List fails only if there are too many services, which never happens
	}
	for service := range known.Statuses {
		server.SetServingStatus(service, state)
	}
}

func newHealth() *health.Server {
	h := health.NewServer()
	h.SetServingStatus("", healthpb.HealthCheckResponse_NOT_SERVING)
	return h
}

// siblingsServer joins the parts that answer the institution's other nodes.
type siblingsServer struct {
	siblings.Service
	*counterFills
	*historyCopies
}

// These give the embedded fields other names than Keeper.
type (
	counterFills  = fills.Keeper
	historyCopies = copies.Keeper
)
