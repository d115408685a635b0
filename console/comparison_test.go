package console_test

import (
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
)

func TestComparisonShowsEachPaymentOnce(t *testing.T) {
	fraud := &apiv1.Decision{
		AtMs:     1_790_000_000_000,
		Payment:  &apiv1.Payment{TransactionId: "T-1", Amount: 9950, Currency: "CNY"},
		Answer:   &apiv1.CheckResponse{Advice: "deny", Reasons: []*apiv1.Reason{{Rule: "own/score", Advice: "deny"}}},
		Outcomes: []*apiv1.PaymentOutcome{{Result: "charged_back"}},
	}
	good := &apiv1.Decision{
		AtMs:    1_790_000_000_000,
		Payment: &apiv1.Payment{TransactionId: "T-2", Amount: 100, Currency: "CNY"},
		Answer:  &apiv1.CheckResponse{Advice: "allow", Shadow: []string{"own/trial"}},
	}
	node := &fakeNode{}
	node.pastDecisions = &apiv1.ListDecisionsResponse{Decisions: []*apiv1.Decision{fraud, good, fraud}, Unreachable: []string{"n3"}}
	web := openConsole(t, node, "")
	wantTexts(t, web.post(400, "comparison", "from", "2026-02-02", "to", "2026-02-01"), "must be later than the start time")

	web.post(200, "comparison", "from", "2026-02-01")
	wantInOrder(t, web.waitForPage("comparison/0"), "decisions from n3 are missing", "2 payments in 3 decisions", "99.50 CNY",
		"own/score", "1 (100%)", "own/trial", "shadow", "Stopped only by risknet", "1 (100%)", "Payments with no outcome")
	wantTexts(t, web.get(200, "comparison/0/sheet.csv"),
		"own/score,stops,1,0,1,0,0,99.50 CNY,\n", "own/trial,shadow,0,1,0,1,0,,1.00 CNY\n", "All payments,,1,1,,,0,99.50 CNY,1.00 CNY\n")
}

func TestComparisonDoesNotCountVerifiedFraudAsPrevented(t *testing.T) {
	fraud := func(id, advice string, amount int64) *apiv1.Decision {
		return &apiv1.Decision{
			AtMs:     1_790_000_000_000,
			Payment:  &apiv1.Payment{TransactionId: id, Amount: amount, Currency: "CNY"},
			Answer:   &apiv1.CheckResponse{Advice: advice},
			Outcomes: []*apiv1.PaymentOutcome{{Result: "confirmed_fraud"}},
		}
	}
	node := &fakeNode{}
	node.pastDecisions = &apiv1.ListDecisionsResponse{Decisions: []*apiv1.Decision{
		fraud("T-2", "deny", 1100), fraud("T-1", "allow", 2200), fraud("T-1", "step_up", 2200),
	}}
	web := openConsole(t, node, "")
	web.post(200, "comparison", "from", "2026-02-01")
	wantInOrder(t, web.waitForPage("comparison/0"), "Stopped by risknet", "11.00 CNY", "33.00 CNY", "passed after verification", "22.00 CNY")
	wantTexts(t, web.get(200, "comparison/0/sheet.csv"), "Stopped by risknet,,2,0,,,0,33.00 CNY,", `verification",,1,0,,,0,22.00 CNY,`)
}
