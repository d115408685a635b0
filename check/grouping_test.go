package check

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/risknet/risknet/internal/testkit/tier"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/outcome"
	"github.com/risknet/risknet/risk/payment"
)

// The counters have their own fast path for the rule that package payment defines.
func TestCountersAgreeWithPackagePayment(t *testing.T) {
	now := startTime
	checker := newCountingChecker(t, NewVelocityCounters(100_000, 0, 0), modelRules, &now)
	for seed := range tier.Count(300, 3000) {
		random := rand.New(rand.NewPCG(uint64(seed), 1))
		pick := func(words ...string) string { return words[random.IntN(len(words))] }
		merchant := numberedSubject(risk.KindMerchant, risk.RolePayee, 1+seed)
		var checks []*payment.Check[*Query]
		var steps []string
		for range 6 {
			text := fmt.Sprint(pick("pre ", "in "), pick("500 ", "500 ", "700 ", "400 "), pick("card=1 ", "card=1 ", "card=2 ", ""), pick("", "", "mcc"))
			now += 10
			q := orderCheck(text)
			q.Now, q.Payment.TransactionID, q.Subjects = time.UnixMilli(now), fmt.Sprint("order-", seed), append(q.Subjects, merchant)
			checks = append(checks, paymentCheckOf(q, mustCheck(t, checker, q).Advice))

			result := outcome.Parse(pick("", "", "approved", "declined"))
			if result == outcome.Approved && checks[len(checks)-1].IsRefused() {
				result = outcome.None
			}
			authorize(checker, checks, payment.Outcome{Result: result, AtMs: now + 5})
			steps = append(steps, text+" "+result.String())

			lookUp := newPayment(1, merchant)
			lookUp.Now, lookUp.IsLookUp = time.UnixMilli(now), true
			mustCheck(t, checker, lookUp)
			moves := lookUp.Facts().ByKind[risk.KindMerchant].Moves
			got := [3]int64{moves.Count[2], moves.Amount[2], moves.PaidAmountToday}
			if want := sumPayments(payment.Group(checks)); got != want {
				t.Errorf("seed %d: %s\ncount, amount and paid amount are %v, want %v", seed, strings.Join(steps, "; "), got, want)
				break
			}
		}
	}
}

func paymentCheckOf(q *Query, advice risk.Advice) *payment.Check[*Query] {
	p := &q.Payment
	c := &payment.Check[*Query]{Source: q, TransactionID: p.TransactionID, Amount: p.Amount, AtMs: q.Now.UnixMilli(), Phase: p.Phase, Advice: advice}
	for _, s := range q.Subjects {
		c.Parties = append(c.Parties, payment.Identifier{Hash: subjectHash(&s), Role: s.Role, Kind: s.Kind})
	}
	return c
}

// authorize applies an authorization result as a node does.
func authorize(checker *Checker, checks []*payment.Check[*Query], o payment.Outcome) {
	if o.Result == outcome.None {
		return
	}
	corrections := map[outcome.Result]Correction{outcome.Approved: Approved, outcome.Declined: Declined}
	to := payment.Assign(payment.Group(checks), o)
	if to.IsStale {
		return
	}
	for _, c := range to.Checks {
		to.Payment.AddOutcome(c, o)
		if q := *c.Source; to.Payment.HasAmount(c.Amount) {
			q.Now = time.UnixMilli(to.Payment.First().AtMs)
			checker.Correct(&q, c.Advice, corrections[o.Result])
		}
	}
}

func sumPayments(payments []*payment.Payment[*Query]) (sums [3]int64) {
	for _, p := range payments {
		sums[0]++
		sums[1] += p.CountedAmount
		// A limit keeps the amount reserved if only another amount was refused since.
		for _, c := range slices.Backward(p.Checks) {
			if !c.IsRefused() || c.Amount == p.CountedAmount {
				if !c.IsRefused() && (len(c.Outcomes) == 0 || p.Authorization() == outcome.Approved) {
					sums[2] += p.CountedAmount
				}
				break
			}
		}
	}
	return sums
}
