package node

import (
	"context"
	"testing"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
)

func TestOutcomesWaitForTheSavedCounters(t *testing.T) {
	counters := check.NewVelocityCounters(4, 0, 0)
	checker, err := check.New(check.Config{Dynamics: counters})
	if err != nil {
		t.Fatal(err)
	}
	server := decisionsServer{DecisionsServer: apiv1.UnimplementedDecisionsServer{}, checker: checker}
	canceled, cancel := context.WithCancel(t.Context())
	cancel()

	restorer := counters.Restore(1)
	if _, err := server.ReportOutcomes(canceled, nil); status.Code(err) != codes.Canceled {
		t.Errorf("the outcomes did not wait for the counters: %v", err)
	}
	restorer.Done()
	if _, err := server.ReportOutcomes(canceled, nil); status.Code(err) != codes.Unimplemented {
		t.Errorf("the outcomes did not reach the service: %v", err)
	}
}
