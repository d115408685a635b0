package days

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/figures"
)

// monthNode filters its decisions as a node does.
type monthNode struct {
	fakeRiskNode
	decisions                    []*apiv1.Decision
	hour                         *apiv1.PaymentHour
	allowedFromMs, advisedFromMs int64
}

func (n *monthNode) check(atMs int64, order, card, advice string, results ...string) *apiv1.Decision {
	d := &apiv1.Decision{
		Id: fmt.Sprint(len(n.decisions)), AtMs: atMs, Answer: &apiv1.CheckResponse{Advice: advice},
		Payment: &apiv1.Payment{TransactionId: order, Amount: 100, Currency: "CNY"},
		Subjects: []*apiv1.Subject{
			{Role: "payer", Kind: "phone", Tokens: []*apiv1.AskedToken{{Token: []byte("phone")}}},
			{Role: "payer", Kind: "card", Tokens: []*apiv1.AskedToken{{Token: []byte(card)}}},
		},
	}
	for i, result := range results {
		d.Outcomes = append(d.Outcomes, &apiv1.PaymentOutcome{Result: result, AtMs: noonInMarch(20 + i)})
	}
	n.decisions = append(n.decisions, d)
	return d
}

func (n *monthNode) Decisions(_ context.Context, f *apiv1.ListDecisionsRequest, visit func(*apiv1.ListDecisionsResponse) error) (string, error) {
	page := &apiv1.ListDecisionsResponse{KeptFromMs: n.allowedFromMs}
	mildest, _ := risk.ParseAdvice(f.Advice)
	if mildest > risk.Allow {
		page.KeptFromMs = n.advisedFromMs
	}
	for _, d := range n.decisions {
		advice, _ := risk.ParseAdvice(d.Answer.Advice)
		hasID := f.TransactionId == "" || f.TransactionId == d.Payment.TransactionId
		if hasID && f.FromMs <= d.AtMs && d.AtMs < f.ToMs && advice >= mildest && (f.Outcome == "" || d.HasOutcome(f.Outcome)) {
			page.Decisions = append(page.Decisions, d)
		}
	}
	return "", visit(page)
}

func (n *monthNode) CountHits(context.Context, *apiv1.CountHitsRequest) (*apiv1.HitsResult, error) {
	reach := &apiv1.Reach{Payments: &apiv1.Count{Payments: 7}} // two nodes have counted some payments
	if n.allowedFromMs != 0 {
		reach.Cut = "kept"
	}
	return &apiv1.HitsResult{Reach: reach}, nil
}

func (n *monthNode) CountPayments(context.Context, time.Time) (*apiv1.CountPaymentsResponse, error) {
	return &apiv1.CountPaymentsResponse{Hours: []*apiv1.PaymentHour{n.hour}}, nil
}

func TestMonthCountsPaymentsUntilDecisionsAgeOut(t *testing.T) {
	at := noonInMarch(10)
	node := &monthNode{fakeRiskNode: fakeRiskNode{client.Profile{Reporter: "r"}}, hour: &apiv1.PaymentHour{AtMs: at, Allow: 3, StepUp: 1, Deny: 4}}
	for _, card := range []string{"a", "a", "a", "b"} {
		node.check(at, "two cards", card, "deny")
	}
	node.check(at, "own rule", "a", "deny").Answer.NetworkAdvice = "allow"
	node.check(at, "verified", "a", "step_up", "confirmed_fraud", "charged_back")
	node.check(at, "verified", "a", "allow", "confirmed_fraud", "charged_back")
	node.check(noonInMarch(-5), "settled late", "a", "allow", "confirmed_fraud")
	node.check(at, "settled late", "a", "allow", "confirmed_fraud").Payment.Phase = "post"
	node.check(noonInMarch(0), "retried in March", "a", "deny")
	node.check(noonInMarch(1)-1, "retried in March", "a", "deny")

	wantRows := func(name string, want ...string) {
		t.Helper()
		known, err := riskStatistics(t.Context(), node, "2026-03", true)
		if err != nil {
			t.Fatal(err)
		}
		rows := (&figures.Month{Known: known}).RiskTable(figures.English).Rows
		if got := slices.Concat(rows...)[:len(want)]; !slices.Equal(got, want) {
			t.Errorf("%s: got %q, want %q", name, got, want)
		}
	}
	const stoppedPayments, stoppedChecks = "Payments limited, held or refused", "Checks limited, held or refused (excluding own rules)"
	wantRows("all decisions kept", "Payments checked", "4", stoppedPayments, "3", "Frauds confirmed", "1")
	node.allowedFromMs = at
	wantRows("allowed decisions aged out", "Checks", "8", stoppedPayments, "3")
	node.advisedFromMs = at
	wantRows("all decisions aged out", "Checks", "8", stoppedChecks, "4")
	node.decisions, node.allowedFromMs, node.advisedFromMs = nil, 0, 0
	wantRows("restored without decisions", "Checks", "8", stoppedChecks, "4")
}
