package export

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/access/identity"
)

// readTimeout is the limit for one page.
const readTimeout = 20 * time.Second

// OwnNodes is the [Source] of the institution in a client's certificate.
type OwnNodes struct{ Client *client.Client }

// Nodes returns the nodes as the network has recorded them.
func (o OwnNodes) Nodes(ctx context.Context) ([]*apiv1.Node, error) {
	caller, err := identity.FromCertificate(o.Client.TLSConfig().Certificates[0].Leaf)
	if err != nil {
		return nil, fmt.Errorf("certificate: %w", err)
	}
	network, err := o.Client.Network(ctx)
	if call, ok := errors.AsType[*client.CallError](err); ok {
		call.Alone = true // this program has no flag for another node
	}
	if err != nil {
		return nil, err
	}
	nodes := slices.DeleteFunc(slices.Clone(network.Nodes), func(n *apiv1.Node) bool { return n.Institution != caller.Institution })
	if len(nodes) == 0 {
		return nil, fmt.Errorf("profile: the network has no node of %s; only an institution's own nodes have a feed for it", caller.Institution)
	}
	return nodes, nil
}

// Read returns a page of the node at an address.
func (o OwnNodes) Read(ctx context.Context, address string, req *apiv1.ReadFeedRequest) (*apiv1.ReadFeedResponse, error) {
	conn, err := o.Client.Conn(address)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	page, err := apiv1.NewFeedClient(conn).ReadFeed(ctx, req)
	switch s := status.Convert(err); s.Code() {
	case codes.OK:
		return page, nil
	case codes.PermissionDenied, codes.FailedPrecondition, codes.InvalidArgument:
		return nil, refusalError(s.Message())
	default:
		return nil, fmt.Errorf("no answer from %s: %s", address, s.Message())
	}
}

// refusalError lasts until an operator acts.
type refusalError string

func (e refusalError) Error() string { return string(e) }

func isRefusal(err error) bool {
	_, ok := errors.AsType[refusalError](err)
	return ok
}
