package ranking_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/payment/activity"
	"github.com/risknet/risknet/internal/payment/ranking"
)

const day = 24 * time.Hour

var now = time.Date(2027, 3, 1, 12, 7, 0, 0, time.UTC)

func ago(age time.Duration) int64 { return now.Add(-age).UnixMilli() }

// fakeNode searches its decisions as a node does.
type fakeNode struct {
	decisions []*apiv1.Decision
	page      apiv1.ListDecisionsResponse // the gaps that each search reports
	coverage  apiv1.Coverage
	indexErr  error
}

func (n *fakeNode) Decisions(_ context.Context, f *apiv1.ListDecisionsRequest, visit func(*apiv1.ListDecisionsResponse) error) (string, error) {
	page := &apiv1.ListDecisionsResponse{KeptFromMs: n.page.KeptFromMs, LeftOut: n.page.LeftOut, Unreachable: n.page.Unreachable}
	for _, d := range slices.Backward(n.decisions) {
		isFlagged := d.Answer.Advice != "allow" || d.Answer.Settlement != ""
		if d.AtMs >= f.FromMs && (f.Advice == "" || isFlagged) && (f.Outcome == "" || d.HasOutcome(f.Outcome)) {
			page.Decisions = append(page.Decisions, d)
		}
	}
	if len(page.Decisions) > int(f.Limit) {
		page.Decisions, page.Next = page.Decisions[:f.Limit], "more"
	}
	return page.Next, visit(page)
}

func (n *fakeNode) Activity(_ context.Context, request *apiv1.GetActivityRequest) (*apiv1.SubjectActivity, error) {
	found := slices.DeleteFunc(slices.Clone(n.decisions), func(d *apiv1.Decision) bool { return !activity.AreSame(d.Subjects[0], request.Subject) })
	summary := activity.Sum(request.Subject, found, activity.MaxAnswers)
	summary.Coverage = &n.coverage
	return summary.SubjectActivity, n.indexErr
}

func subject(role, kind, name string) *apiv1.Subject {
	return &apiv1.Subject{Role: role, Kind: kind, Tokens: []*apiv1.AskedToken{{Epoch: 1, Token: fmt.Appendf(nil, "%-16s", name)}}}
}

// pay adds allowed payments of 100 fen, each with a new card.
func (n *fakeNode) pay(merchant string, count int, age time.Duration) []*apiv1.Decision {
	for range count {
		id := fmt.Sprintf("%08d", len(n.decisions))
		n.decisions = append(n.decisions, &apiv1.Decision{
			Id: id, AtMs: ago(age), Answer: &apiv1.CheckResponse{Advice: "allow"},
			Payment:  &apiv1.Payment{TransactionId: "T" + id, Amount: 100, Currency: "CNY"},
			Subjects: []*apiv1.Subject{subject("payee", "merchant", merchant), subject("payer", "card", id)},
		})
	}
	return n.decisions[len(n.decisions)-count:]
}

func record(payments []*apiv1.Decision, result string, age time.Duration) {
	for _, d := range payments {
		d.Outcomes = append(d.Outcomes, &apiv1.PaymentOutcome{Result: result, AtMs: ago(age)})
	}
}

func flag(payments []*apiv1.Decision, advice, rule string) {
	for _, d := range payments {
		d.Answer = &apiv1.CheckResponse{Advice: advice, Reasons: []*apiv1.Reason{{Rule: "mild", Advice: "allow"}, {Rule: rule, Advice: advice}}}
	}
}

func nameOf(row *ranking.Row) string { return strings.TrimSpace(string(row.Merchant.Tokens[0].Token)) }

// wantDisputed compares rows of the form "merchant disputes payers payments share".
func wantDisputed(t *testing.T, n *fakeNode, want ...string) *ranking.Table {
	t.Helper()
	table, err := ranking.Disputed(t.Context(), n, now)
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, row := range table.Rows {
		got = append(got, fmt.Sprint(nameOf(row), " ", row.Count, row.Payers, " ", row.PaymentsText(), " ", row.ShareText()))
	}
	if !slices.Equal(got, want) {
		t.Errorf("got rows %q, want %q", got, want)
	}
	return table
}

func threeMerchants() *fakeNode {
	n := &fakeNode{}
	record(n.pay("large", 1000, 5*day)[:40], "charged_back", day)
	record(n.pay("bad", 60, 5*day)[:30], "charged_back", day)
	record(n.pay("tiny", 2, 5*day), "confirmed_fraud", day)
	n.pay("clean", 50, 5*day)
	return n
}

func TestMerchantsWithThreePayersComeFirstByShare(t *testing.T) {
	n := threeMerchants()
	oneCustomer := n.pay("quarrel", 5, 5*day)
	for _, d := range oneCustomer {
		d.Subjects[1] = subject("payer", "card", "same")
	}
	record(oneCustomer, "charged_back", day)
	table := wantDisputed(t, n, "bad 30 30 60 50.00%", "large 40 40 1,000 4.00%", "tiny 2 2 2 100.00%", "quarrel 5 1 5 100.00%")
	if amount := table.Rows[0].Amounts["CNY"]; amount != 3000 || len(table.Warnings(apiv1.FormatMillis)) > 0 {
		t.Errorf("got amount %d and gaps %+v, want 3000 and none", amount, table.Gaps)
	}
}

func TestDisputesAreDatedByTheirFirstFinding(t *testing.T) {
	n := &fakeNode{}
	record(n.pay("gone", 3, 90*day), "charged_back", 27*day)
	old := n.pay("shop", 8, 90*day)
	record(old[:4], "confirmed_fraud", 29*day)
	record(old[2:], "charged_back", day)
	recent := n.pay("shop", 10, 5*day)
	record(recent[:2], "confirmed_fraud", 3*day)
	record(recent[:1], "charged_back", 2*day)
	record(recent[1:2], "confirmed_good", day)
	wantDisputed(t, n, "gone 3 3 0 –", "shop 5 5 10 50.00%")
}

func TestRetriedPaymentCountsOnce(t *testing.T) {
	n := &fakeNode{}
	checks := n.pay("shop", 4, day)
	checks[1].Payment, checks[1].Subjects = checks[0].Payment, checks[0].Subjects
	record(checks[:2], "charged_back", time.Hour)
	wantDisputed(t, n, "shop 1 1 3 33.33%")
}

func TestIncompleteDecisionsRankByPayersWithoutAShare(t *testing.T) {
	for name, damage := range map[string]func(*fakeNode){
		"deleted decisions":       func(n *fakeNode) { n.page.KeptFromMs = ago(27 * day) },
		"unstored decisions":      func(n *fakeNode) { n.page.LeftOut = 1 },
		"unreachable node":        func(n *fakeNode) { n.page.Unreachable = []string{"n4"} },
		"node fails during count": func(n *fakeNode) { n.coverage.Unreachable = []string{"n4"} },
		"key rotation":            func(n *fakeNode) { n.coverage.SearchedFromMs = ago(10 * day) },
		"no journal":              func(n *fakeNode) { n.indexErr = errors.ErrUnsupported },
	} {
		t.Run(name, func(t *testing.T) {
			n := threeMerchants()
			damage(n)
			table := wantDisputed(t, n, "large 40 40 – –", "bad 30 30 – –", "tiny 2 2 – –")
			if warnings := table.Warnings(apiv1.FormatMillis); table.Order != ranking.ByPayers || len(warnings) != 2 {
				t.Errorf("got order %s and warnings %v, want the order by payers and its cause", table.Order, warnings)
			}
		})
	}
}

func TestGapsBeforeThePeriodKeepTheShare(t *testing.T) {
	n := threeMerchants()
	n.page.KeptFromMs, n.coverage.SearchedFromMs, n.coverage.LeftOut = ago(30*day), ago(30*day), 7
	wantDisputed(t, n, "bad 30 30 60 50.00%", "large 40 40 1,000 4.00%", "tiny 2 2 2 100.00%")
}

func TestShareIsAnUpperBoundIfPaymentsAreMissing(t *testing.T) {
	n := &fakeNode{}
	record(n.pay("huge", activity.MaxAnswers+500, day)[:10], "charged_back", time.Hour)
	n.pay("unchecked", 8, day)
	late := n.pay("unchecked", 4, day)
	for _, d := range late {
		d.OnlyFinding, d.Payment.Phase, d.Payment.Amount = true, "post", 0
	}
	record(late, "charged_back", time.Hour)
	wantDisputed(t, n, "unchecked 4 4 ≥ 8 ≤ 50.00%", "huge 10 10 ≥ 5,000 ≤ 0.20%")
}

func TestMerchantKeepsOneRowAcrossAKeyRotation(t *testing.T) {
	n := &fakeNode{}
	payments := n.pay("shop", 3, day)
	newToken := &apiv1.AskedToken{Epoch: 2, Token: []byte("shop under key 2")}
	payments[1].Subjects[0].Tokens = append(payments[1].Subjects[0].Tokens, newToken)
	payments[2].Subjects[0].Tokens[0] = newToken
	record(payments, "charged_back", time.Hour)
	wantDisputed(t, n, "shop 3 3 3 100.00%")
}

func TestPaymentsWithoutAMerchantAreReported(t *testing.T) {
	n := &fakeNode{}
	payments := n.pay("shop", 2, day)
	payments[0].Subjects[0].Kind = "account"
	payments[1].Subjects[0].Role = "payer"
	record(payments, "charged_back", time.Hour)
	if table := wantDisputed(t, n); table.WithoutMerchant != 2 {
		t.Errorf("got %d payments without a merchant, want 2", table.WithoutMerchant)
	}
}

func TestFlaggedMerchantsHaveTheirMostCommonReason(t *testing.T) {
	n := &fakeNode{}
	flag(n.pay("old", 9, 29*day), "deny", "large")
	casino := n.pay("casino", 20, day)
	flag(casino[:4], "observe", "gambling")
	flag(casino[4:6], "deny", "large")
	afterwards := n.pay("cash-out", 3, day)
	flag(afterwards, "delay_settlement", "round-amounts")
	for _, d := range afterwards {
		d.Payment.Phase = "post"
	}
	screening := n.pay("applicant", 1, day)
	flag(screening, "step_up", "listed")
	screening[0].Payment = &apiv1.Payment{Purpose: "onboarding"}

	table, err := ranking.Flagged(t.Context(), n, now)
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, row := range table.Rows {
		got = append(got, fmt.Sprint(nameOf(row), " ", row.Count, " ", row.ReasonText()))
	}
	if want := []string{"casino 6 gambling", "cash-out 3 round-amounts"}; !slices.Equal(got, want) {
		t.Errorf("got rows %q, want %q", got, want)
	}
}
