package client

import (
	"context"
	"crypto/ed25519"

	"google.golang.org/grpc"
	"google.golang.org/protobuf/proto"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/access/keyfile"
	"github.com/risknet/risknet/internal/sys/wallclock"
)

// OwnRules returns the history of the institution's own rule sets, with the text of the given set. An
// empty set means the one in force.
func (c *Client) OwnRules(ctx context.Context, set string) (*apiv1.OwnRulesStatus, error) {
	return query(ctx, c, func(ctx context.Context, conn grpc.ClientConnInterface) (*apiv1.OwnRulesStatus, error) {
		return apiv1.NewOwnRulesClient(conn).GetOwnRules(ctx, &apiv1.GetOwnRulesRequest{Set: set})
	})
}

// ChangeOwnRules signs a call with the profile's key, and sends it. The caller sets Change, and After
// from [apiv1.OwnRulesStatus.InForce].
func (c *Client) ChangeOwnRules(ctx context.Context, call *apiv1.OwnRulesCall) (*apiv1.OwnRulesStatus, error) {
	_, keys, err := c.Profile().Signers()
	if err != nil {
		return nil, err
	}
	network, err := c.Network(ctx)
	if err != nil {
		return nil, err
	}
	call.NetworkId, call.TimeMs = network.NetworkId, wallclock.Now().UnixMilli()
	data, err := call.MarshalVT()
	if err != nil {
		return nil, err
	}
	signature, err := keyfile.Sign(keys[0], append([]byte(apiv1.OwnRulesDomain), data...))
	if err != nil {
		return nil, err
	}
	request := &apiv1.ChangeOwnRulesRequest{
		Call:      data,
		Key:       PublicKeyOf(keys[0].Public().(ed25519.PublicKey)).ID().String(),
		Signature: signature,
	}
	return query(ctx, c, func(ctx context.Context, conn grpc.ClientConnInterface) (*apiv1.OwnRulesStatus, error) {
		return apiv1.NewOwnRulesClient(conn).ChangeOwnRules(ctx, request)
	})
}

// OwnLists returns the imports that only the institution's own nodes have, the oldest first.
func (c *Client) OwnLists(ctx context.Context) ([]*apiv1.OwnList, error) {
	_, lists, err := c.findOwnLists(ctx)
	return lists, err
}

// findOwnLists also returns the node that has answered. A change goes to that node, once.
func (c *Client) findOwnLists(ctx context.Context) (node grpc.ClientConnInterface, lists []*apiv1.OwnList, err error) {
	err = c.Ask(ctx, func(ctx context.Context, conn grpc.ClientConnInterface) error {
		node = conn
		response, err := apiv1.NewOwnListsClient(conn).ListOwnLists(ctx, &apiv1.ListOwnListsRequest{})
		lists = response.GetLists()
		return err
	})
	return node, lists, err
}

// ImportOwnList puts all parts of a list in force at the institution's nodes, or none.
func (c *Client) ImportOwnList(ctx context.Context, list *apiv1.OwnList, parts []*apiv1.OwnListPart) (*apiv1.OwnListsResponse, error) {
	return c.changeOwnList(ctx, func(ctx context.Context, node apiv1.OwnListsClient, id string) (*apiv1.OwnListsResponse, error) {
		stream, err := node.ImportOwnList(ctx)
		if err != nil {
			return nil, err
		}
		head := &apiv1.OwnList{}
		proto.Merge(head, list)
		head.Id = id
		for _, part := range parts {
			if stream.Send(&apiv1.OwnListPart{List: head, Groups: part.Groups}) != nil {
				break // CloseAndRecv says why
			}
			head = nil
		}
		return stream.CloseAndRecv()
	})
}

// UndoOwnList takes an import back. The imports that it has replaced return.
func (c *Client) UndoOwnList(ctx context.Context, id string) (*apiv1.OwnListsResponse, error) {
	return c.changeOwnList(ctx, func(ctx context.Context, node apiv1.OwnListsClient, _ string) (*apiv1.OwnListsResponse, error) {
		return node.UndoOwnList(ctx, &apiv1.UndoOwnListRequest{Id: id})
	})
}
