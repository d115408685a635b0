package serving

import (
	"strings"
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/risk"
)

// watchPayments returns a fixture, and the payment of its last query.
func watchPayments(t *testing.T) (*fixture, *risk.Payment) {
	last := &risk.Payment{}
	f := newFixture(t, func(c *Config, _ *check.Config) {
		c.Prefetch = func(q *check.Query) { *last = q.Payment }
	})
	return f, last
}

func TestRefundReachesTheCheckerInPhasePost(t *testing.T) {
	f, last := watchPayments(t)
	for name, payment := range map[string]*apiv1.Payment{
		"with the phase":   {Refund: true, Phase: "post", Amount: 150, Currency: "CNY"},
		"without a phase":  {Refund: true, Amount: 150, Currency: "CNY"},
		"a decimal amount": {Refund: true, AmountDecimal: "1.50", Currency: "CNY"},
	} {
		*last = risk.Payment{}
		_, err := f.Answer(t.Context(), newPayeeCheck(payment), nodeCaller)
		if err != nil || !last.IsRefund || last.Phase != risk.PhasePost || last.Amount != 150 {
			t.Errorf("%s: got %+v, %v", name, *last, err)
		}
	}
	_, err := f.Answer(t.Context(), newPayeeCheck(&apiv1.Payment{Amount: 150, Currency: "CNY"}), nodeCaller)
	if err != nil || last.IsRefund || last.Phase != risk.PhasePre {
		t.Errorf("the payment after a refund: got %+v, %v", *last, err)
	}
}

func TestInvalidRefundIsRefusedWithItsCure(t *testing.T) {
	f := newFixture(t)
	for want, payment := range map[string]*apiv1.Payment{
		"payment.phase: refunds are checked in the post phase, not pre": {Refund: true, Phase: "pre", Amount: 1, Currency: "CNY"},
		"payment.phase: refunds are checked in the post phase, not in":  {Refund: true, Phase: "in", Amount: 1, Currency: "CNY"},
		"payment.amount: a refund needs an amount above 0":              {Refund: true, AmountDecimal: "0.00", Currency: "CNY"},
		"payment.currency: an ISO 4217 currency code is required":       {Refund: true, Amount: 1},
		"payment.amount: -1 is negative; for a refund":                  {Refund: true, Amount: -1, Currency: "CNY"},
		"payment.amount: -2 is negative; for a refund":                  {Amount: -2, Currency: "CNY"},
	} {
		_, err := f.Answer(t.Context(), newPayeeCheck(payment), nodeCaller)
		if err == nil || !strings.HasPrefix(englishText(t, want, err), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestRedisCheckCanBeARefund(t *testing.T) {
	f, last := watchPayments(t)
	reply := f.redis().sendCommands(t, "RISK.CHECK payee.merchant=0102/1 amount=150 currency=CNY refund=true\r\n")
	if !last.IsRefund {
		t.Errorf("got %+v and the reply %q", *last, reply)
	}
	f.redis().requireError(t, classBadValue+"refund: ", "RISK.CHECK", "refund=perhaps")
}

// Look-back alerts and the brake get their payments from Config.Record.
func TestRefundIsNotRecordedAsAPayment(t *testing.T) {
	recorded := 0
	f := newFixture(t, func(c *Config, _ *check.Config) {
		c.Record = func(*identity.Identity, *check.Query, *risk.Verdict) {
			recorded++
		}
	})
	for _, isRefund := range []bool{false, true} {
		payment := &apiv1.Payment{TransactionId: "T-1", Phase: "post", Amount: 150, Currency: "CNY", Refund: isRefund}
		if _, err := f.Answer(t.Context(), newPayeeCheck(payment), nodeCaller); err != nil || recorded != 1 {
			t.Errorf("refund=%t: %d payments are recorded, want 1: %v", isRefund, recorded, err)
		}
	}
}
