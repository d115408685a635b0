package stored

import (
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
)

func TestAmountLimit(t *testing.T) {
	limit := func(amount int64) *apiv1.Reason { return &apiv1.Reason{Advice: "limit", LimitAmount: &amount} }
	stepUp, noAmount := &apiv1.Reason{Advice: "step_up"}, &apiv1.Reason{Advice: "limit"}
	const none = -1
	for name, c := range map[string]struct {
		advice     string
		reasons    []*apiv1.Reason
		amount     int64
		mustVerify bool
	}{
		"the smallest amount":       {"limit", []*apiv1.Reason{limit(700), limit(500), limit(900)}, 500, false},
		"beside a verification":     {"limit", []*apiv1.Reason{stepUp, limit(500)}, 500, true},
		"nothing left":              {"limit", []*apiv1.Reason{limit(500), limit(0), stepUp}, 0, true},
		"beside a limit without it": {"limit", []*apiv1.Reason{noAmount, limit(500)}, 500, false},
		"no amount":                 {"limit", []*apiv1.Reason{noAmount, stepUp}, none, true},
		"denied":                    {"deny", []*apiv1.Reason{{Advice: "deny"}, limit(500), stepUp}, none, false},
	} {
		amount, mustVerify := AmountLimit(apiv1.AnswerOf(&apiv1.CheckResponse{Advice: c.advice, Reasons: c.reasons}))
		if amount == nil {
			amount = new(int64(none))
		}
		if *amount != c.amount || mustVerify != c.mustVerify {
			t.Errorf("%s: got %d, %t; want %d, %t", name, *amount, mustVerify, c.amount, c.mustVerify)
		}
	}
}
