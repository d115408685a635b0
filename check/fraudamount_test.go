package check

import "testing"

func TestFraudIsNoUsualAmount(t *testing.T) {
	for _, isInSlot := range []bool{true, false} {
		w := newSignWorld(t)
		d, key := w.checker.Dynamics(), newPhoneKey(1)
		for _, amount := range []int64{900, 1000, 1100, 5000} {
			countUsual(d, key, w.now, amount)
		}
		if !isInSlot {
			for other := 10; other < 60; other++ {
				countUsual(d, newPhoneKey(other), w.now+int64(other), 1)
			}
		}
		for _, step := range []struct {
			name           string
			amount         int64
			currency       string
			isFraud        bool
			payments, mean int64
		}{
			{"a fraud that this node has not counted", 7000, "CNY", true, 4, 2000},
			{"a fraud in another currency", 5000, "USD", true, 4, 2000},
			{"a fraud", 5000, "RMB", true, 3, 1000},
			{"the correction of the fraud", 5000, "CNY", false, 4, 2000},
		} {
			d.ChangeFraud(&w.payer, PassedPayment{At: w.now, Amount: step.amount, Currency: step.currency}, step.isFraud)
			if m := velocityAt(d, key, w.now+100, 1); m.Payments != step.payments || m.Mean != step.mean {
				t.Errorf("after %s: %d usual amounts with the mean %d, not %d with %d", step.name, m.Payments, m.Mean, step.payments, step.mean)
			}
		}
	}
}
