package blame

import (
	"testing"
	"time"
)

// A reported terminal or shop is clean again once enough different payers have made good payments
// since the last fraud. In this test, the last reported fraud is at time 10.
func TestIsClean(t *testing.T) {
	newPayment := func(at int64, payer string, outcome Outcome) StoppedPayment {
		return StoppedPayment{At: at, Payer: payer, HasUsualAmount: true, Outcome: outcome}
	}
	small := newPayment(11, "a", OutcomeGood)
	small.HasUsualAmount = false
	for name, c := range map[string]struct {
		payments []StoppedPayment
		want     bool
	}{
		"no payment since the last fraud":    {nil, false},
		"one good payment":                   {[]StoppedPayment{newPayment(11, "a", OutcomeGood)}, true},
		"a payment with an unknown outcome":  {[]StoppedPayment{newPayment(11, "a", OutcomeUnknown)}, false},
		"an unusually small payment":         {[]StoppedPayment{small}, false},
		"only frauds, then one good payment": {[]StoppedPayment{newPayment(8, "a", OutcomeFraud), newPayment(9, "b", OutcomeFraud), newPayment(11, "c", OutcomeGood)}, true},
		// In the next three cases, two of the four earlier payments are frauds, counting the reported
		// one. So two good payers are needed.
		"mixed history, then one good payment":               {[]StoppedPayment{newPayment(7, "a", OutcomeFraud), newPayment(8, "b", OutcomeGood), newPayment(9, "b", OutcomeGood), newPayment(11, "c", OutcomeGood)}, false},
		"mixed history, then two good payments":              {[]StoppedPayment{newPayment(7, "a", OutcomeFraud), newPayment(8, "b", OutcomeGood), newPayment(9, "b", OutcomeGood), newPayment(11, "c", OutcomeGood), newPayment(12, "d", OutcomeGood)}, true},
		"mixed history, then two good payments by one payer": {[]StoppedPayment{newPayment(7, "a", OutcomeFraud), newPayment(8, "b", OutcomeGood), newPayment(9, "b", OutcomeGood), newPayment(11, "c", OutcomeGood), newPayment(12, "c", OutcomeGood)}, false},
		"a fraud that is not reported yet":                   {[]StoppedPayment{newPayment(11, "a", OutcomeGood), newPayment(12, "b", OutcomeFraud)}, false},
		"a good payment before the last fraud only":          {[]StoppedPayment{newPayment(9, "a", OutcomeGood)}, false},
	} {
		if got := IsClean(c.payments, 10); got != c.want {
			t.Errorf("%s: got IsClean = %t, want the opposite", name, got)
		}
	}
}

func TestDiscoveryDelayIs90thPercentile(t *testing.T) {
	var delays []time.Duration
	for days := range 20 {
		delays = append(delays, time.Duration(20-days)*24*time.Hour)
	}
	if within, ok := DiscoveryDelay(delays); !ok || within != 18*24*time.Hour {
		t.Errorf("got %s, %t; want 18 days, true", within, ok)
	}
	if _, ok := DiscoveryDelay(delays[:9]); ok {
		t.Error("got a discovery delay for nine frauds, want none")
	}
}
