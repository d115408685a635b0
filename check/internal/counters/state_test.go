package counters

import (
	"testing"

	"github.com/risknet/risknet/rules"
)

func TestOnlyADenialGivesWayToAMilderAnswerThatComesLate(t *testing.T) {
	const now = 20_000 * day
	event := func(afterMillis int64, state State) Event {
		return Event{Subject: 1, Payment: 1, Now: now, Seen: now + afterMillis, At: now, Amount: 600, State: Qualifies | Stopped | state}
	}
	stepUp, denial, decline := event(0, IsFirst), event(200, IsFirst|Released), event(300, IsOutcome|Released)
	for name, c := range map[string]struct {
		events []Event
		want   int64
	}{
		"a sibling has denied the same request": {[]Event{denial, stepUp}, 600},
		"the decline overtakes its check":       {[]Event{decline, stepUp}, 0},
		"both have the same time":               {[]Event{event(0, IsOutcome|Released), stepUp}, 0},
		"a restart replays the check":           {[]Event{stepUp, decline, stepUp}, 0},
		"the decline follows both answers":      {[]Event{denial, decline, stepUp}, 0},
	} {
		s := NewStore(rules.CounterShape{Only: rules.Paid, Window: rules.Window{Millis: day}})
		for _, e := range c.events {
			s.Apply(&e)
		}
		var got Values
		if s.Read(&Event{Subject: 1, Payment: 2, Now: now, Seen: now + second, At: now + second}, &got); got.Amount != c.want {
			t.Errorf("%s: %d is paid, want %d", name, got.Amount, c.want)
		}
	}
}
