package check

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
)

// payerTest checks payments of one payer.
type payerTest struct {
	t   *testing.T
	c   *Checker
	now time.Time
	q   *Query
}

func newPayerTest(t *testing.T, rules string) *payerTest {
	test := &payerTest{t: t, now: time.UnixMilli(startTime)}
	// Dynamics is the table of per-subject payment counters.
	test.c = newChecker(t, newTestSource(), 0, Config{Dynamics: NewVelocityCounters(1000, 0, 0), Now: func() time.Time { return test.now }, MaxAge: 1000 * time.Hour})
	test.c.ApplyBatch(Batch{Version: 1, Rules: []RuleSet{{Version: 1, Text: []byte(rules)}}})
	return test
}

// check runs a check of a payment to the given payee. It returns the payer's counters as the rules
// saw them, and the advice.
func (test *payerTest) check(p risk.Payment, payee int) (rules.Velocity, risk.Advice) {
	test.t.Helper()
	test.q = queryFor(Key{risk.KindMerchant, risk.Token{9, byte(payee), byte(payee >> 8)}})
	test.q.Subjects[0].Role = risk.RolePayee
	test.q.Subjects = append(test.q.Subjects, Subject{Kind: risk.KindAccount, Role: risk.RolePayer, Asked: []risk.TokenLookup{{Kind: risk.KindAccount, Token: risk.Token{1}}}})
	test.q.Payment = p
	v := mustCheck(test.t, test.c, test.q)
	return test.q.work.facts.ByRole[risk.RolePayer].Moves, v.Advice // Moves holds the payment counters
}

// payeeVelocity checks a payment, and returns the payee's counters as the rules saw them.
func (test *payerTest) payeeVelocity(q *Query) rules.Velocity {
	test.t.Helper()
	mustCheck(test.t, test.c, q)
	return q.work.facts.ByRole[risk.RolePayee].Moves
}

// countToday returns the number of the payer's payments in the last 24 hours.
func (test *payerTest) countToday() int64 {
	test.t.Helper()
	velocity, _ := test.check(risk.Payment{Phase: risk.PhasePost}, 0)
	return velocity.Count[3] // the indexes are windows: 0 is 1m, 2 is 1h, 3 is 24h
}

const countingRules = `
name: counting
on_error: {pre: step_up, in: step_up, post: observe}
rules:
  - {id: many, phase: [pre, in, post], when: payer.count_24h + payer.amount_10m + payer.parties_1h + payer.count_1m + payer.count_1h < 0, advice: limit, reason: {en: a, zh: 一}}
  - {id: far, phase: in, when: payer.habit_payments >= 10 && payer.excess > 400, advice: step_up, reason: {en: a, zh: 一}}
`

func TestRepeatedQueryCountsOnePayment(t *testing.T) {
	first := risk.Payment{TransactionID: "T-1", Amount: 100, Currency: "CNY", Phase: risk.PhasePre}
	editPayment := func(edit func(*risk.Payment)) risk.Payment {
		p := first
		edit(&p)
		return p
	}
	for name, c := range map[string]struct {
		second risk.Payment
		payee  int
		delay  time.Duration
		want   int64
	}{
		"a retry after a timeout":                      {first, 1, time.Second, 1},
		"a query in phase pre and another in phase in": {editPayment(func(p *risk.Payment) { p.Phase = risk.PhaseIn }), 1, time.Minute, 1},
		"a retry after 23 hours":                       {first, 1, 23 * time.Hour, 1},
		"a retry with RMB for CNY":                     {editPayment(func(p *risk.Payment) { p.Currency = "RMB" }), 1, time.Second, 1},
		"a second query in phase post":                 {editPayment(func(p *risk.Payment) { p.Phase = risk.PhasePost }), 1, time.Second, 1},
		"the same id after two days":                   {first, 1, 48 * time.Hour, 1}, // the first payment is no longer in the window
		"the same id with another amount":              {editPayment(func(p *risk.Payment) { p.Amount = 200 }), 1, time.Second, 2},
		"the same id with another currency":            {editPayment(func(p *risk.Payment) { p.Currency = "EUR" }), 1, time.Second, 2},
		"the same id with another payee":               {first, 2, time.Second, 2},
		"another id":                                   {editPayment(func(p *risk.Payment) { p.TransactionID = "T-2" }), 1, time.Second, 2},
		"a second query without an id":                 {editPayment(func(p *risk.Payment) { p.TransactionID = "" }), 1, time.Second, 2},
		"a look-up without a payment":                  {risk.Payment{Phase: risk.PhasePre}, 1, time.Second, 1},
		"the onboarding of a customer":                 {risk.Payment{Phase: risk.PhasePre, Amount: 5, Purpose: risk.PurposeOnboarding}, 1, time.Second, 1},
	} {
		t.Run(name, func(t *testing.T) {
			test := newPayerTest(t, countingRules)
			test.check(first, 1)
			for i := range 50 { // other payments between the two queries
				test.q.Subjects = test.q.Subjects[:1]
				test.q.Payment.TransactionID = fmt.Sprint("other ", i)
				mustCheck(t, test.c, test.q)
			}
			test.now = test.now.Add(c.delay)
			test.check(c.second, c.payee)
			if got := test.countToday(); got != c.want {
				t.Errorf("got %d counted payments, want %d", got, c.want)
			}
		})
	}
}

func TestEachQueryWithoutAnIDIsAPayment(t *testing.T) {
	test := newPayerTest(t, countingRules)
	for _, phase := range []risk.Phase{risk.PhasePre, risk.PhasePre, risk.PhaseIn} {
		test.check(risk.Payment{Amount: 100, Currency: "CNY", Phase: phase}, 1)
	}
	if got := test.countToday(); got != 3 {
		t.Errorf("got %d counted payments, want 3", got)
	}
}

// Without a payer and a transaction id, two payments to a merchant look the same. So each query
// counts as a payment.
func TestQueriesWithoutIDOrPayerAreCountedSeparately(t *testing.T) {
	test := newPayerTest(t, strings.ReplaceAll(countingRules, "payer.", "payee."))
	for i := range 4 {
		q := queryFor(Key{risk.KindMerchant, risk.Token{9}})
		q.Payment = risk.Payment{Amount: 100, Currency: "CNY", Phase: risk.PhaseIn}
		if velocity := test.payeeVelocity(q); velocity.Count[2] != int64(i) {
			t.Errorf("payment %d: got a count of %d, want the number of earlier payments", i+1, velocity.Count[2])
		}
	}
}

// A payment is not counted in its own check, so repeating the check yields the same result.
func TestCheckExcludesItsOwnPayment(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	checkedOnce, checkedRepeatedly := newPayerTest(t, countingRules), newPayerTest(t, countingRules)
	for i := range 5000 {
		p := risk.Payment{TransactionID: fmt.Sprint(i), Amount: 1 + rng.Int64N(1000), Currency: "CNY", Phase: risk.PhaseIn}
		if rng.IntN(20) == 0 {
			p.Amount *= 100 // the rules stop such a large payment
		}
		payee := rng.IntN(12)
		want, wantAdvice := checkedOnce.check(p, payee)
		for _, phase := range []risk.Phase{risk.PhasePre, risk.PhaseIn, risk.PhaseIn} {
			p.Phase = phase
			got, gotAdvice := checkedRepeatedly.check(p, payee)
			if got.Count != want.Count || got.Amount != want.Amount || got.Parties != want.Parties || got.Payments != want.Payments ||
				!isNearlyEqual(got.Mean, want.Mean) || !isNearlyEqual(got.Spread, want.Spread) || phase == risk.PhaseIn && gotAdvice != wantAdvice {
				t.Fatalf("payment %d, phase %s: got %s with %+v\nwant %s with %+v", i, phase, gotAdvice, got, wantAdvice, want)
			}
		}
		pause := time.Duration(rng.Int64N(int64(4 * time.Minute)))
		checkedOnce.now, checkedRepeatedly.now = checkedOnce.now.Add(pause), checkedRepeatedly.now.Add(pause)
	}
}

// isNearlyEqual allows for rounding: a mean of 1050 may be 1049.9999.
func isNearlyEqual(a, b int64) bool { return a-b <= 1 && b-a <= 1 }
