package node

import (
	"context"
	"errors"
	"time"

	"google.golang.org/grpc/status"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/node/base/env"
)

// After a start, a node loads its velocity counters in the background. It skips damaged files, and then copies from
// the siblings that answer.

var errLoadingCounters = errors.New("not ready: the velocity counters are still loading")

const loadingPollInterval = 10 * time.Millisecond

func isLoadingCounters(checker *check.Checker) bool {
	counters := checker.VelocityCounters()
	return counters != nil && counters.IsRestoring()
}

// waitForCounters must precede a correction of the counters, which is lost if its payment is not loaded yet.
func waitForCounters(ctx context.Context, checker *check.Checker) error {
	for isLoadingCounters(checker) {
		if !env.Pause(ctx, loadingPollInterval) {
			return status.FromContextError(ctx.Err()).Err()
		}
	}
	return nil
}

// waitForRecount is like waitForCounters, but also waits for the checks that a crash has taken from the counters.
func waitForRecount(ctx context.Context, checker *check.Checker) error {
	for counters := checker.VelocityCounters(); counters != nil && (counters.IsRestoring() || counters.IsRecounting()); {
		if !env.Pause(ctx, loadingPollInterval) {
			return ctx.Err()
		}
	}
	return nil
}

// decisionsServer delays outcomes until the counters are loaded.
type decisionsServer struct {
	apiv1.DecisionsServer
	checker *check.Checker
}

func (s decisionsServer) ReportOutcomes(ctx context.Context, req *apiv1.ReportOutcomesRequest) (*apiv1.ReportOutcomesResponse, error) {
	if err := waitForCounters(ctx, s.checker); err != nil {
		return nil, err
	}
	return s.DecisionsServer.ReportOutcomes(ctx, req)
}
