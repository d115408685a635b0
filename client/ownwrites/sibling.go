package ownwrites

import (
	"context"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/problem/readiness"
)

// Callers prefer a current node, so a block that only a cut-off node has would miss all payments.

const (
	// searchInterval is how long the writes of one job share the result of findSibling. An import makes
	// thousands of calls.
	searchInterval = 10 * time.Second
	// repeatTimeout exceeds the ten seconds for which a node waits for its siblings after it has stored a list.
	repeatTimeout = 30 * time.Second
)

// Nodes connects to the nodes of an institution.
type Nodes struct {
	Institution string
	Conn        func(address string) (*grpc.ClientConn, error)
}

// search is a result of findSibling.
type search struct {
	node    *grpc.ClientConn
	sibling *grpc.ClientConn // nil if no write has to be repeated
	name    string           // of the sibling
	at      time.Time
}

// Repeat repeats a write at a current sibling of the node at address, unless a sibling confirms its copy. It
// returns the name of the node that has taken the write, or "". It does nothing without a [Tracker].
func (n Nodes) Repeat(ctx context.Context, address string, write func(context.Context, grpc.ClientConnInterface) error) string {
	t, isTracked := ctx.Value(trackerKey{}).(*Tracker)
	node, err := n.Conn(address)
	if !isTracked || err != nil {
		return ""
	}
	found := t.lastSearch.Load()
	if found == nil || found.node != node || time.Since(found.at) > searchInterval {
		name, sibling := n.findSibling(ctx, node)
		found = &search{node: node, sibling: sibling, name: name, at: time.Now()}
		t.lastSearch.Store(found)
	}
	ctx, cancel := context.WithTimeout(metadata.AppendToOutgoingContext(ctx, readiness.RepeatedHeader, "1"), repeatTimeout)
	defer cancel()
	if found.sibling == nil || write(ctx, found.sibling) != nil {
		return ""
	}
	t.nodes.Delete(node.Target()) // two nodes have the write, so it needs no warning
	t.nodes.Delete(found.sibling.Target())
	return found.name
}

// findSibling returns a current sibling that lacks the node's own data. It looks for the sibling first, so
// that a script does not wait for the confirmation of a node that is down.
func (n Nodes) findSibling(ctx context.Context, node *grpc.ClientConn) (name string, _ *grpc.ClientConn) {
	own := readStatus(ctx, node)
	network, _ := apiv1.NewRegistryClient(node).Network(ctx, &apiv1.NetworkRequest{})
	for _, record := range network.GetNodes() {
		if record.Institution != n.Institution || record.Name == own.GetName() {
			continue
		}
		sibling, err := n.Conn(record.Api)
		if err != nil || readStatus(ctx, sibling).GetPayments().GetMode() != readiness.ModeCurrent {
			continue
		}
		began := time.Now()
		if !lacksConfirmation(ctx, node) {
			break
		}
		// A sibling that has just been cut off itself still called its data current.
		if readStatus(ctx, sibling).GetAgeMs() < max(time.Since(began).Milliseconds(), own.GetAgeMs()) {
			return record.Name, sibling
		}
	}
	return "", nil
}

// readStatus returns nil for a node that does not answer.
func readStatus(ctx context.Context, conn *grpc.ClientConn) *apiv1.NodeStatusResponse {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	status, _ := apiv1.NewClusterClient(conn).NodeStatus(ctx, &apiv1.NodeStatusRequest{})
	return status
}
