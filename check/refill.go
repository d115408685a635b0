package check

import (
	"time"

	"github.com/risknet/risknet/check/internal/counters"
	"github.com/risknet/risknet/rules"
)

// Refill counts stored checks and outcomes into the counters of a node, while that node goes on answering. Pass its
// Checker the history, as for [Checker.NewRecounter].
//
// A declared counter recognizes what it has, so it gets the payments directly. Built-in counters are rebuilt apart, and
// then merged like the copy of a sibling.
type Refill struct {
	*Checker
	live *Checker
}

// NewCounterRefill returns a refill of some declared counters, for about this many checks. It also returns a switch for
// each counter, which is off.
func (c *Checker) NewCounterRefill(definitions []*rules.Counter, checks int, now func() time.Time) (*Refill, []*DeclaredCounter) {
	r := &Refill{c.newRecounter(c.recountCounters(checks), now, &rules.NeededFacts{Counters: definitions}, 0), c}
	r.config.liveAttempts = c
	var switches []*DeclaredCounter
	for _, definition := range definitions {
		switches = append(switches, r.config.Dynamics.declared.Borrow(c.config.Dynamics.declared.Get(definition)))
	}
	return r, switches
}

// NewBuiltInRefill returns a refill of the built-in counters that some rules read.
func (c *Checker) NewBuiltInRefill(programs []*rules.Program, now func() time.Time) *Refill {
	live, needed := c.config.Dynamics, rules.NeededFacts{}
	for _, program := range programs {
		needed.Merge(program.NeededFacts())
	}
	needed.Counters = nil
	// Tables of payments can be merged only if they have the same size.
	empty := NewVelocityCounters(live.subjects, live.payments, live.bytes)
	if needed.Habits || needed.StolenCardSigns {
		empty.SetMaxHabits(live.habits)
	}
	r := &Refill{c.newRecounter(empty, now, &needed, c.Load().ownPeriodAt(c.config.Now().UnixMilli()).utcOffsetMinutes), c}
	r.config.liveAttempts = c
	return r
}

// Needed returns the facts that the refill counts.
func (r *Refill) Needed() *rules.NeededFacts { return &r.Load().rules.periods[0].neededFacts }

// Merge gives the node the rebuilt built-in counters, and the attempts of the last day, so that their next checks
// count once.
func (r *Refill) Merge() error {
	merged := r.live.TakeCopy()
	defer merged.Done()
	var portion []byte
	for group := 0; ; {
		now := r.live.config.Now().UnixMilli()
		if portion, group = r.config.Dynamics.AppendCopy(portion[:0], group, now); len(portion) > 0 {
			if err := merged.Add(portion, now); err != nil {
				return err
			}
		}
		if group == 0 {
			return nil
		}
	}
}

// identifyInLive names a stored check as the node did, if the replay has not seen the payment's earlier checks.
func (w *workspace) identifyInLive(assumed uint64) {
	live := w.checker.config.liveAttempts
	if live == nil || w.attempt.FirstAt != 0 {
		return
	}
	now := live.config.Now().UnixMilli()
	if now-w.now > 2*firstDay {
		return
	}
	attempt := w.attempt
	attempt.Hash = assumed
	if live.config.Dynamics.store.End(&attempt, counters.NoEnding, now); attempt.FirstAt != 0 && attempt.FirstAt <= w.now {
		w.attempt.Hash = attempt.Hash
		if attempt.FirstAt < w.now {
			w.attempt.FirstAt = attempt.FirstAt
		}
	}
}
