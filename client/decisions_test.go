package client_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	"google.golang.org/grpc"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
)

// fakeDecisionsServer serves decisions two at a time, with an empty page before each pair.
type fakeDecisionsServer struct {
	apiv1.UnimplementedDecisionsServer
	decisions int
	reported  [][]*apiv1.PaymentOutcome
}

func (a *fakeDecisionsServer) ListDecisions(_ context.Context, in *apiv1.ListDecisionsRequest) (*apiv1.ListDecisionsResponse, error) {
	next, isSecondCall := 0, strings.HasSuffix(in.After, "+")
	_, _ = fmt.Sscan(strings.TrimSuffix(in.After, "+"), &next)
	if !isSecondCall {
		return &apiv1.ListDecisionsResponse{Next: fmt.Sprint(next, "+")}, nil
	}
	out := &apiv1.ListDecisionsResponse{}
	for limit := min(2, int(in.Limit)); next < a.decisions && len(out.Decisions) < limit; next++ {
		out.Decisions = append(out.Decisions, &apiv1.Decision{Id: fmt.Sprint(next)})
	}
	if next < a.decisions {
		out.Next = fmt.Sprint(next)
	}
	return out, nil
}

func (a *fakeDecisionsServer) ReportOutcomes(_ context.Context, in *apiv1.ReportOutcomesRequest) (*apiv1.ReportOutcomesResponse, error) {
	a.reported = append(a.reported, in.Outcomes)
	return &apiv1.ReportOutcomesResponse{Results: make([]*apiv1.PaymentOutcomeResult, len(in.Outcomes))}, nil
}

func TestDecisionsStopAtLimit(t *testing.T) {
	c := newClient(t, func(s *grpc.Server) { apiv1.RegisterDecisionsServer(s, &fakeDecisionsServer{decisions: 5}) })
	for limit, want := range map[uint32]string{1: "0", 3: "0 1 2", 9: "0 1 2 3 4"} {
		var got []string
		next, err := c.Decisions(t.Context(), &apiv1.ListDecisionsRequest{Limit: limit}, func(page *apiv1.ListDecisionsResponse) error {
			for _, d := range page.Decisions {
				got = append(got, d.Id)
			}
			return nil
		})
		if err != nil || strings.Join(got, " ") != want || (next == "") != (limit == 9) {
			t.Errorf("limit %d: got %v, next %q, %v", limit, got, next, err)
		}
	}
}

func TestOutcomesAreSentInBatchesAndMasked(t *testing.T) {
	node := &fakeDecisionsServer{}
	c := newClient(t, func(s *grpc.Server) { apiv1.RegisterDecisionsServer(s, node) })
	outcomes := slices.Repeat([]*apiv1.PaymentOutcome{{TransactionId: "T-1", Result: "approved", Note: "called 138 0013 8000"}}, 1_001)
	results, err := c.ReportOutcomes(t.Context(), outcomes)
	if err != nil || len(results) != len(outcomes) || len(node.reported) != 2 {
		t.Fatal(len(results), len(node.reported), err)
	}
	if note := node.reported[1][0].Note; strings.Contains(note, "0013") || outcomes[0].Note != "called 138 0013 8000" {
		t.Errorf("got sent note %q and caller's note %q; want only the sent note masked", note, outcomes[0].Note)
	}
}

func TestFindingsAreSentInCallsThatStartWithOne(t *testing.T) {
	node := &fakeDecisionsServer{}
	c := newClient(t, func(s *grpc.Server) { apiv1.RegisterDecisionsServer(s, node) })
	outcomes := slices.Repeat([]*apiv1.PaymentOutcome{{TransactionId: "T-1", Result: "charged_back"}}, 50)
	results, err := c.ReportOutcomes(t.Context(), outcomes)
	if err != nil || len(results) != 50 || len(slices.Concat(node.reported...)) != 50 || len(node.reported[0]) != 1 {
		t.Fatal(len(results), node.reported, err)
	}
}

func TestSetOutcomeParsesResult(t *testing.T) {
	for text, want := range map[string]string{"approved": "approved", "Charged back": "charged_back", "CHARGEBACK": "charged_back", "confirmed-fraud": "confirmed_fraud", "拒付": "charged_back", "lost": ""} {
		o := &apiv1.PaymentOutcome{}
		if err := client.SetOutcome(o, "result", text); o.Result != want || (err == nil) != (want != "") {
			t.Errorf("%s: got %q, %v", text, o.Result, err)
		}
	}
}

func TestAmountText(t *testing.T) {
	for _, c := range []struct {
		minor    int64
		currency string
		want     string
	}{{9950, "CNY", "99.50 CNY"}, {5, "CNY", "0.05 CNY"}, {-5, "CNY", "-0.05 CNY"}, {500, "JPY", "500 JPY"}, {1500, "KWD", "1.500 KWD"}, {7, "", "7"}, {7, "PTS", "7 PTS"}} {
		if got := client.AmountText(c.minor, c.currency); got != c.want {
			t.Errorf("%d %s: got %s", c.minor, c.currency, got)
		}
	}
}
