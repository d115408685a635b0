package counters

import (
	"testing"

	"github.com/risknet/risknet/rules"
)

// A fill reads the history while checks and outcomes go on.
func TestRebuiltCountersUndoNoLaterOutcome(t *testing.T) {
	pay := func(n int) *Payment {
		p := numberedPayment(n, startTime)
		p.Subject, p.Amount = 1, 100
		return p
	}
	for name, c := range map[string]struct{ history, missedLive, declinedLater, retriedLater, want int }{
		"busy, declines":       {history: 300, declinedLater: 40, want: 260},
		"busy, older payments": {history: 300, missedLive: 100, want: 300},
		"listed, declines":     {history: 10, missedLive: 2, declinedLater: 4, want: 6},
		"listed, retries":      {history: 10, retriedLater: 3, want: 10},
	} {
		live, rebuilt := New(1<<20, 4096, 0, 1), New(1<<20, 4096, 0, 1)
		for n := range c.history {
			rebuilt.Add(pay(n))
			if n < c.history-c.missedLive {
				live.Add(pay(n))
			}
		}
		for n := range c.declinedLater {
			live.Correct(pay(n), Declined)
		}
		for n := range c.retriedLater {
			rebuilt.Correct(pay(n), Declined)
			live.Correct(pay(n), Declined)
			live.Add(pay(n))
		}
		if err := live.StartRebuild(rebuilt).Merge(func() int64 { return startTime }, 0); err != nil {
			t.Fatal(name, err)
		}
		var facts rules.Velocity
		live.Read(&Payment{Subject: 1, Now: startTime, At: startTime, ReadsToday: true}, &facts)
		if facts.PaidCountToday != int64(c.want) || facts.PaidAmountToday != 100*int64(c.want) {
			t.Errorf("%s: got %d paid payments of %d, want %d", name, facts.PaidCountToday, facts.PaidAmountToday, c.want)
		}
	}
}

// The store has counted live from some payment on. More payments come after the history was read, and during the merge.
func TestARebuildLosesNoLatePayment(t *testing.T) {
	pay := func(n int) *Payment {
		p := numberedPayment(n, startTime)
		p.Subject, p.Amount = 1, 100
		return p
	}
	for name, c := range map[string]struct{ liveFrom, history, late int }{
		"busy in both":         {liveFrom: 200, history: 400, late: 50},
		"busy in the history":  {liveFrom: 295, history: 300, late: 3},
		"busy only at present": {liveFrom: 10, history: 15, late: 300},
	} {
		live, rebuilt, sibling := New(1<<20, 1<<15, 0, 1), New(1<<20, 1<<15, 0, 1), New(1<<20, 1<<15, 0, 1)
		feed, position, payments := sibling.StartFeed(1<<20), uint64(0), 0
		follow := func() {
			var events []byte
			events, position, _ = feed.Append(nil, position, 1<<20)
			if err := live.Apply(events, startTime, nil, nil); err != nil {
				t.Fatal(name, err)
			}
		}
		payLive := func() {
			[]*Store{live, sibling}[payments%2].Add(pay(payments))
			follow()
			payments++
		}
		for n := range c.history {
			rebuilt.Add(pay(n))
		}
		for payments = c.liveFrom; payments < c.history-2; {
			payLive()
		}
		rebuild := live.StartRebuild(rebuilt)
		for payments < c.history+c.late { // the history has the first two
			payLive()
		}
		live.Correct(pay(payments-1), Declined)
		err := rebuild.Merge(func() int64 {
			payLive()
			return startTime
		}, 0)
		var facts rules.Velocity
		live.Read(&Payment{Subject: 1, Now: startTime, At: startTime, Windows: AllWindows, ReadsToday: true}, &facts)
		if want := int64(payments); err != nil || facts.Count[dayWindow] != want || facts.Amount[dayWindow] != 100*want || facts.PaidAmountToday != 100*(want-1) {
			t.Errorf("%s: got %+v (%v), want %d payments, one of them declined", name, facts, err, want)
		}
	}
}
