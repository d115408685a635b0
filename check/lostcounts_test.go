package check

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/risknet/risknet/internal/testkit/tier"
	"github.com/risknet/risknet/risk"
)

const spendingLimit = 100_000

// spending is a node that lacks memory, and what its payers have really spent.
type spending struct {
	*pair
	rules string
	bytes int64
	spent []int64 // by payer
	saved savedPortions
}

func (s *spending) open(node int, saved *savedPortions) {
	d := NewVelocityCounters(4096, 0, s.bytes)
	d.TrackChanges()
	saved.load(s.t, d, *s.now)
	s.nodes[node] = newCountingChecker(s.t, d, s.rules, s.now)
}

// verify asks about one payment above the limit, and an ordinary one, for each payer.
func (s *spending) verify(node int, stage string) {
	s.t.Helper()
	isAllowed := func(payer int, amount int64) bool {
		q := paymentBy(-1, payer, amount)
		q.IsLookUp = true
		return mustCheck(s.t, s.nodes[node], q).Advice == risk.Allow
	}
	rng := rand.New(rand.NewPCG(2, 159))
	above, within, allowed := 0, 0, 0
	for payer := 1; payer < len(s.spent); payer++ {
		if isAllowed(payer, spendingLimit-s.spent[payer]+1) {
			above++
		}
		if amount := ordinaryAmount(rng); s.spent[payer]+amount <= spendingLimit {
			within++
			if isAllowed(payer, amount) {
				allowed++
			}
		}
	}
	s.t.Logf("%s: %d of %d payments within the limit are allowed", stage, allowed, within)
	if above > 0 || allowed*100 < within*99 {
		s.t.Errorf("%s: %d payments above the limit are allowed, and %d of %d others; want none, and 99%%", stage, above, allowed, within)
	}
}

// ordinaryAmount returns up to a fifth of the limit, and now and then most of it.
func ordinaryAmount(rng *rand.Rand) int64 {
	if rng.IntN(50) == 0 {
		return spendingLimit * 9 / 10
	}
	return 1 + rng.Int64N(1+rng.Int64N(spendingLimit/5))
}

func TestLimitsHoldWithAQuarterOfTheMemory(t *testing.T) {
	const payments, payers = 20_000, 20_000
	spans := map[string]int64{"paid_amount_today": dayMillis - 3_600_000, "amount_24h": dayMillis - 3_600_000, "amount_30d": 29 * dayMillis}
	for _, fact := range []string{"paid_amount_today", "amount_30d", "amount_24h"}[:tier.Count(1, 3)] {
		t.Run(fact, func(t *testing.T) {
			now, rng := startTime-startTime%dayMillis+dayMillis, rand.New(rand.NewPCG(1, 159))
			s := &spending{pair: &pair{t: t, now: &now}, bytes: payments * bytesPerCount / 4, spent: make([]int64, 1+payers)}
			s.rules = oneLimit(fmt.Sprintf("payer.%s + payment.amount > %d", fact, spendingLimit), "deny")
			s.open(0, &s.saved)
			for id := range payments {
				now += spans[fact] / payments
				payer, amount := 1+rng.IntN(payers), ordinaryAmount(rng)
				if s.spent[payer]+amount > spendingLimit {
					continue
				}
				mustCheck(t, s.nodes[0], paymentBy(id, payer, amount))
				s.spent[payer] += amount
				if id%1000 == 0 { // so the files have payments that are evicted later
					s.saved.save(s.nodes[0].VelocityCounters(), now, false)
				}
			}
			if s.nodes[0].FindMemoryShortage() == nil {
				t.Fatal("no payment was evicted")
			}
			s.verify(0, "at first")

			s.saved.save(s.nodes[0].VelocityCounters(), now, false)
			s.open(0, &s.saved)
			s.verify(0, "after a restart")

			s.open(1, &savedPortions{})
			s.copyTo(1)
			s.verify(1, "at a new node")

			s.bytes *= 70
			s.open(0, &s.saved)
			s.verify(0, "with more memory")

			before := len(slices.Concat(s.saved.portions...))
			s.saved = savedPortions{}
			s.saved.save(s.nodes[0].VelocityCounters(), now, true)
			if after := len(slices.Concat(s.saved.portions...)); after > before {
				t.Errorf("the saved counters have grown from %d to %d bytes", before, after)
			}
			s.open(0, &s.saved)
			s.verify(0, "after another restart")
		})
	}
}

func TestEvictedPaymentsStillLimitTheirPayer(t *testing.T) {
	for _, c := range []struct {
		name, when string
		earlier    int // payments of 1,000
	}{
		{"a count", "payer.paid_count_today >= 3", 3},
		{"a busy payer", "payer.amount_24h + payment.amount > 200000", 200},
		{"a busy payer's day", "payer.paid_amount_today + payment.amount > 200000", 200},
	} {
		now := startTime - startTime%dayMillis + dayMillis
		checker := newCountingChecker(t, NewVelocityCounters(4096, 0, 256<<10), oneLimit(c.when, "deny"), &now)
		for id := range c.earlier {
			mustCheck(t, checker, paymentBy(id, 1, 1000))
		}
		for id := range 8000 {
			now += 100
			mustCheck(t, checker, paymentBy(1000+id, 2+id, 10))
		}
		v := mustCheck(t, checker, paymentBy(-1, 1, 1000))
		if v.Advice != risk.StepUp || v.Stale || allowsIdentityCheck(&v.Reasons[len(v.Reasons)-1]) {
			t.Errorf("%s: got %+v, want a step_up that is not stale, and that no identity check satisfies", c.name, v)
		}
		now += 2 * dayMillis
		if v := mustCheck(t, checker, paymentBy(-2, 1, 1000)); v.Advice != risk.Allow {
			t.Errorf("%s: got %s two days later, want allow", c.name, v.Advice)
		}
	}
}

func TestRestartCountsNoEvictedPaymentTwice(t *testing.T) {
	const payers = 50
	now := startTime - startTime%dayMillis + dayMillis
	s := &spending{pair: &pair{t: t, now: &now}, bytes: 256 << 10}
	s.rules = oneLimit(fmt.Sprintf("payer.paid_amount_today + payment.amount > %d", spendingLimit), "deny")
	s.open(0, &s.saved)
	for id := range payers {
		mustCheck(t, s.nodes[0], paymentBy(id, 1+id, spendingLimit*6/10))
	}
	s.saved.save(s.nodes[0].VelocityCounters(), now, false)
	for id := payers; s.nodes[0].FindMemoryShortage() == nil || id%100 != 0; id++ {
		now += 100
		mustCheck(t, s.nodes[0], paymentBy(id, 1+id, 10))
	}
	s.saved.save(s.nodes[0].VelocityCounters(), now, false)
	s.bytes *= 8
	s.open(0, &s.saved)
	for payer := 1; payer <= payers; payer++ {
		for amount, isAllowed := range map[int64]bool{spendingLimit * 3 / 10: true, spendingLimit / 2: false} {
			q := paymentBy(-1, payer, amount)
			q.IsLookUp = true
			if got := mustCheck(t, s.nodes[0], q).Advice; (got == risk.Allow) != isAllowed {
				t.Fatalf("payer %d gets %s for %d", payer, got, amount)
			}
		}
	}
}
