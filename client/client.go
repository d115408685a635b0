package client

import (
	"context"
	"crypto/tls"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/connectivity"
	"google.golang.org/grpc/status"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/internal/access/savednodes"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/sys/loop"
	"github.com/risknet/risknet/internal/sys/timelimit"
)

// Client calls the nodes of one network with one profile.
//
// Queries go to the endpoint specified by the caller. By default they go to the profile's own node, and fail over
// if that node does not answer. Queries that are private to an institution are never sent to other institutions'
// nodes. Commands always fail over, because any node accepts them.
type Client struct {
	profile *Profile
	files   *identity.ClientTLSFiles
	tls     *tls.Config       // built from the files at the time of Dial
	caller  identity.Identity // from the client certificate
	reach   Reach
	address string // of the node that is asked first
	pinned  bool   // the caller specified an endpoint, so queries do not fail over
	// savedPath and saved are set by RememberNodes.
	savedPath string
	saved     []string
	hasSaved  atomic.Bool

	mu           sync.Mutex
	openedOutbox *Outbox // opened lazily by the outbox method
	conns        map[string]*grpc.ClientConn
	own          ring // circular failover list of our institution's nodes
	all          ring // the same nodes, followed by other institutions' nodes
	keys         *Keyring
}

// Dial returns a client. It opens no connection before the first call. An empty endpoint means the profile's own node.
func Dial(p *Profile, endpoint string) (*Client, error) { return DialVia(nil, p, endpoint) }

// Reach is a custom dial function. A nil Reach means the default dialer.
type Reach func(ctx context.Context, address string) (net.Conn, error)

// DialVia is like [Dial], but uses reach to open connections.
func DialVia(reach Reach, p *Profile, endpoint string) (*Client, error) {
	files, err := identity.OpenOwnFiles(p.files())
	if err != nil {
		return nil, err
	}
	c := &Client{profile: p, files: files, tls: newTLSConfig(files), reach: reach, conns: map[string]*grpc.ClientConn{}}
	c.caller, _ = identity.FromCertificate(c.tls.Certificates[0].Leaf)
	c.pinned = endpoint != "" && endpoint != p.Endpoint
	if !c.pinned {
		endpoint = p.Endpoint
	}
	if _, _, err := net.SplitHostPort(endpoint); err != nil {
		return nil, problem.Errorf("endpoint: %q is not host:port", endpoint)
	}
	c.useOnlyNode(endpoint)
	return c, nil
}

// Close closes all connections.
func (c *Client) Close() {
	c.learnNodes()
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, conn := range c.conns {
		_ = conn.Close()
	}
	clear(c.conns)
	if c.openedOutbox != nil {
		_ = c.openedOutbox.Close()
		c.openedOutbox = nil
	}
}

// Outbox opens the profile's outbox. It returns nil if the profile has no outbox.
func (c *Client) Outbox() (*Outbox, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.profile.Outbox == "" || c.openedOutbox != nil {
		return c.openedOutbox, nil
	}
	var err error
	c.openedOutbox, err = OpenOutbox(c.profile.Outbox)
	return c.openedOutbox, err
}

// Profile returns the profile of the client.
func (c *Client) Profile() *Profile { return c.profile }

// TLSConfig returns the client's TLS settings, for requests to a node's HTTP server.
func (c *Client) TLSConfig() *tls.Config { return c.tls }

// Endpoint returns the address that is asked first.
func (c *Client) Endpoint() string { return c.address }

// Pin stops queries from failing over to other nodes. Call it before the client is shared.
func (c *Client) Pin() { c.pinned = true }

// Conn returns the connection to an address.
func (c *Client) Conn(address string) (*grpc.ClientConn, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if conn := c.conns[address]; conn != nil {
		return conn, nil
	}
	config := c.tls
	if slices.Contains(c.saved, address) { // the address may be somebody else's by now
		config = acceptInstitutions(config, []string{c.institution()})
	}
	conn, err := c.DialNode(address, config)
	if err == nil {
		c.conns[address] = conn
	}
	return conn, err
}

// retryTimeout is how long a query is retried while no node answers. Tests change it.
var retryTimeout = 5 * time.Second

// askTimeout is the time limit of one attempt, after which another node is asked.
const askTimeout = 10 * time.Second

// Ask calls a node, and retries until a node answers or retryTimeout elapses. Use it only for calls that are safe
// to repeat.
//
// If the caller specified an endpoint, only that node is called. Without one, Ask fails over, and tries a second
// node even if the first has used up retryTimeout.
func (c *Client) Ask(ctx context.Context, call func(context.Context, grpc.ClientConnInterface) error) error {
	deadline := time.Now().Add(retryTimeout)
	var previousErr error
	var explainedErr error // from a node that is up, which says more than a sibling's silence
	var refused certFailures
	for tries, wait := 1, minRetryPause; ; tries, wait = tries+1, nextWait(wait) {
		attemptCtx, cancel := context.WithTimeout(ctx, timelimit.Of(askTimeout))
		conn, err := c.attemptWithConn(attemptCtx, !c.pinned, call)
		allRefusedCert := refused.addAndCheckAllFailed(conn, err)
		cancel()
		if ctx.Err() != nil && previousErr != nil {
			err = previousErr // more informative than the context error
		}
		previousErr = err
		if len(c.saved) > 0 && status.Code(err) == codes.Unavailable && c.isConnected(conn.address) {
			explainedErr = wrapCallError(conn.address, err)
		}
		isPastDeadline := !time.Now().Before(deadline) && (tries > 1 || c.pinned)
		if !retryable(err) || isPastDeadline || allRefusedCert || !loop.Pause(ctx, wait) {
			if retryable(err) && explainedErr != nil {
				return explainedErr
			}
			return wrapCallError(conn.address, err)
		}
	}
}

func (c *Client) isConnected(address string) bool {
	conn, err := c.Conn(address)
	return err == nil && conn.GetState() == connectivity.Ready
}

// Network returns the network's records, and makes the network's nodes available to c for failover.
func (c *Client) Network(ctx context.Context) (*apiv1.NetworkResponse, error) {
	var network *apiv1.NetworkResponse
	err := c.Ask(ctx, func(ctx context.Context, conn grpc.ClientConnInterface) (err error) {
		network, err = apiv1.NewRegistryClient(conn).Network(ctx, &apiv1.NetworkRequest{})
		return err
	})
	if err != nil {
		return nil, err
	}
	c.addNodes(network)
	c.saveNodes(network)
	return network, nil
}

// addNodes makes the network's nodes available for failover. The nodes of the client's institution come first,
// because only they know its exceptions (private advice overrides) and any CA of its own for client certificates.
func (c *Client) addNodes(network *apiv1.NetworkResponse) {
	includeOthers := c.caller.Institution != ""
	c.mu.Lock()
	defer c.mu.Unlock()
	institutions := c.ownInstitutions(network)
	c.own.add(recordedAddresses(network, institutions, false))
	c.all.add(recordedAddresses(network, institutions, includeOthers))
}

// RememberNodes keeps the addresses of the institution's other nodes in a file. So a later client works even if
// the profile's node is down from its start. Call it right after [Dial].
func (c *Client) RememberNodes(path string) {
	c.savedPath = path
	c.useSavedNodes(savednodes.Read(path))
}

func (c *Client) useSavedNodes(addresses []string) {
	c.saved = slices.DeleteFunc(slices.Clone(addresses), func(address string) bool { return address == c.address })
	c.own.add(c.saved)
	c.all.add(c.saved)
}

func (c *Client) saveNodes(network *apiv1.NetworkResponse) {
	if c.savedPath == "" || len(network.GetNodes()) == 0 || c.hasSaved.Swap(true) {
		return
	}
	addresses := recordedAddresses(network, []string{c.institution()}, false)
	savednodes.Save(c.savedPath, slices.DeleteFunc(addresses, func(address string) bool { return address == c.address }))
}

// learnTimeout is all that a command waits for addresses that it did not need itself.
const learnTimeout = 200 * time.Millisecond

func (c *Client) learnNodes() {
	if c.savedPath == "" || c.hasSaved.Load() {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), learnTimeout)
	defer cancel()
	_, _ = c.attempt(ctx, true, func(ctx context.Context, conn grpc.ClientConnInterface) error {
		network, err := apiv1.NewRegistryClient(conn).Network(ctx, &apiv1.NetworkRequest{})
		c.saveNodes(network)
		return err
	})
}

// Submit sends a signed command to one node, once.
func (c *Client) Submit(ctx context.Context, request *apiv1.SubmitRequest) (*apiv1.Receipt, error) {
	var receipt *apiv1.Receipt
	address, err := c.attempt(ctx, true, func(ctx context.Context, conn grpc.ClientConnInterface) (err error) {
		receipt, err = apiv1.NewCommandsClient(conn).Submit(ctx, request)
		return err
	})
	return receipt, wrapCallError(address, err)
}

const (
	minRetryPause = 50 * time.Millisecond
	maxRetryPause = time.Second
)

func nextWait(wait time.Duration) time.Duration { return min(wait*2, maxRetryPause) }

// retryable reports whether a call may be repeated, because its outcome is not known or because the node could not
// handle it.
func retryable(err error) bool {
	switch status.Code(err) {
	case codes.Unavailable, codes.DeadlineExceeded, codes.Aborted, codes.ResourceExhausted:
		return true
	default:
		return false
	}
}

// HTTPAddress finds the HTTP side of the node whose gRPC side is asked.
func (c *Client) HTTPAddress(ctx context.Context) (string, error) {
	if !c.pinned && c.profile.HTTP != "" {
		return c.profile.HTTP, nil
	}
	network, err := c.Network(ctx)
	if err != nil {
		return "", err
	}
	for _, n := range network.Nodes {
		if n.Api == c.Endpoint() && n.Http != "" {
			return n.Http, nil
		}
	}
	return "", problem.Errorf("http: the HTTP address of %s is unknown; connect using the address in its node record", c.Endpoint())
}
