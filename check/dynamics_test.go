package check

import (
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
)

// A window is exact for a subject with few payments, and up to an eighth longer for a busy one.
func TestWindowsEndOnTime(t *testing.T) {
	for payments, eighths := range map[int64]time.Duration{2: 0, 300: 1} {
		p := newPayers(t)
		for range payments {
			p.pay(1, 175, "")
		}
		for w, length := range windowLengths {
			for after, count := range map[time.Duration]int64{0: payments, length: payments, length + length/8*eighths + time.Millisecond: 0, 100 * length: 0} {
				p.clock = startTime + after.Milliseconds()
				if m := p.facts(1); m.Count[w] != count || m.Amount[w] != count*175 {
					t.Errorf("%s: after %v there are %d payments of %d, want %d", rules.WindowNames[w], after, m.Count[w], m.Amount[w], count)
				}
			}
		}
	}
}

// Each payment is checked by two goroutines, while checkpoints are written and replace the counters.
func TestConcurrentPaymentsAreCountedOnce(t *testing.T) {
	const payments, writers, subjects = 5_000, 4, 10
	p := newPayers(t)
	node := p.nodes[0]
	var all sync.WaitGroup
	for writer := range writers {
		all.Go(func() {
			for id := range payments {
				if err := node.Check(paymentBy(2*id+writer%2, 1+id%subjects, 3), &risk.Verdict{}); err != nil {
					t.Error(err)
				}
			}
		})
	}
	for range 5 {
		p.disks[0].checkpoints = p.checkpoints(0)
		p.load(0, p.disks[0].checkpoints)
	}
	all.Wait()
	p.flush(0)
	for _, when := range []string{"at first", "after a crash"} {
		for payer := 1; payer <= subjects; payer++ {
			if m := p.facts(payer); m.Count[0] != 2*payments/subjects || m.Amount[5] != 3*m.Count[0] || m.Payments != m.Count[0] {
				t.Errorf("%s, payer %d has %+v", when, payer, m)
			}
		}
		p.crash(0)
	}
}

func TestRetryAfterARestartIsNotCounted(t *testing.T) {
	for elapsed, want := range map[int64]int64{1000: 1, 120_000: 1, dayMillis + 60_000: 2} {
		for how := range 2 {
			p := newPayers(t)
			q := p.pay(1, 100, "")
			p.flush(0)
			p.clock += elapsed
			p.interrupt(0, how)
			if p.repeat(q, ""); p.facts(1).Count[4] != want {
				t.Errorf("after %d ms: got %+v, want %d payments", elapsed, p.facts(1), want)
			}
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
	c := newChecker(t, newTestSource(), 0, Config{Dynamics: newLoggedCounters(1000, 0), MaxAge: time.Hour})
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

func BenchmarkVelocityCounters(b *testing.B) {
	for _, bench := range []struct {
		name, id string
		dynamics *VelocityCounters
	}{{"without", "", nil}, {"with", "", newLoggedCounters(32_768, 0)}, {"identified", "T-20261222-00000001", newLoggedCounters(32_768, 0)}} {
		b.Run(bench.name, func(b *testing.B) {
			c := newChecker(b, newTestSource(), 0, Config{Dynamics: bench.dynamics, MaxAge: time.Hour})
			c.ApplyBatch(Batch{Version: 1, Rules: []RuleSet{{Version: 1, Text: []byte(velocityRules)}}})
			q, v := queryFor(keysFrom(0, 6)...), &risk.Verdict{}
			q.Subjects[0].Role = risk.RolePayer
			q.Payment = risk.Payment{Amount: 100, Currency: "CNY", Phase: risk.PhaseIn, TransactionID: bench.id}
			b.ReportAllocs()
			for b.Loop() {
				q.Payment.Amount++ // a new amount, so that the check is not treated as a retry
				if _ = c.Check(q, v); bench.dynamics != nil && q.Payment.Amount%10_000 == 0 {
					bench.dynamics.trimLog()
				}
			}
		})
	}
}
