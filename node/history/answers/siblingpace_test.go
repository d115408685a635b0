package answers

import (
	"context"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/status"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/node/serving/decisions"
	"github.com/risknet/risknet/risk"
)

// slowSibling takes a fixed time for each payment of a call.
type slowSibling struct {
	grpc.ClientConnInterface
	perPayment time.Duration
	calls      int
}

func (s *slowSibling) Invoke(ctx context.Context, _ string, request, response any, _ ...grpc.CallOption) error {
	s.calls++
	var payments int
	switch request := request.(type) {
	case *apiv1.FindPaymentsRequest:
		payments = len(request.TransactionIds)
	case *apiv1.ReportOutcomesRequest:
		payments = len(request.Outcomes)
		reply := response.(*apiv1.ReportOutcomesResponse)
		for _, o := range request.Outcomes {
			reply.Results = append(reply.Results, &apiv1.PaymentOutcomeResult{Decisions: uint32(o.AtMs)})
		}
	}
	if !env.Pause(ctx, time.Duration(payments)*s.perPayment) {
		return status.FromContextError(ctx.Err()).Err()
	}
	return nil
}

func TestCallsToASiblingAreSizedByTime(t *testing.T) {
	for name, c := range map[string]struct {
		result      string
		perPayment  time.Duration
		maxCalls    int
		isReachable bool
	}{
		"findings at a node with many files": {"charged_back", 300 * time.Millisecond, 200, true},
		"approvals":                          {"approved", time.Millisecond, 2, true},
		"findings at a node that hangs":      {"charged_back", time.Hour, 2, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			sibling := &slowSibling{perPayment: c.perPayment}
			s := &Service{Env: &env.Env{Now: time.Now, Dial: func(*risk.NodeRecord) (grpc.ClientConnInterface, error) { return sibling, nil }}}
			siblings := []*risk.NodeRecord{{Name: "n2"}}
			var outcomes []*apiv1.PaymentOutcome
			var local []decisions.OutcomeResultWithPeers
			var results []*apiv1.PaymentOutcomeResult
			for i := range 200 {
				outcomes = append(outcomes, &apiv1.PaymentOutcome{TransactionId: fmt.Sprint("T-", i), Result: c.result})
				local = append(local, decisions.OutcomeResultWithPeers{PeerAnswers: []*apiv1.Decision{{Id: fmt.Sprint(i)}}})
				results = append(results, &apiv1.PaymentOutcomeResult{})
			}
			_, unreachable, err := s.findPayments(t.Context(), siblings, outcomes, "acme")
			if err != nil || (len(unreachable) == 0) != c.isReachable {
				t.Fatalf("%s: unreachable %v, %v", name, unreachable, err)
			}
			for i, o := range outcomes {
				o.AtMs = int64(i) // the sibling returns it, which shows whose result it is
			}
			if err := s.reportToSiblings(t.Context(), siblings, outcomes, "acme", local, nil, results); err != nil || sibling.calls > c.maxCalls {
				t.Fatalf("%s: %d calls, %v", name, sibling.calls, err)
			}
			for i, r := range results {
				if (r.Error == "") != c.isReachable || c.isReachable && r.Decisions != uint32(i) {
					t.Fatalf("%s: result %d is %v", name, i, r)
				}
			}
		})
	}
}
