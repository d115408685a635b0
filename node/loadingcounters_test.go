package node

import (
	"context"
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/node/history/fills"
)

func TestOutcomesWaitForTheSavedCounters(t *testing.T) {
	canceled, cancel := context.WithCancel(t.Context())
	cancel()
	for counters, want := range map[*check.VelocityCounters]codes.Code{check.NewVelocityCounters(4, 0, 0): codes.Canceled, nil: codes.Unimplemented} {
		checker, err := check.New(check.Config{Dynamics: counters})
		if err != nil {
			t.Fatal(err)
		}
		keeper := fills.Open(&env.Env{Config: &config.Config{Data: t.TempDir()}, Now: time.Now}, checker, t.TempDir(), 1<<20)
		server := decisionsServer{DecisionsServer: apiv1.UnimplementedDecisionsServer{}, counters: keeper}
		ctx := map[codes.Code]context.Context{codes.Canceled: canceled, codes.Unimplemented: t.Context()}[want]
		if _, err := server.ReportOutcomes(ctx, nil); status.Code(err) != want {
			t.Errorf("got %v, want %v", err, want)
		}
	}
}
