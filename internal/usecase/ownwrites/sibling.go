package ownwrites

import (
	"context"
	"time"

	"google.golang.org/grpc"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/problem/readiness"
)

// Callers prefer a current node, so a block that only a cut-off node has would miss all payments.

// searchInterval is how long the writes of one job share the result of findSibling. An import makes
// thousands of calls.
const searchInterval = 10 * time.Second

// Nodes connects to the nodes of an institution.
type Nodes struct {
	Institution string
	Conn        func(address string) (*grpc.ClientConn, error)
}

// search is a result of findSibling.
type search struct {
	name    string
	sibling *grpc.ClientConn // nil if no write has to be repeated
	at      time.Time
}

// Repeat repeats a write at a current sibling of the node at address, unless a sibling confirms its copy. It
// returns the name of the node that has taken the write, or "". It does nothing without a [Tracker].
func (n Nodes) Repeat(ctx context.Context, address string, write func(context.Context, grpc.ClientConnInterface) error) string {
	t, isTracked := ctx.Value(trackerKey{}).(*Tracker)
	if !isTracked {
		return ""
	}
	found := t.lastSearch.Load()
	if found == nil || time.Since(found.at) > searchInterval {
		found = &search{}
		found.name, found.sibling = n.findSibling(ctx, address)
		found.at = time.Now()
		t.lastSearch.Store(found)
	}
	if found.sibling == nil || write(ctx, found.sibling) != nil {
		return ""
	}
	t.nodes.Delete(address) // two nodes have the write, so it needs no warning
	t.nodes.Delete(found.sibling.Target())
	return found.name
}

// findSibling returns a current sibling that lacks the node's own data. It looks for the sibling first, so
// that a script does not wait for the confirmation of a node that is down.
func (n Nodes) findSibling(ctx context.Context, address string) (name string, sibling *grpc.ClientConn) {
	node, own := n.readStatus(ctx, address)
	if own == nil {
		return "", nil
	}
	network, _ := apiv1.NewRegistryClient(node).Network(ctx, &apiv1.NetworkRequest{})
	for _, record := range network.GetNodes() {
		if record.Institution != n.Institution || record.Name == own.Name {
			continue
		}
		sibling, status := n.readStatus(ctx, record.Api)
		if status.GetPayments().GetMode() != readiness.ModeCurrent || status.GetName() != record.Name {
			continue
		}
		if !lacksConfirmation(ctx, node) {
			break
		}
		return record.Name, sibling
	}
	return "", nil
}

// readStatus returns nil for a node that does not answer.
func (n Nodes) readStatus(ctx context.Context, address string) (*grpc.ClientConn, *apiv1.NodeStatusResponse) {
	conn, err := n.Conn(address)
	if err != nil {
		return nil, nil
	}
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	status, _ := apiv1.NewClusterClient(conn).NodeStatus(ctx, &apiv1.NodeStatusRequest{})
	return conn, status
}
