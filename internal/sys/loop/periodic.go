package loop

import (
	"context"
	"iter"
	"time"
)

// A Schedule says when the rounds of periodic work begin. Set Every or Pause, not both.
//
// A round may change Pause, Wake and Changed, for example to back off. The change applies to the wait
// that follows the round.
type Schedule struct {
	// Every is the time between two ticks, however long the rounds take. Ticks that a slow round has
	// missed cause one round.
	Every time.Duration
	// Pause is the time from the end of a round to the start of the next.
	Pause time.Duration
	// WaitFirst makes the first round wait like the others. Otherwise it begins at once.
	WaitFirst bool
	// Wake ends a wait early. It may be nil.
	Wake <-chan struct{}
	// Changed is like Wake, for a channel that is closed at the next change of some data. A round sets
	// it before it reads that data, so that no change is missed.
	Changed <-chan struct{}
}

// A Cause tells a round why it runs.
type Cause int

const (
	Started Cause = iota // the first round, without a wait
	Due                  // Every or Pause has passed
	Woken                // by Wake or Changed
)

// Rounds yields once for each round. No round begins after ctx is done.
func (s *Schedule) Rounds(ctx context.Context) iter.Seq[Cause] {
	return func(yield func(Cause) bool) {
		var ticks <-chan time.Time
		if s.Every > 0 {
			ticker := time.NewTicker(s.Every)
			defer ticker.Stop()
			ticks = ticker.C
		}
		cause := Started
		if s.WaitFirst {
			cause = s.wait(ctx, ticks)
		}
		for ctx.Err() == nil && yield(cause) {
			cause = s.wait(ctx, ticks)
		}
	}
}

// wait returns when the next round is to begin, or ctx is done. Without ticks, it waits for s.Pause.
func (s *Schedule) wait(ctx context.Context, ticks <-chan time.Time) Cause {
	if ticks == nil {
		timer := time.NewTimer(s.Pause)
		defer timer.Stop()
		ticks = timer.C
	}
	select {
	case <-s.Wake:
		return Woken
	case <-s.Changed:
		return Woken
	case <-ticks:
	case <-ctx.Done():
	}
	return Due
}

// Pause sleeps for d. It returns false if ctx is done first.
func Pause(ctx context.Context, d time.Duration) bool {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-ctx.Done():
		return false
	case <-timer.C:
		return true
	}
}
