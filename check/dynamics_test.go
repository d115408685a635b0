package check

import (
	"fmt"
	"math/rand/v2"
	"sync"
	"testing"
	"time"

	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
)

const startTime = int64(1_767_225_600_000) // on a bucket boundary of all time windows except the longest

func velocityAt(d *VelocityCounters, k Key, now, amount int64) rules.Velocity {
	var m rules.Velocity
	d.read(hashKey(k), &subjectPayment{now: now, amount: amount, currency: encodeCurrency("CNY")}, &m)
	return m
}

func countAllowedPayment(d *VelocityCounters, k Key, at, amount int64) {
	d.countPayment(hashKey(k), &subjectPayment{now: at, amount: amount, currency: encodeCurrency("CNY"), isUsual: true})
}

// Payments are counted in sliding time windows. Each window has eight buckets, so a payment may
// leave it up to an eighth of its length early.
func TestWindowsEndOnTime(t *testing.T) {
	lengths := [rules.Windows]time.Duration{time.Minute, 10 * time.Minute, time.Hour, 24 * time.Hour, 7 * 24 * time.Hour, 30 * 24 * time.Hour}
	for w, length := range lengths {
		d, k := NewVelocityCounters(4), keyNumber(1)
		countAllowedPayment(d, k, startTime, 100)
		countAllowedPayment(d, k, startTime, 250)
		for _, c := range []struct {
			after time.Duration
			count int64
		}{{0, 2}, {length * 3 / 4, 2}, {length, 0}, {100 * length, 0}} {
			m := velocityAt(d, k, startTime+c.after.Milliseconds(), 1)
			if m.Count[w] != c.count || m.Amount[w] != c.count*175 {
				t.Errorf("%s: after %v there are %d payments of %d, want %d", rules.WindowNames[w], c.after, m.Count[w], m.Amount[w], c.count)
			}
		}
	}
}

// The usual amounts of a subject have a mean and a standard deviation. Stopped payments do not
// count, and a new currency starts again.
func TestStoppedPaymentsAreNotUsualAmounts(t *testing.T) {
	d, k := NewVelocityCounters(4), keyNumber(1)
	for i := range int64(10) {
		countAllowedPayment(d, k, startTime+i, 1000+100*(i%2)) // mean 1050, deviation 52.7
	}
	d.countPayment(hashKey(k), &subjectPayment{now: startTime, amount: 1_000_000, currency: encodeCurrency("CNY")}) // stopped
	m := velocityAt(d, k, startTime+20, 1050+6*131)                                                                 // the deviation is raised to mean/8 = 131
	if m.Payments != 10 || m.Mean != 1050 || m.Spread != 52 || m.Excess != 600 || m.Count[5] != 11 {
		t.Errorf("%+v", m)
	}
	if m := velocityAt(d, k, startTime+20, 1000); m.Excess != 0 {
		t.Errorf("a usual amount exceeds by %d", m.Excess)
	}
	d.countPayment(hashKey(k), &subjectPayment{now: startTime + 30, amount: 7, currency: encodeCurrency("EUR"), isUsual: true})
	if m := velocityAt(d, k, startTime+40, 1000); m.Payments != 0 || m.Excess != 0 {
		t.Errorf("the usual amounts in EUR were applied to CNY: %+v", m)
	}
}

func TestCounterpartiesAreEstimated(t *testing.T) {
	for _, many := range []int{1, 2, 5, 20, 100} {
		d, k := NewVelocityCounters(4), keyNumber(1)
		for i := range 3 * many {
			d.countPayment(hashKey(k), &subjectPayment{now: startTime, counterparty: rand.New(rand.NewPCG(uint64(i%many), 1)).Uint64()})
		}
		if got := velocityAt(d, k, startTime, 1).Parties[0]; got < int64(many)*8/10 || got > int64(many)*12/10+1 {
			t.Errorf("%d counterparties are estimated as %d", many, got)
		}
	}
}

// A new subject replaces the one that was idle longest. No subject may get the counts of another.
func TestNewSubjectReplacesTheOneIdleLongest(t *testing.T) {
	d := NewVelocityCounters(4)
	for i := range 5 {
		countAllowedPayment(d, keyNumber(i), startTime+int64(i), 100)
	}
	if m := velocityAt(d, keyNumber(0), startTime+10, 1); m.Count[5] != 0 {
		t.Errorf("the oldest is still there: %+v", m)
	}
	for i := 1; i < 5; i++ {
		if m := velocityAt(d, keyNumber(i), startTime+10, 1); m.Count[5] != 1 || m.Payments != 1 {
			t.Errorf("subject %d: %+v", i, m)
		}
	}
	if d.Subjects() != 4 {
		t.Errorf("%d subjects are known", d.Subjects())
	}
}

// Several goroutines count payments of one subject at once. Each payment must be counted once,
// either for the subject or in UncountedPayments.
func TestConcurrentPaymentsAreCountedOnce(t *testing.T) {
	const paymentsPerWriter, writers = 5_000, 4
	d, k := NewVelocityCounters(4), keyNumber(1)
	var all sync.WaitGroup
	for range writers {
		all.Go(func() {
			for range paymentsPerWriter {
				countAllowedPayment(d, k, startTime, 3)
				if m := velocityAt(d, k, startTime, 1); m.Mean > 3 {
					t.Errorf("%+v", m)
				}
			}
		})
	}
	all.Wait()
	m := velocityAt(d, k, startTime, 1)
	if got := m.Count[0] + int64(d.UncountedPayments()); got != paymentsPerWriter*writers || m.Amount[0] != 3*m.Count[0] || m.Payments != m.Count[0] {
		t.Errorf("%d of %d payments: %+v, %d lost", got, paymentsPerWriter*writers, m, d.UncountedPayments())
	}
}

// If several checks add the same new subject at once, it must get only one slot.
func TestNewSubjectGetsOneSlot(t *testing.T) {
	const rounds, writers = 3_000, 4
	for round := range rounds {
		d, k := NewVelocityCounters(4), keyNumber(round)
		start := make(chan struct{})
		var all sync.WaitGroup
		for range writers {
			all.Go(func() {
				<-start
				countAllowedPayment(d, k, startTime, 3)
			})
		}
		close(start)
		all.Wait()
		if got := velocityAt(d, k, startTime, 1).Count[0] + int64(d.UncountedPayments()); got != writers || d.Subjects() > 1 {
			t.Fatalf("round %d: %d of %d payments, %d subjects", round, got, writers, d.Subjects())
		}
	}
}

const velocityRules = `
name: moves
on_error: {pre: step_up, in: step_up, post: observe}
rules:
  - {id: fast, phase: in, when: payer.count_1m >= 3, advice: limit, reason: {en: Fast., zh: 频繁。}}
  - {id: many, phase: in, when: account.parties_1h >= 3, advice: observe, reason: {en: Many., zh: 多。}}
  - {id: far, phase: in, when: payer.habit_payments >= 10 && payer.excess > 400, advice: step_up, reason: {en: Far., zh: 异常。}}
`

// Rules see only the payments before the current one. A stopped payment does not change the usual
// amounts, and a check in phase post is not counted.
func TestRulesReadTheCountersOfTheNode(t *testing.T) {
	now := time.UnixMilli(startTime)
	c := newChecker(t, newTestSource(), 0, Config{Dynamics: NewVelocityCounters(100), Now: func() time.Time { return now }, MaxAge: 1000 * time.Hour})
	b := Batch{Version: 1, Rules: []RuleSet{{Version: 1, Text: []byte(velocityRules)}}}
	c.ApplyBatch(b)
	payments := 0
	pay := func(amount int64, payee int, phase risk.Phase) risk.Advice {
		payments++
		q := queryFor(Key{risk.KindMerchant, risk.Token{9, byte(payee)}})
		payer := Key{risk.KindAccount, risk.Token{1}}
		q.Subjects = append(q.Subjects, Subject{Kind: payer.Kind, Role: risk.RolePayer, Asked: []risk.TokenLookup{{Kind: payer.Kind, Token: payer.Token}}})
		q.Payment = risk.Payment{TransactionID: fmt.Sprint(payments), Amount: amount, Currency: "CNY", Phase: phase}
		return mustCheck(t, c, q).Advice
	}
	for i, want := range []risk.Advice{risk.Allow, risk.Allow, risk.Allow, risk.Limit} {
		if got := pay(100, 0, risk.PhaseIn); got != want {
			t.Errorf("payment %d within a minute: %s, want %s", i+1, got, want)
		}
	}
	for range 10 {
		now = now.Add(2 * time.Minute)
		if got := pay(100, 0, risk.PhaseIn); got != risk.Allow {
			t.Errorf("two minutes later: %s", got)
		}
	}
	now = now.Add(2 * time.Minute)
	for range 3 {
		if got := pay(1000, 0, risk.PhasePost); got != risk.Allow {
			t.Errorf("phase post: got %s, want allow", got)
		}
	}
	for range 2 {
		if got := pay(1000, 0, risk.PhaseIn); got != risk.StepUp {
			t.Errorf("ten times the usual amount: got %s, want step_up", got)
		}
	}
	now = now.Add(10 * time.Minute)
	pay(100, 1, risk.PhaseIn)
	pay(100, 2, risk.PhaseIn)
	if got := pay(100, 3, risk.PhaseIn); got != risk.Observe {
		t.Errorf("the third counterparty within the hour: %s", got)
	}
}

// A payer has several identifiers, in any order, and some of them change with each payment.
func TestAllSubjectsOfARoleAreCounted(t *testing.T) {
	now := time.UnixMilli(startTime)
	c := newChecker(t, newTestSource(), 0, Config{Dynamics: NewVelocityCounters(1000), Now: func() time.Time { return now }, MaxAge: 1000 * time.Hour})
	c.ApplyBatch(Batch{Version: 1, Rules: []RuleSet{{Version: 1, Text: []byte(velocityRules)}}})
	payments := byte(0)
	pay := func(amount int64) risk.Advice {
		payments++ // gives each payment a new IP address
		q := queryFor(Key{risk.KindMerchant, risk.Token{9}})
		for _, k := range []Key{{risk.KindIP, risk.Token{7, payments}}, {risk.KindAccount, risk.Token{1}}} {
			q.Subjects = append(q.Subjects, Subject{Kind: k.Kind, Role: risk.RolePayer, Asked: []risk.TokenLookup{{Kind: k.Kind, Token: k.Token}}})
		}
		q.Payment = risk.Payment{TransactionID: fmt.Sprint(payments), Amount: amount, Currency: "CNY", Phase: risk.PhaseIn}
		return mustCheck(t, c, q).Advice
	}
	for i, want := range []risk.Advice{risk.Allow, risk.Allow, risk.Allow, risk.Limit} {
		if got := pay(100); got != want {
			t.Errorf("payment %d within a minute: %s, want %s", i+1, got, want)
		}
	}
	for range 10 {
		now = now.Add(2 * time.Minute)
		pay(100)
	}
	now = now.Add(2 * time.Minute)
	if got := pay(1000); got != risk.StepUp {
		t.Errorf("ten times the usual amount: got %s, want step_up", got)
	}
}

func TestChecksWithVelocityCountersAllocateNothing(t *testing.T) {
	c := newChecker(t, newTestSource(), 0, Config{Dynamics: newTrackedCounters(1000), MaxAge: time.Hour})
	c.ApplyBatch(Batch{Version: 1, Rules: []RuleSet{{Version: 1, Text: []byte(velocityRules)}}})
	q, v := queryFor(keysFrom(0, 6)...), &risk.Verdict{}
	q.Subjects[0].Role = risk.RolePayer
	q.Payment = risk.Payment{Amount: 100, Currency: "CNY", Phase: risk.PhaseIn, TransactionID: "t"}
	if err := c.Check(q, v); err != nil {
		t.Fatal(err)
	}
	for _, id := range []string{"t", ""} {
		q.Payment.TransactionID = id
		if n := testing.AllocsPerRun(1000, func() { _ = c.Check(q, v) }); n != 0 {
			t.Errorf("got %v allocations per check with transaction id %q, want 0", n, id)
		}
	}
}

// newTrackedCounters returns a VelocityCounters that records changes, as in a node.
func newTrackedCounters(subjects int) *VelocityCounters {
	d := NewVelocityCounters(subjects)
	d.TrackChanges()
	return d
}

func BenchmarkVelocityCounters(b *testing.B) {
	for _, bench := range []struct {
		name, id string
		dynamics *VelocityCounters
	}{{"without", "", nil}, {"with", "", newTrackedCounters(32_768)}, {"identified", "T-20261222-00000001", newTrackedCounters(32_768)}} {
		b.Run(bench.name, func(b *testing.B) {
			c := newChecker(b, newTestSource(), 0, Config{Dynamics: bench.dynamics, MaxAge: time.Hour})
			c.ApplyBatch(Batch{Version: 1, Rules: []RuleSet{{Version: 1, Text: []byte(velocityRules)}}})
			q, v := queryFor(keysFrom(0, 6)...), &risk.Verdict{}
			q.Subjects[0].Role = risk.RolePayer
			q.Payment = risk.Payment{Amount: 100, Currency: "CNY", Phase: risk.PhaseIn, TransactionID: bench.id}
			b.ReportAllocs()
			for b.Loop() {
				q.Payment.Amount++ // a new amount, so that the check is not treated as a retry
				_ = c.Check(q, v)
			}
		})
	}
}
