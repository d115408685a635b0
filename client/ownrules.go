package client

import (
	"context"
	"crypto/ed25519"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/wallclock"
)

// OwnRules returns the history of the institution's own rule sets, with the text of the given set. An
// empty set means the one in force.
func (c *Client) OwnRules(ctx context.Context, set string) (*apiv1.OwnRulesStatus, error) {
	out, err := query(ctx, c, func(ctx context.Context, conn grpc.ClientConnInterface) (*apiv1.OwnRulesStatus, error) {
		return apiv1.NewOwnRulesClient(conn).GetOwnRules(ctx, &apiv1.GetOwnRulesRequest{Set: set})
	})
	if status.Code(err) == codes.Unimplemented {
		return nil, problem.Errorf("endpoint: your node runs an earlier version, which has no own rules; upgrade it first")
	}
	return out, err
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
	request := &apiv1.ChangeOwnRulesRequest{
		Call:      data,
		Key:       publicKey(keys[0].Public().(ed25519.PublicKey)).ID().String(),
		Signature: ed25519.Sign(keys[0], append([]byte(apiv1.OwnRulesDomain), data...)),
	}
	return query(ctx, c, func(ctx context.Context, conn grpc.ClientConnInterface) (*apiv1.OwnRulesStatus, error) {
		return apiv1.NewOwnRulesClient(conn).ChangeOwnRules(ctx, request)
	})
}
