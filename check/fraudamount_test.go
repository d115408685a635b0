package check

import "testing"

// A payer's usual amounts are the statistics of its earlier payments. They outlive the payer's eviction
// from the main table of counters.
func TestSetFraudUpdatesUsualAmounts(t *testing.T) {
	for _, isStillInMainTable := range []bool{true, false} {
		env := newSinglePayerTest(t)
		d, key := env.checker.VelocityCounters(), newPhoneKey(1)
		for _, amount := range []int64{900, 1000, 1100, 5000} {
			countAllowedPayment(d, key, env.now, amount)
		}
		if !isStillInMainTable { // evict the payer by counting many others
			for other := 10; other < 200; other++ {
				countAllowedPayment(d, newPhoneKey(other), env.now+int64(other), 1)
			}
		}
		for _, step := range []struct {
			name                string
			amount              int64
			currency            string
			isFraud             bool
			wantCount, wantMean int64
		}{
			{"a fraud that this node has not counted", 7000, "CNY", true, 4, 2000},
			{"a fraud in another currency", 5000, "USD", true, 4, 2000},
			{"a fraud", 5000, "RMB", true, 3, 1000},
			{"the fraud is retracted", 5000, "CNY", false, 4, 2000},
		} {
			d.SetFraud(&env.payer, PassedPayment{At: env.now, Amount: step.amount, Currency: step.currency}, step.isFraud)
			if velocity := velocityAt(d, key, env.now+100, 1); velocity.Payments != step.wantCount || velocity.Mean != step.wantMean {
				t.Errorf("after %s: got %d amounts with mean %d, want %d with mean %d", step.name, velocity.Payments, velocity.Mean, step.wantCount, step.wantMean)
			}
		}
	}
}
