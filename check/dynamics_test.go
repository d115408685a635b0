package check

import (
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/risknet/risknet/check/internal/counters"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
)

const startTime = int64(1_767_225_600_000) // on a bucket boundary of all time windows except the longest

var yuan = counters.CurrencyOf("CNY")

func hashKey(k Key) uint64 { return hashToken(k.Kind, &k.Token) }

// paymentAt returns an allowed payment in yuan that is never taken for a retry.
func paymentAt(k Key, at, amount int64) *counters.Payment {
	return &counters.Payment{Subject: hashKey(k), Now: at, At: at, Amount: amount, Currency: yuan, Windows: counters.AllWindows, IsUsual: true}
}

// withID gives a payment a transaction id.
func withID(p *counters.Payment, id int) *counters.Payment {
	p.Key = counters.MixHashes(uint64(id), p.Subject)
	return p
}

func readFacts(d *VelocityCounters, p *counters.Payment) (m rules.Velocity) {
	d.store.Read(p, &m)
	return m
}

func velocityAt(d *VelocityCounters, k Key, now, amount int64) rules.Velocity {
	return readFacts(d, paymentAt(k, now, amount))
}

func countAllowedPayment(d *VelocityCounters, k Key, at, amount int64) {
	d.store.Add(paymentAt(k, at, amount))
}

var windowLengths = [rules.Windows]time.Duration{time.Minute, 10 * time.Minute, time.Hour, 24 * time.Hour, 7 * 24 * time.Hour, 30 * 24 * time.Hour}

// A window is exact for a subject with few payments, and up to an eighth longer for a busy one.
func TestWindowsEndOnTime(t *testing.T) {
	for w, length := range windowLengths {
		for payments, extra := range map[int64]time.Duration{2: 0, 300: length / 8} {
			d, k := NewVelocityCounters(100, 0, 0), keyNumber(1)
			for range payments {
				countAllowedPayment(d, k, startTime, 175)
			}
			for after, count := range map[time.Duration]int64{0: payments, length - time.Millisecond: payments, length + extra: 0, 100 * length: 0} {
				m := velocityAt(d, k, startTime+after.Milliseconds(), 1)
				if m.Count[w] != count || m.Amount[w] != count*175 {
					t.Errorf("%s: after %v there are %d payments of %d, want %d", rules.WindowNames[w], after, m.Count[w], m.Amount[w], count)
				}
			}
		}
	}
}

// The usual amounts of a subject have a mean and a standard deviation. Stopped payments do not
// count, and each currency has its own.
func TestStoppedPaymentsAreNotUsualAmounts(t *testing.T) {
	d, k := NewVelocityCounters(4, 0, 0), keyNumber(1)
	for i := range int64(10) {
		countAllowedPayment(d, k, startTime+i, 1000+100*(i%2)) // mean 1050, deviation 52.7
	}
	stopped := paymentAt(k, startTime, 1_000_000)
	stopped.IsUsual = false
	d.store.Add(stopped)
	m := velocityAt(d, k, startTime+20, 1050+6*131) // the deviation is raised to mean/8 = 131
	if m.Payments != 10 || m.Mean != 1050 || m.Spread != 52 || m.Excess != 600 || m.Count[5] != 11 {
		t.Errorf("%+v", m)
	}
	if m := velocityAt(d, k, startTime+20, 1000); m.Excess != 0 {
		t.Errorf("a usual amount exceeds by %d", m.Excess)
	}
	abroad := paymentAt(k, startTime+30, 7)
	abroad.Currency = counters.CurrencyOf("EUR")
	d.store.Add(abroad)
	if m := velocityAt(d, k, startTime+40, 1000); m.Payments != 10 || m.Mean != 1050 {
		t.Errorf("a payment in EUR has changed the usual amounts in CNY: %+v", m)
	}
	if m := readFacts(d, abroad); m.Payments != 1 || m.Mean != 7 || m.Amount[0] != 7 || m.Count[0] != 12 {
		t.Errorf("in EUR: %+v", m)
	}
}

// A full memory forgets the oldest payments. No subject may get the counts of another.
func TestNewPaymentReplacesTheOldest(t *testing.T) {
	const payments = 1000
	d := NewVelocityCounters(4, 0, 0)
	for i := range payments {
		countAllowedPayment(d, newPhoneKey(i), startTime+int64(i), 100)
	}
	remembered := d.Subjects()
	if remembered < 100 || remembered == payments {
		t.Fatalf("%d subjects are known", remembered)
	}
	for i := range payments {
		want := int64(0)
		if i >= payments-remembered {
			want = 1
		}
		if m := velocityAt(d, newPhoneKey(i), startTime+payments, 1); m.Count[5] != want {
			t.Fatalf("subject %d: %+v", i, m)
		}
	}
}

// Several goroutines count payments of one subject at once. Each payment must be counted once.
func TestConcurrentPaymentsAreCountedOnce(t *testing.T) {
	const paymentsPerWriter, writers = 5_000, 4
	d, k := NewVelocityCounters(100, 0, 0), keyNumber(1)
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
	if got := m.Count[0]; got != paymentsPerWriter*writers || m.Amount[0] != 3*m.Count[0] || m.Payments != m.Count[0] {
		t.Errorf("%d of %d payments: %+v", got, paymentsPerWriter*writers, m)
	}
}

// If several checks add the same new subject at once, it must be known only once.
func TestNewSubjectIsKnownOnce(t *testing.T) {
	const rounds, writers = 3_000, 4
	for round := range rounds {
		d, k := NewVelocityCounters(4, 0, 0), keyNumber(round)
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
		if got := velocityAt(d, k, startTime, 1).Count[0]; got != writers || d.Subjects() > 1 {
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
	c := newChecker(t, newTestSource(), 0, Config{Dynamics: NewVelocityCounters(100, 0, 0), Now: func() time.Time { return now }, MaxAge: 1000 * time.Hour})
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
	c := newChecker(t, newTestSource(), 0, Config{Dynamics: NewVelocityCounters(1000, 0, 0), Now: func() time.Time { return now }, MaxAge: 1000 * time.Hour})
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
	d := NewVelocityCounters(subjects, 0, 0)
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
