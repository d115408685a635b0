package client

import (
	"context"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/problem"
)

// CountPayments returns how many payments our nodes have checked since the given time, by hour and
// advice.
func (c *Client) CountPayments(ctx context.Context, since time.Time) (*apiv1.CountPaymentsResponse, error) {
	in := &apiv1.CountPaymentsRequest{FromMs: max(0, since.UnixMilli())}
	out, err := query(ctx, c, func(ctx context.Context, conn grpc.ClientConnInterface) (*apiv1.CountPaymentsResponse, error) {
		return apiv1.NewCountsClient(conn).CountPayments(ctx, in)
	})
	if status.Code(err) == codes.Unimplemented {
		return nil, problem.Errorf("endpoint: the node is too old to count payments; upgrade it")
	}
	return out, err
}
