package client

import (
	"context"
	"slices"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/connectivity"
	"google.golang.org/grpc/status"

	"github.com/risknet/risknet/internal/identity"
)

// ring is a circular list of nodes for failover.
type ring struct {
	nodes       []string // addresses; the first is preferred
	current     int
	leftFirstAt time.Time // when we failed over from the first node
}

// useOnlyNode restricts the client to one node, until addNodes adds more.
func (c *Client) useOnlyNode(address string) {
	c.address = address
	c.own, c.all = ring{nodes: []string{address}}, ring{nodes: []string{address}}
}

func (r *ring) add(addresses []string) {
	for _, address := range addresses {
		if !slices.Contains(r.nodes, address) {
			r.nodes = append(r.nodes, address)
		}
	}
}

// useNext advances past the node at failedIndex, unless a concurrent call already has.
func (r *ring) useNext(failedIndex int) {
	if r.current != failedIndex {
		return
	}
	if failedIndex == 0 {
		r.leftFirstAt = time.Now()
	}
	r.current = (failedIndex + 1) % len(r.nodes)
}

// failbackDelay is how long to avoid the first node after it fails. Tests override it.
var failbackDelay = 20 * time.Second

// returnToFirst switches back to the first node once failbackDelay has passed and that node has
// reconnected.
func (r *ring) returnToFirst(firstConn *grpc.ClientConn) {
	if r.current == 0 || firstConn == nil || time.Since(r.leftFirstAt) < failbackDelay {
		return
	}
	if firstConn.GetState() == connectivity.Ready {
		r.current = 0
		return
	}
	firstConn.Connect()
}

// attemptConn is the connection for one attempt. Some methods may be sent only to our own
// institution's nodes, so attemptConn chooses a ring for each call.
type attemptConn struct {
	client       *Client
	mayUseOthers bool // failover is allowed

	ring    *ring // ring of the last call
	index   int   // index in ring of the node that was called
	address string
}

func (a *attemptConn) Invoke(ctx context.Context, method string, in, out any, options ...grpc.CallOption) error {
	conn, err := a.connFor(method)
	if err != nil {
		return err
	}
	return conn.Invoke(ctx, method, in, out, options...)
}

func (a *attemptConn) NewStream(ctx context.Context, stream *grpc.StreamDesc, method string, options ...grpc.CallOption) (grpc.ClientStream, error) {
	conn, err := a.connFor(method)
	if err != nil {
		return nil, err
	}
	return conn.NewStream(ctx, stream, method, options...)
}

// connFor chooses the node for a method.
func (a *attemptConn) connFor(method string) (*grpc.ClientConn, error) {
	c := a.client
	c.mu.Lock()
	a.ring, a.index = &c.own, 0
	if identity.CanCallOtherInstitutions(c.caller.Role, method) {
		a.ring = &c.all
	}
	if a.mayUseOthers {
		a.ring.returnToFirst(c.conns[a.ring.nodes[0]])
		a.index = a.ring.current
	}
	a.address = a.ring.nodes[a.index]
	c.mu.Unlock()
	return c.Conn(a.address)
}

// attempt makes a single call. If the node is unreachable and mayUseOthers is set, the next attempt
// uses another node.
func (c *Client) attempt(ctx context.Context, mayUseOthers bool, call func(context.Context, grpc.ClientConnInterface) error) (address string, err error) {
	conn, err := c.attemptWithConn(ctx, mayUseOthers, call)
	return conn.address, err
}

// attemptWithConn is like attempt, but returns the attemptConn.
func (c *Client) attemptWithConn(ctx context.Context, mayUseOthers bool, call func(context.Context, grpc.ClientConnInterface) error) (*attemptConn, error) {
	conn := &attemptConn{client: c, mayUseOthers: mayUseOthers, address: c.Endpoint()}
	err := call(ctx, conn)
	// Do not fail over on ResourceExhausted. The node is up, and load alone is no reason to reveal
	// our requests to other institutions.
	if conn.ring != nil && mayUseOthers && retryable(err) && status.Code(err) != codes.ResourceExhausted {
		c.mu.Lock()
		conn.ring.useNext(conn.index)
		c.mu.Unlock()
	}
	return conn, err
}

// certFailures lists the nodes that could not be reached during one request because of a
// certificate error.
type certFailures []string

// addAndCheckAllFailed records the node if err is a certificate error. It reports whether every eligible node
// has now failed that way, in which case retrying is pointless.
func (r *certFailures) addAndCheckAllFailed(conn *attemptConn, err error) bool {
	if certificateErrorText(status.Convert(err).Message()) == "" {
		return false
	}
	if !slices.Contains(*r, conn.address) {
		*r = append(*r, conn.address)
	}
	conn.client.mu.Lock()
	defer conn.client.mu.Unlock()
	return !conn.mayUseOthers || len(*r) >= len(conn.ring.nodes)
}
