package ask

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"sync/atomic"
	"time"

	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/problem/readiness"
)

const (
	// maxConnections limits the connections to one node. A node allows 512 per certificate
	// (limits.connections_each).
	maxConnections = 64
	// maxHandshakes limits concurrent TLS handshakes with one node. During a burst, reusing a few
	// connections is cheaper for both sides than opening hundreds.
	maxHandshakes = 4
	// minConclusiveTimeout is the shortest timeout that can mark a node as unreachable. Missing a
	// shorter deadline says little about the node's health.
	minConclusiveTimeout = 100 * time.Millisecond
	// connectTimeout bounds one connection attempt, which may outlive the request that started it.
	connectTimeout = 3 * time.Second
	// idleTimeout is when we close an idle connection. It is shorter than the node's idle timeout.
	// net/http reuses the newest idle connection first, so the spare ones time out after a burst.
	idleTimeout    = 30 * time.Second
	maxAnswerBytes = 16 << 20
)

// node holds the connections to one server, and its health.
type node struct {
	client         *Client
	address        string
	transport      *http.Transport
	openRequests   chan struct{} // semaphore for requests in flight
	openHandshakes chan struct{} // semaphore for handshakes in progress
	state          atomic.Int32
	slowAfter      atomic.Int64 // a slow node is ready again once a probe takes less
	answeredAt     atomic.Int64 // of its last check, in Unix nanoseconds
	isWatched      atomic.Bool  // watchNode is polling this node
	isOutdated     atomic.Bool  // it decides from its last good copy
}

// Node states, in order of preference.
const (
	ready       int32 = iota // healthy, or not contacted yet
	slow                     // a check was late
	unready                  // responds, but is starting or stale
	unreachable              // does not respond, or fails authentication
)

// rank orders the nodes by state, and puts the current nodes of each state first.
func (n *node) rank() int32 {
	if n.isOutdated.Load() {
		return 2*n.state.Load() + 1
	}
	return 2 * n.state.Load()
}

// setState records the state. When a node becomes unreachable, its idle connections are closed,
// because they may be dead.
func (n *node) setState(state int32) {
	if n.state.Swap(state) != unreachable && state == unreachable {
		n.transport.CloseIdleConnections()
	}
}

func (c *Client) newNode(address string) *node {
	n := &node{client: c, address: address, openRequests: make(chan struct{}, maxConnections), openHandshakes: make(chan struct{}, maxHandshakes)}
	// Proxy stays nil, because HTTPS_PROXY is meant for internet traffic, not for our own nodes.
	n.transport = &http.Transport{DialTLSContext: n.dial, MaxConnsPerHost: maxConnections + 2, MaxIdleConnsPerHost: maxConnections,
		IdleConnTimeout: idleTimeout, DisableCompression: true}
	return n
}

func (n *node) dial(ctx context.Context, network, address string) (net.Conn, error) {
	if _, err := n.client.credentials(); err != nil {
		return nil, &nodeError{error: err, state: unreachable, retryAfter: noRetry}
	}
	ctx, cancel := context.WithTimeout(ctx, connectTimeout)
	defer cancel()
	defer context.AfterFunc(n.client.ctx, cancel)()
	raw, err := n.client.config.dial(ctx, network, address)
	if err != nil {
		return nil, err
	}
	select {
	case n.openHandshakes <- struct{}{}:
		defer func() { <-n.openHandshakes }()
	case <-ctx.Done():
		_ = raw.Close()
		return nil, ctx.Err()
	}
	conn := tls.Client(raw, n.tlsConfig())
	if err := conn.HandshakeContext(ctx); err != nil {
		_ = raw.Close()
		return nil, err
	}
	return conn, nil
}

// tlsConfig returns the TLS configuration for one connection. The handshake succeeds only if the
// peer is a node of our institution.
func (n *node) tlsConfig() *tls.Config {
	own := n.client.loaded.Load()
	files := own.files
	bundle := files.Current()
	host, _, _ := net.SplitHostPort(n.address)
	return &tls.Config{MinVersion: tls.VersionTLS13, ServerName: host, RootCAs: bundle.CAs,
		Certificates: []tls.Certificate{bundle.Certificate},
		GetClientCertificate: func(request *tls.CertificateRequestInfo) (*tls.Certificate, error) {
			certificate, err := files.GetCertificate(request)
			if err != nil {
				return nil, &nodeError{error: err, state: unreachable, retryAfter: noRetry}
			}
			return certificate, nil
		},
		VerifyConnection: func(state tls.ConnectionState) error {
			peer := state.PeerCertificates[0]
			err := identity.CheckNode(bundle.Certificate.Leaf, peer)
			if err == nil {
				err = identity.CheckInstitution(peer, []string{own.institution})
			}
			if err != nil {
				return &nodeError{error: fmt.Errorf("%s: %w", n.address, err), state: unreachable, retryAfter: noRetry}
			}
			return nil
		}}
}

// send sends one request and passes the response to handle. remainingNodes is the number of nodes
// not tried yet, and send leaves part of ctx's time for them. Time spent waiting for a free
// connection does not count against the node's timeout.
func (n *node) send(ctx context.Context, remainingNodes int, method string, request []byte, handle responseHandler) error {
	if err := n.waitForSlot(ctx, remainingNodes); err != nil {
		return err
	}
	defer func() { <-n.openRequests }()
	timeout := timeoutPerNode(ctx, remainingNodes+1)
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	data, err := n.call(ctx, http.MethodPost, "/risknet.v1."+method, requestHeader, request)
	if nodeErr, ok := errors.AsType[*nodeError](err); ok && timeout < minConclusiveTimeout && ctx.Err() != nil {
		n.client.watchNode(n) // inconclusive; probe the node in the background
		return &nodeError{error: nodeErr.error, state: ready, retryAfter: noRetry}
	}
	if err != nil {
		return err
	}
	if err := handle(data); err != nil {
		return n.unreadableError(err)
	}
	return nil
}

func (n *node) unreadableError(err error) error {
	return &nodeError{error: problem.Errorf("failed to parse the response from %s (%w); check that this is a node's listen.http address", n.address, err), state: unready, retryAfter: noRetry}
}

// waitForSlot waits until the node has fewer than [maxConnections] open requests.
func (n *node) waitForSlot(ctx context.Context, remainingNodes int) error {
	select {
	case n.openRequests <- struct{}{}:
		return nil
	default:
	}
	oldState, timer := n.state.Load(), time.NewTimer(timeoutPerNode(ctx, remainingNodes+1))
	defer timer.Stop()
	select {
	case n.openRequests <- struct{}{}:
		if oldState == unreachable || n.state.Load() != unreachable {
			return nil
		}
		<-n.openRequests // the node became unreachable while we waited
	case <-timer.C:
	case <-ctx.Done():
	}
	return &nodeError{state: ready, error: problem.Errorf("too many concurrent requests to %s", n.address)}
}

const probePath = "/readyz"

// probeState queries the node's readiness endpoint.
func (n *node) probeState(ctx context.Context) (state int32) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	began := time.Now()
	_, err := n.call(ctx, http.MethodGet, probePath, requestHeader, nil)
	if nodeErr, ok := errors.AsType[*nodeError](err); ok {
		return nodeErr.state
	}
	if n.state.Load() == slow && time.Since(began) >= time.Duration(n.slowAfter.Load()) {
		return slow
	}
	return ready
}

// fetchNodeAddresses returns the addresses of the institution's nodes from the network registry.
func (n *node) fetchNodeAddresses(ctx context.Context) (addresses []string, err error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	data, err := n.call(ctx, http.MethodPost, "/risknet.v1.Registry/Network", requestHeader, []byte("{}"))
	if err != nil {
		return nil, err
	}
	var network struct {
		Nodes []struct{ Institution, HTTP string }
	}
	if err := json.Unmarshal(data, &network); err != nil {
		return nil, err
	}
	for _, record := range network.Nodes {
		if record.Institution == n.client.loaded.Load().institution && record.HTTP != "" {
			addresses = append(addresses, record.HTTP)
		}
	}
	return addresses, nil
}

// requestHeader is sent with every request. The Idempotency-Key entry makes net/http retry a
// request if the node has just closed the idle connection. net/http only checks that the entry
// exists, and does not transmit an empty one.
var requestHeader = http.Header{"Content-Type": {"application/json"}, "Idempotency-Key": {}}

// call performs one HTTP request. It does not follow redirects, because the body contains
// identifiers.
func (n *node) call(ctx context.Context, method, path string, header http.Header, body []byte) ([]byte, error) {
	request, err := http.NewRequestWithContext(ctx, method, "https://"+n.address+path, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	request.Header = header
	response, err := n.transport.RoundTrip(request)
	if err != nil {
		return nil, n.transportError(err)
	}
	defer response.Body.Close()
	if path == probePath {
		n.isOutdated.Store(response.Header.Get(readiness.LastGoodCopyHeader) != "")
	}
	data, err := io.ReadAll(io.LimitReader(response.Body, maxAnswerBytes))
	if err != nil {
		return nil, n.transportError(err)
	}
	if response.StatusCode != http.StatusOK {
		return nil, n.responseError(response.StatusCode, data)
	}
	return data, nil
}
