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
// then merged.
type Refill struct {
	*Checker
	live    *Checker
	rebuild *counters.Rebuild // nil before FollowLive

	// These are only for [Checker.NewCrashRefill].
	feed     *PaymentFeed
	position uint64
	events   []byte
}

// NewCounterRefill returns a refill of some declared counters, for about this many checks. It also returns a switch for
// each counter, which is off.
func (c *Checker) NewCounterRefill(definitions []*rules.Counter, checks int, now func() time.Time) (*Refill, []*DeclaredCounter) {
	r := &Refill{Checker: c.newRecounter(c.recountCounters(checks), now, &rules.NeededFacts{Counters: definitions}, 0), live: c}
	r.config.liveAttempts = c
	var switches []*DeclaredCounter
	for _, definition := range definitions {
		switches = append(switches, r.config.Dynamics.declared.Borrow(c.config.Dynamics.declared.Get(definition)))
	}
	return r, switches
}

// NewBuiltInRefill returns a refill of the built-in counters that some rules read.
func (c *Checker) NewBuiltInRefill(programs []*rules.Program, now func() time.Time) *Refill {
	live := c.config.Dynamics
	// Tables of payments can be merged only if they have the same size.
	return c.newBuiltInRefill(NewVelocityCounters(live.subjects, live.payments, live.bytes), programs, now)
}

// NewCrashRefill is like NewBuiltInRefill, for about this many checks that the counters may already have. The node and its
// siblings get them one by one, as from a sibling's feed. Merging would lose those of a busy subject.
func (c *Checker) NewCrashRefill(programs []*rules.Program, checks int, now func() time.Time) *Refill {
	r := c.newBuiltInRefill(c.recountCounters(checks), programs, now)
	r.feed = r.config.Dynamics.StartFeed()
	return r
}

func (c *Checker) newBuiltInRefill(empty *VelocityCounters, programs []*rules.Program, now func() time.Time) *Refill {
	var needed rules.NeededFacts
	for _, program := range programs {
		needed.Merge(program.NeededFacts())
	}
	needed.Counters = nil
	if needed.Habits || needed.StolenCardSigns {
		empty.SetMaxHabits(c.config.Dynamics.habits)
	}
	utcOffsetMinutes := c.Load().ownPeriodAt(c.config.Now().UnixMilli()).utcOffsetMinutes
	r := &Refill{Checker: c.newRecounter(empty, now, &needed, utcOffsetMinutes), live: c}
	r.config.liveAttempts = c
	return r
}

// EndRecord must follow each record.
func (r *Refill) EndRecord() error {
	if r.feed == nil {
		return nil
	}
	r.events, r.position, _ = r.feed.Append(r.events[:0], r.position, maxFeedBytes) // one record does not fill a feed
	live := r.live.config.Dynamics
	err := live.ApplyFeed(r.events, r.live.config.Now().UnixMilli(), 0, func(*Query) {})
	live.store.PassOn(r.events)
	return err
}

// Needed returns the facts that the refill counts.
func (r *Refill) Needed() *rules.NeededFacts { return &r.Load().rules.periods[0].neededFacts }

// HasBuiltIns reports whether the refill comes from [Checker.NewBuiltInRefill].
func (r *Refill) HasBuiltIns() bool { return r.feed == nil && len(r.Needed().Counters) == 0 }

// FollowLive makes Merge include the node's counts from now on. The history must then be read to its end. The caller
// must call stop, even if it does not merge.
func (r *Refill) FollowLive() (stop func()) {
	r.rebuild = r.live.config.Dynamics.store.StartRebuild(r.config.Dynamics.store)
	return r.rebuild.Done
}

// Merge gives the node the rebuilt built-in counters, and the attempts of the last day, so that their next checks
// count once.
func (r *Refill) Merge() error {
	if r.feed != nil {
		return nil
	}
	if r.rebuild == nil {
		r.FollowLive()
	}
	now := func() int64 { return r.live.config.Now().UnixMilli() }
	return r.rebuild.Merge(now, r.live.Load().ownPeriodAt(now()).utcOffsetMinutes)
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
