package client

import (
	"context"

	"google.golang.org/grpc"

	apiv1 "github.com/risknet/risknet/api/v1"
)

// CountRefusals counts this institution's refused payments, grouped by refusal reason and by
// eventual outcome. If the request has a decision ID, only refusals similar to that decision are
// counted. The first call can take several seconds on a node with millions of refusals.
func (c *Client) CountRefusals(ctx context.Context, in *apiv1.CountRefusalsRequest) (*apiv1.RefusalsResult, error) {
	out, err := query(ctx, c, func(ctx context.Context, conn grpc.ClientConnInterface) (*apiv1.RefusalsResult, error) {
		return apiv1.NewTrialsClient(conn).CountRefusals(ctx, in)
	})
	return out, rewordOldNodeError(err)
}
