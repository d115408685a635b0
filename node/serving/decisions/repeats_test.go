package decisions

import (
	"context"
	"slices"
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk/payment"
)

func TestApprovalSkipsOnlyACheckThatTheLastOneRepeats(t *testing.T) {
	for name, c := range map[string]struct {
		editFirst func(*apiv1.Decision)
		result    string
		want      []string
	}{
		"the same":       {func(*apiv1.Decision) {}, "approved", []string{"in"}},
		"a decline":      {func(*apiv1.Decision) {}, "declined", []string{"pre", "in"}},
		"another device": {func(d *apiv1.Decision) { d.Subjects[1] = newSubject("payer", "device", 9) }, "approved", []string{"pre", "in"}},
		"a reason":       {func(d *apiv1.Decision) { d.Answer.Reasons = []*apiv1.Reason{{Rule: "r"}} }, "approved", []string{"pre", "in"}},
		"its own time":   {func(d *apiv1.Decision) { d.Payment.TimeMs -= 5_000 }, "approved", []string{"pre", "in"}},
	} {
		t.Run(name, func(t *testing.T) {
			node := openNode(t, t.TempDir(), Options{Bytes: 1 << 30})
			var counted, verified, ids []string
			node.OnAuthorization = func(d *apiv1.Decision, _ string, _ payment.Counted) {
				if counted = append(counted, d.Payment.Phase); d.AtMs != startTime-200 {
					t.Errorf("the check %s has the time %d, want that of the first check", d.Payment.Phase, d.AtMs)
				}
			}
			node.OnNewOutcomes = func(_ context.Context, approved, _ []*apiv1.Decision) {
				for _, d := range approved {
					verified = append(verified, d.Payment.Phase)
				}
			}
			for i, phase := range []string{"pre", "in"} {
				at := startTime - 200 + 100*int64(i)
				ids = append(ids, node.storeDecision(t, at, "acme", "42", "allow", func(d *apiv1.Decision) {
					d.Subjects = []*apiv1.Subject{newSubject("payer", "card", 1), newSubject("payer", "device", 2)}
					d.Payment.Phase, d.Payment.Amount, d.Payment.TimeMs = phase, 900, at
					if i == 0 {
						c.editFirst(d)
					}
				}))
			}
			node.mustReport(t, &apiv1.PaymentOutcome{TransactionId: "42", Result: c.result})
			if !slices.Equal(counted, c.want) || c.result == "approved" && !slices.Equal(verified, c.want) {
				t.Errorf("the counters got %v and the identity checks %v, want %v", counted, verified, c.want)
			}
			for _, id := range ids {
				node.expectResults(t, id, c.result)
			}
		})
	}
}
