package client

import (
	"context"
	"slices"

	"google.golang.org/grpc"
	"google.golang.org/grpc/status"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client/ownwrites"
	"github.com/risknet/risknet/risk"
)

func (c *Client) siblings() ownwrites.Nodes {
	return ownwrites.Nodes{Institution: c.institution(), Conn: c.Conn}
}

// areBlocks is false for advice that stops nothing, whose author has not seen a sibling's newer listings and blocks.
func areBlocks(list []*apiv1.Override) bool {
	return len(list) > 0 && !slices.ContainsFunc(list, func(o *apiv1.Override) bool {
		return o.Advice == risk.Allow.String() || o.Advice == risk.Observe.String()
	})
}

// changeExceptions is like query. If mayRepeat is set, a front end repeats the call at a current sibling that
// lacks the change.
func changeExceptions[Out any](
	ctx context.Context, c *Client, mayRepeat bool, call func(context.Context, grpc.ClientConnInterface) (Out, error),
) (Out, error) {
	var address string
	out, err := query(ctx, c, func(ctx context.Context, conn grpc.ClientConnInterface) (Out, error) {
		defer func() { address = conn.(*attemptConn).address }()
		return call(ctx, conn)
	})
	if err == nil && mayRepeat {
		c.siblings().Repeat(ctx, address, func(ctx context.Context, conn grpc.ClientConnInterface) error {
			_, err := call(ctx, conn)
			return err
		})
	}
	return out, err
}

type ownListChange func(ctx context.Context, node apiv1.OwnListsClient, id string) (*apiv1.OwnListsResponse, error)

// changeOwnList makes a change at one node, once. A front end repeats it at a current sibling that lacks it, with
// the id that the first node has chosen.
func (c *Client) changeOwnList(ctx context.Context, change ownListChange) (*apiv1.OwnListsResponse, error) {
	conn, _, err := c.findOwnLists(ctx)
	if err != nil {
		return nil, err
	}
	response, err := change(ctx, apiv1.NewOwnListsClient(conn), "")
	if err != nil {
		return nil, &CallError{Status: status.Convert(err)}
	}
	if len(response.LaggingNodes) > 0 && !response.Changed.GetSync() { // a sync may split imports differently at each node
		name := c.siblings().Repeat(ctx, conn.(*attemptConn).address, func(ctx context.Context, sibling grpc.ClientConnInterface) error {
			_, err := change(ctx, apiv1.NewOwnListsClient(sibling), response.Changed.GetId())
			return err
		})
		response.LaggingNodes = slices.DeleteFunc(response.LaggingNodes, func(other string) bool { return other == name })
	}
	return response, nil
}
