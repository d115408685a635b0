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

// newCountersWithHabits returns a VelocityCounters with memory for the counts of slots subjects, and for
// the given number of further habits.
func newCountersWithHabits(slots, habits int) *VelocityCounters {
	d := NewVelocityCounters(slots, 0, 0)
	d.SetMaxHabits(habits)
	d.TrackChanges()
	return d
}

func TestUsualAmountsSurviveEviction(t *testing.T) {
	now, d := startTime, newCountersWithHabits(4, 1000)
	for range 12 {
		now += 7 * 24 * time.Hour.Milliseconds() / 12
		countAllowedPayment(d, newPhoneKey(0), now, 10_000)
		for other := 1; other <= 200; other++ {
			countAllowedPayment(d, newPhoneKey(other), now+int64(other), 1)
		}
		d.GrowHabits()
	}
	velocity := velocityAt(d, newPhoneKey(0), now+1000, 100_000)
	// Excess is how far the amount is above the mean, in hundredths of a standard deviation.
	if velocity.Payments != 12 || velocity.Mean != 10_000 || velocity.Excess < 1000 {
		t.Errorf("got %+v, want 12 payments, mean 10000 and an excess of at least 1000", velocity)
	}
	if velocity.Count != [rules.Windows]int64{} {
		t.Errorf("evicted subject: got counts %v, want zeros", velocity.Count)
	}
	if velocity := velocityAt(d, newPhoneKey(0), now+IdleMillis+time.Hour.Milliseconds(), 100_000); velocity.Payments != 0 {
		t.Errorf("after half a year idle: got %d remembered payments, want 0", velocity.Payments)
	}
}

// One-time visitors must not evict a regular customer.
func TestFrequentSubjectStaysInAFullTable(t *testing.T) {
	now, d := startTime, newCountersWithHabits(4, 200)
	for i := range 10 {
		countAllowedPayment(d, newPhoneKey(0), now+int64(i), 10_000)
	}
	for other := 1; other < 20_000; other++ {
		now += 20 * 24 * time.Hour.Milliseconds() / 20_000
		countAllowedPayment(d, newPhoneKey(other), now, 1)
	}
	if velocity := velocityAt(d, newPhoneKey(0), now, 10_000); velocity.Payments != 10 {
		t.Errorf("after 20 days: got %d remembered payments, want 10", velocity.Payments)
	}
}

func TestUsualAmountsAreRestoredAfterRestart(t *testing.T) {
	now, d, saved := startTime, newCountersWithHabits(8, 5000), &savedPortions{}
	rng := rand.New(rand.NewPCG(1, 2))
	for range 5000 {
		now += rng.Int64N(60_000)
		countAllowedPayment(d, newPhoneKey(rng.IntN(300)), now, 100+rng.Int64N(100))
		d.GrowHabits()
		if rng.IntN(100) == 0 {
			saved.save(d, now, rng.IntN(10) == 0)
		}
	}
	saved.save(d, now, false)

	restarted := newCountersWithHabits(8, 5000)
	r := restarted.Restore(now)
	for i := len(saved.portions) - 1; i >= 0; i-- {
		if err := r.Add(saved.portions[i], saved.savedAt[i]); err != nil {
			t.Fatal(err)
		}
	}
	r.Done()
	for i := range 300 {
		want, got := velocityAt(d, newPhoneKey(i), now, 500), velocityAt(restarted, newPhoneKey(i), now, 500)
		if got.Payments != want.Payments || got.Mean != want.Mean || got.Spread != want.Spread || got.Payments == 0 {
			t.Errorf("subject %d: got %+v after the restart, want %+v", i, got, want)
		}
	}
}

func TestUsualAmountsSurviveTableGrowth(t *testing.T) {
	const workers, subjects, payments = 4, 100, 20_000
	d := newCountersWithHabits(256, 100_000)
	var wg sync.WaitGroup
	for worker := range workers {
		wg.Go(func() {
			for i := range payments {
				k := newPhoneKey(worker*subjects + i%subjects)
				countAllowedPayment(d, k, startTime+int64(i), int64(1000*(worker+1)))
				if velocity := velocityAt(d, k, startTime+int64(i), 1); velocity.Payments > 0 && velocity.Mean != int64(1000*(worker+1)) {
					t.Errorf("got mean %d, want the amount that all payments had", velocity.Mean)
					return
				}
				if i%100 == 0 {
					d.GrowHabits()
				}
			}
		})
	}
	wg.Wait()
	remembered := int64(0)
	for i := range workers * subjects {
		remembered += velocityAt(d, newPhoneKey(i), startTime+payments, 1).Payments
	}
	if remembered != workers*payments {
		t.Errorf("%d of %d payments are remembered", remembered, workers*payments)
	}
}

func TestFindMemoryShortage(t *testing.T) {
	for _, c := range []struct {
		name, rule string
		habits     int
		want       bool
	}{
		{"a rule that counts over a day, with memory for about 80 seconds", "payer.count_24h > 5", 10_000, true},
		{"a rule that counts over a minute, with memory for about 80 seconds", "payer.count_1m > 5", 10_000, false},
		{"a rule about usual amounts, with a large enough habit table", "payer.excess > 400", 10_000, false},
		{"a rule about usual amounts, without a habit table", "payer.excess > 400", 0, true},
	} {
		t.Run(c.name, func(t *testing.T) {
			now, d := startTime, NewVelocityCounters(16, 0, 0)
			if c.habits > 0 {
				d.SetMaxHabits(c.habits)
			}
			checker := newChecker(t, newTestSource(), 0, Config{Dynamics: d, Now: func() time.Time { return time.UnixMilli(now) }, MaxAge: time.Hour})
			checker.ApplyBatch(Batch{Version: 1, Rules: []RuleSet{{Version: 1, Text: []byte("name: one\non_error: {pre: step_up, in: step_up, post: observe}\nrules:\n  - {id: one, phase: in, when: " + c.rule + ", advice: step_up, reason: {en: One., zh: 一。}}\n")}}})
			for i := range 2000 {
				now += 200
				countAllowedPayment(d, newPhoneKey(i), now, 100)
				d.GrowHabits()
			}
			if shortage := checker.FindMemoryShortage(); (shortage != nil) != c.want {
				t.Errorf("got shortage %v, want the opposite outcome", shortage)
			}
		})
	}
}

func TestRulesAboutHabitsKeepNoPaymentsAtEitherNode(t *testing.T) {
	const source = `name: habits
on_error: {pre: step_up, in: step_up, post: observe}
rules: [{id: known, phase: in, when: payer.habit_payments >= 2, advice: deny, reason: {en: A., zh: 甲。}}]
`
	r := &declaredRun{T: t, source: source, now: startTime}
	r.nodes = [2]*Checker{r.newNode(), r.newNode()}
	for i, want := range []risk.Advice{risk.Allow, risk.Allow, risk.Deny} {
		p := &listedPayment{id: fmt.Sprint("T-", i), payer: 1, payee: 2, currency: "CNY"}
		if got := mustCheck(t, r.nodes[i%2], r.query(p, risk.PhaseIn, "5411", 100)).Advice; got != want {
			t.Errorf("payment %d: got %v, want %v", i, got, want)
		}
		r.exchange()
	}
	if lists := r.nodes[0].Stats().Seen + r.nodes[1].Stats().Seen; lists != 0 {
		t.Errorf("the nodes have %d lists of payments", lists)
	}
}
