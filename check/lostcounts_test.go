package check

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/risknet/risknet/internal/testkit/tier"
	"github.com/risknet/risknet/risk"
)

const spendingLimit = 100_000

// spending is a node that lacks memory, and what its payers have really spent.
type spending struct {
	*cluster
	spent []int64 // by payer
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
	for payer := 1; payer < len(s.spent); payer += 5 {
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
	const payments, payers = 100_000, 100_000
	spans := map[string]int64{"paid_amount_today": dayMillis - 3_600_000, "amount_24h": dayMillis - 3_600_000, "amount_30d": 29 * dayMillis}
	for _, fact := range []string{"paid_amount_today", "amount_30d", "amount_24h"}[:tier.Count(1, 3)] {
		t.Run(fact, func(t *testing.T) {
			now, rng := startTime-startTime%dayMillis+dayMillis, rand.New(rand.NewPCG(1, 159))
			source, bytes := oneLimit(fmt.Sprintf("payer.%s + payment.amount > %d", fact, spendingLimit), "deny"), int64(payments*bytesPerCount/4/2)
			s := &spending{spent: make([]int64, 1+payers)}
			s.cluster = newCluster(t, &now, 2, func() *Checker { return newCountingChecker(t, NewVelocityCounters(0, 0, bytes), source, &now) })
			for id := range payments {
				now += spans[fact] / payments
				payer, amount := 1+rng.IntN(payers), ordinaryAmount(rng)
				if s.spent[payer]+amount > spendingLimit {
					continue
				}
				mustCheck(t, s.nodes[0], paymentBy(id, payer, amount))
				s.spent[payer] += amount
				if id%1000 == 0 {
					s.nodes[0].FitMemory()
				}
				if id == payments*9/10 { // so the files have payments that are evicted later
					s.save(0)
				}
			}
			if !s.nodes[0].FindMemoryShortage().LacksCounts {
				t.Fatal("no payment was evicted")
			}
			s.verify(0, "at first")

			s.flush(0)
			s.crash(0)
			s.verify(0, "after a crash")

			s.copyTo(1)
			s.exchange()
			s.verify(1, "at a new node")

			bytes *= 70
			s.restart(0)
			s.verify(0, "with more memory")
		})
	}
}

func TestEvictedPaymentsStillLimitTheirPayer(t *testing.T) {
	for _, c := range []struct {
		name, when string
		earlier    int // payments of 1,000
	}{
		{"a count", "payer.paid_count_today >= 3", 3},
		{"a busy payer", "payer.amount_24h + payment.amount > 200000", 199},
		{"a busy payer's day", "payer.paid_amount_today + payment.amount > 200000", 199},
	} {
		now := startTime - startTime%dayMillis + dayMillis
		checker := newCountingChecker(t, NewVelocityCounters(4096, 0, 256<<10), oneLimit(c.when, "deny"), &now)
		for id := range c.earlier {
			mustCheck(t, checker, paymentBy(id, 1, 1000))
		}
		for id := range 60_000 { // each is larger
			now += 10
			if mustCheck(t, checker, paymentBy(1000+id, 2+id, 200_000)); id%1000 == 0 {
				checker.FitMemory()
			}
		}
		v := mustCheck(t, checker, paymentBy(-1, 1, 2000))
		if v.Advice != risk.StepUp || v.Stale || allowsIdentityCheck(&v.Reasons[len(v.Reasons)-1]) {
			t.Errorf("%s: got %+v, want a step_up that is not stale, and that no identity check satisfies", c.name, v)
		}
		now += 2 * dayMillis
		if v := mustCheck(t, checker, paymentBy(-2, 1, 1000)); v.Advice != risk.Allow {
			t.Errorf("%s: got %s two days later, want allow", c.name, v.Advice)
		}
	}
}
