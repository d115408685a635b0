package client

import (
	"context"
	"errors"
	"net"

	"google.golang.org/grpc"

	apiv1 "github.com/risknet/risknet/api/v1"

	"github.com/risknet/risknet/internal/problem"
)

// start connects to a node. If no node responds, start returns nil and keeps retrying in the
// background.
func (a *Asker) start(ctx context.Context) error {
	err := a.connect(ctx)
	if err == nil || !isUnanswered(err) || errors.Is(ctx.Err(), context.Canceled) {
		return err
	}
	a.startError.Store(&err)
	a.starting.Go(func() {
		for wait := minRetryPause; pause(a.ctx, jitter(wait)); wait = nextWait(wait) {
			err := a.connect(a.ctx)
			if err == nil {
				return
			}
			a.startError.Store(&err)
		}
	})
	return nil
}

// connect fetches the node list and the keys for hashing identifiers, and opens the streams.
func (a *Asker) connect(ctx context.Context) error {
	keys, network, err := a.fetchKeysAndNodes(ctx)
	if err != nil {
		return err
	}
	addresses, allowedInstitutions, ownNodeClients := a.client.nodesToAsk(network, a.cfg)
	nodes, err := a.dial(addresses, allowedInstitutions)
	if err != nil {
		return err
	}
	a.nodes, a.hasOtherInstitutions = nodes, a.cfg.OtherInstitutions && len(addresses) > 1
	if network != nil {
		a.ownAddresses = recordedAddresses(network, []string{a.client.institution()}, false)
	}
	a.copyOwnExceptions(ownNodeClients)
	a.keys.Store(keys) // from here on, checks can be sent
	a.notifyChange()
	for _, node := range a.nodes {
		for _, l := range node.lanes {
			a.group.Go(l.run)
		}
	}
	return nil
}

// fetchKeysAndNodes fetches the hashing keys and the node list from one of our own nodes. network
// is nil if the client is pinned to a single node.
func (a *Asker) fetchKeysAndNodes(ctx context.Context) (keys *Keyring, network *apiv1.NetworkResponse, err error) {
	err = a.callOwnNodes(ctx, func(ctx context.Context, conn grpc.ClientConnInterface) error {
		if keys, err = fetchKeyring(ctx, conn); err != nil || a.client.pinned {
			return err
		}
		network, err = apiv1.NewRegistryClient(conn).Network(ctx, &apiv1.NetworkRequest{})
		return err
	})
	return keys, network, err
}

// callOwnNodes tries call on each of our institution's nodes until one responds. On failure it
// returns the first node's error.
func (a *Asker) callOwnNodes(ctx context.Context, call func(context.Context, grpc.ClientConnInterface) error) (firstErr error) {
	for _, node := range a.client.trustedNodes(a.ownAddresses) {
		attemptCtx, cancel := context.WithTimeout(ctx, retryTimeout)
		address, err := node.attempt(attemptCtx, false, call)
		cancel()
		node.Close()
		if err == nil {
			return nil
		}
		if firstErr == nil {
			firstErr = explainNoFailover(wrapCallError(address, err))
		}
		if !isUnanswered(err) {
			break
		}
	}
	return firstErr
}

// trustedNodes returns clients for the nodes that we accept keys and node lists from: the node in
// the client's configuration file, followed by otherAddresses. If the client is pinned to one
// endpoint, that endpoint is used instead of otherAddresses.
func (c *Client) trustedNodes(otherAddresses []string) []*Client {
	nodes := []*Client{c.configuredNodeClient()}
	if c.pinned {
		otherAddresses = []string{c.Endpoint()}
	}
	for _, address := range otherAddresses {
		if c.institution() != "" && address != c.profile.Endpoint {
			nodes = append(nodes, c.ownNodeClient(address))
		}
	}
	return nodes
}

// ownNodeClient returns a client for address that accepts only our institution's certificates.
func (c *Client) ownNodeClient(address string) *Client {
	ownNode := c.configuredNodeClient()
	ownNode.useOnlyNode(address)
	ownNode.tls = acceptInstitutions(ownNode.tls, []string{c.institution()})
	return ownNode
}

// dial creates the lanes (gRPC streams) to each node. The first address is the configured node.
func (a *Asker) dial(addresses, allowedInstitutions []string) (nodes []*askerTarget, err error) {
	for i, address := range addresses {
		node := &askerTarget{address: address, index: i}
		nodes = append(nodes, node)
		for range a.cfg.Streams {
			l, config := newLane(a, node), a.client.tls
			switch {
			case i == 0: // the configured node is trusted
			case a.cfg.OtherInstitutions:
				config = acceptAnyInstitution(config, allowedInstitutions, &l.otherInstitution)
			default:
				config = acceptInstitutions(config, allowedInstitutions)
			}
			if l.conn, err = a.client.dialNode(address, config); err != nil {
				closeLanes(nodes)
				return nil, err
			}
			node.lanes = append(node.lanes, l)
		}
	}
	return nodes, nil
}

func closeLanes(nodes []*askerTarget) {
	for _, node := range nodes {
		for _, l := range node.lanes {
			_ = l.conn.Close()
		}
	}
}

// Await blocks until the Asker can reach a node. If ctx expires first, the error explains why, for
// example that a node is down or a certificate is wrong.
func (a *Asker) Await(ctx context.Context) error {
	for {
		changed := *a.changed.Load() // load first, so that no change is missed
		if a.canReachNode() {
			return nil
		}
		select {
		case <-changed:
		case <-a.ctx.Done():
			return ErrAskerClosed
		case <-ctx.Done():
			if cause := a.firstError(); cause != nil && !errors.Is(ctx.Err(), context.Canceled) {
				return cause
			}
			return ctx.Err()
		}
	}
}

func (a *Asker) canReachNode() bool {
	if a.keys.Load() == nil {
		return false
	}
	for _, node := range a.nodes {
		for _, l := range node.lanes {
			if l.state.Load() != laneDown {
				return true
			}
		}
	}
	return false
}

// firstError returns the error of the first node that cannot be reached, or nil.
func (a *Asker) firstError() error {
	if a.keys.Load() == nil {
		return loadError(a.startError.Load())
	}
	for _, node := range a.nodes {
		for _, l := range node.lanes {
			if cause := loadError(l.lastError.Load()); cause != nil && l.state.Load() == laneDown {
				return wrapCallError(node.address, cause)
			}
		}
	}
	return nil
}

func loadError(err *error) error {
	if err == nil {
		return nil
	}
	return *err
}

// waitForKeys blocks until the keys for hashing identifiers have been fetched.
func (s *pendingCheck) waitForKeys(ctx context.Context) error {
	for {
		changed := *s.asker.changed.Load()
		if s.asker.keys.Load() != nil {
			return nil
		}
		s.call.timer.Reset(max(0, s.timeLeft()))
		select {
		case <-changed:
		case <-s.call.timer.C:
			return s.timeout()
		case <-ctx.Done():
			return ctx.Err()
		case <-s.asker.ctx.Done():
			return ErrAskerClosed
		}
	}
}

// validateNodes rejects malformed addresses up front, so that checks do not waste time on
// unreachable nodes.
func (c *AskerConfig) validateNodes() error {
	for _, address := range c.Nodes {
		if _, _, err := net.SplitHostPort(address); err != nil {
			return problem.Errorf("asker: nodes: %q is not host:port", address)
		}
	}
	return nil
}
