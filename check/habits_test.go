package check

import (
	"testing"
	"time"
)

// The usual amounts of a subject have a mean and a standard deviation. Stopped payments do not
// count, and each currency has its own.
func TestStoppedPaymentsAreNotUsualAmounts(t *testing.T) {
	p := newPayers(t)
	for i := range int64(10) {
		p.pay(1, 1000+100*(i%2), "") // mean 1050, deviation 52.7
	}
	p.pay(1, 1_000_000, largeMCC)
	m := p.read(1, 1050+6*131, "CNY") // the deviation is raised to mean/8 = 131
	if m.Payments != 10 || m.Mean != 1050 || m.Spread != 52 || m.Excess != 600 || m.Count[5] != 11 {
		t.Errorf("%+v", m)
	}
	if m := p.read(1, 1000, "CNY"); m.Excess != 0 {
		t.Errorf("a usual amount exceeds by %d", m.Excess)
	}
	abroad := paymentBy(100, 1, 7)
	abroad.Payment.Currency = "EUR"
	p.repeat(abroad, "")
	if m := p.facts(1); m.Payments != 10 || m.Mean != 1050 {
		t.Errorf("a payment in EUR has changed the usual amounts in CNY: %+v", m)
	}
	if m := p.read(1, 1, "EUR"); m.Payments != 1 || m.Mean != 7 || m.Amount[0] != 7 || m.Count[0] != 12 {
		t.Errorf("in EUR: %+v", m)
	}
}

func TestUsualAmountsFollowLatestAnswer(t *testing.T) {
	p := newPayers(t)
	p.pay(1, 100, "")
	p.pay(1, 100, "")
	p.repeat(p.pay(1, 9000, ""), largeMCC)
	if m := p.facts(1); m.Payments != 2 || m.Mean != 100 || m.Count[0] != 3 {
		t.Errorf("the usual amounts include a stopped payment: %+v", m)
	}
	p.repeat(p.pay(1, 400, largeMCC), "")
	if m := p.facts(1); m.Payments != 3 || m.Mean != 200 || m.Count[0] != 4 {
		t.Errorf("the usual amounts lack a payment that was allowed: %+v", m)
	}
}

func TestFraudLeavesTheUsualAmounts(t *testing.T) {
	for _, delay := range []int64{1, 40 * dayMillis} {
		p := newPayers(t)
		var fraud *Query
		for _, amount := range []int64{900, 1000, 1100, 5000} {
			fraud = p.pay(1, amount, "")
		}
		unknown, inDollars := paymentBy(100, 1, 7000), paymentBy(101, 1, 5000)
		unknown.Now, inDollars.Now, inDollars.Payment.Currency = fraud.Now, fraud.Now, "USD"
		p.clock += delay
		for _, step := range []struct {
			name                string
			q                   *Query
			correction          Correction
			wantCount, wantMean int64
		}{
			{"a fraud that this node has not counted", unknown, Fraud, 4, 2000},
			{"a fraud in another currency", inDollars, Fraud, 4, 2000},
			{"a fraud", fraud, Fraud, 3, 1000},
			{"the same again", fraud, Fraud, 3, 1000},
			{"its withdrawal", fraud, NotFraud, 4, 2000},
		} {
			p.correct(step.q, step.correction)
			if m := p.facts(1); m.Payments != step.wantCount || m.Mean != step.wantMean {
				t.Errorf("after %d ms, %s: got %d amounts with mean %d, want %d with mean %d", delay, step.name, m.Payments, m.Mean, step.wantCount, step.wantMean)
			}
		}
	}
}

func TestIdleHabitsAreDeleted(t *testing.T) {
	p := newPayers(t)
	for range 3 {
		p.pay(1, 100, "")
		p.pay(2, 100, "")
	}
	if p.clock += IdleMillis - 1; p.facts(1).Payments != 3 {
		t.Errorf("just before expiry: got %+v", p.facts(1))
	}
	p.clock += 2 * time.Minute.Milliseconds()
	p.pay(2, 500, "")
	if first, second := p.facts(1).Payments, p.facts(2).Payments; first != 0 || second != 1 {
		t.Errorf("after expiry: got %d and %d payments, want 0 and 1", first, second)
	}
	if p.restart(0); p.nodes[0].Stats().Seen != 1 {
		t.Errorf("%d subjects were saved, want 1", p.nodes[0].Stats().Seen)
	}
}

// One-time visitors must not evict a regular customer.
func TestFrequentSubjectKeepsItsHabitInAFullMemory(t *testing.T) {
	now := startTime
	c := newCountingChecker(t, NewVelocityCounters(4, 0, 0), oneLimit("payer.excess > 400", "step_up"), &now)
	for id := range 10 {
		mustCheck(t, c, paymentBy(-2-id, 1, 10_000))
	}
	const visitors = 50_000
	for id := range visitors {
		now += 20 * dayMillis / visitors
		if mustCheck(t, c, paymentBy(id, 2+id, 1)); id%1000 == 0 {
			c.FitMemory()
		}
	}
	shortage := c.FindMemoryShortage()
	if m := velocityOf(t, c, paymentBy(0, 1, 1).Subjects[0]); m.Payments != 10 || shortage.LacksCounts || shortage.Habits == 0 || shortage.Habits > 21*24*time.Hour {
		t.Errorf("after 20 days: got %d remembered payments, and the shortage %+v", m.Payments, shortage)
	}
}
