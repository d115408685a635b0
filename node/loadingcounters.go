package node

import (
	"context"
	"errors"

	"google.golang.org/grpc/status"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/node/history/fills"
)

var errLoadingCounters = errors.New("not ready: the velocity counters are still loading")

// correcting runs a call that corrects the counters. It waits until a starting node knows the recent payments, and
// returns once the corrections would survive a killed process.
func correcting(ctx context.Context, counters *fills.Keeper, call func() error) error {
	if err := counters.AwaitPayments(ctx); err != nil {
		return status.FromContextError(err).Err()
	}
	defer counters.Flush()
	return call()
}

type decisionsServer struct {
	apiv1.DecisionsServer
	counters *fills.Keeper
}

func (s decisionsServer) ReportOutcomes(ctx context.Context, req *apiv1.ReportOutcomesRequest) (resp *apiv1.ReportOutcomesResponse, err error) {
	err = correcting(ctx, s.counters, func() (err error) {
		resp, err = s.DecisionsServer.ReportOutcomes(ctx, req)
		return err
	})
	return resp, err
}
