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
		merged := live.TakeRebuilt(startTime)
		for next := 0; next != rebuilt.GroupCount(); {
			var portion []byte
			if portion, next = rebuilt.AppendCopy(nil, next, startTime); len(portion) > 0 && merged.Add(portion, startTime) != nil {
				t.Fatalf("%s: a portion is invalid", name)
			}
		}
		merged.Done()
		var facts rules.Velocity
		live.Read(&Payment{Subject: 1, Now: startTime, At: startTime, ReadsToday: true}, &facts)
		if facts.PaidCountToday != int64(c.want) || facts.PaidAmountToday != 100*int64(c.want) {
			t.Errorf("%s: got %d paid payments of %d, want %d", name, facts.PaidCountToday, facts.PaidAmountToday, c.want)
		}
	}
}
