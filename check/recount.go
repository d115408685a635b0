package check

import (
	"math"
	"math/bits"
	"time"

	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
)

const (
	minRecountBytes = 4 << 20
	maxRecountBytes = 512 << 20
	// recountedSubjects is a generous number of counted subjects in one check.
	recountedSubjects = 6
	// firstRecountSubjects sets the size with which the table of payments starts.
	firstRecountSubjects = 1 << 15
)

// NewRecounter returns a checker with empty counters, for [Checker.Recount], [Checker.Correct] and
// [Checker.CountReport]. It counts the facts that the own rule sets read, as c would. Its counters are sized for this
// many checks, but are no larger than those of c. now returns the time that the replay has reached.
//
// The result is nil if c keeps no counters.
func (c *Checker) NewRecounter(checks int, now func() time.Time, own ...*rules.Program) *Checker {
	live := c.config.Dynamics
	if live == nil {
		return nil
	}
	view := c.Load()
	network := view.rules.periodAt(c.config.Now().UnixMilli())
	p := period{end: math.MaxInt64, utcOffsetMinutes: network.utcOffsetMinutes}
	for _, program := range own {
		if !network.neededFacts.Today && !p.neededFacts.Today { // see ownRules.extend
			p.utcOffsetMinutes = int16(program.UTCOffset() / time.Minute)
		}
		p.neededFacts.Merge(program.NeededFacts())
	}
	bytes := min(live.bytes, maxRecountBytes, minRecountBytes+int64(checks)*recountedSubjects*bytesPerCount)
	empty := NewVelocityCounters(min(live.subjects, firstRecountSubjects), 0, bytes)
	if p.neededFacts.Habits || p.neededFacts.StolenCardSigns {
		empty.SetMaxHabits(int(bytes / 2 / BytesPerHabit))
	}
	recounter := &Checker{config: Config{
		Dynamics: empty, Now: now, Institution: c.config.Institution, IsPlaceholder: c.config.IsPlaceholder,
	}}
	recounter.view.Store(&View{protocol: view.protocol, rules: &activeRules{amountRules: view.rules.amountRules, periods: []period{p}}})
	return recounter
}

// Recount counts a stored check again, with the advice and the reasons that it got at q.Now. Pass the checks oldest
// first, to a checker from [Checker.NewRecounter].
//
// facts holds the counters that were stored with the check, or is nil. Both the stored and the rebuilt counters can
// only lack payments, so facts gets the higher values. The result is false if the memory was too small for them.
func (c *Checker) Recount(q *Query, given *risk.Verdict, facts *rules.Facts) (isComplete bool) {
	if q.validate() != nil {
		return true // the node would have refused it
	}
	if q.work == nil {
		q.work = &workspace{}
	}
	w := q.work
	w.checker, w.view, w.verdict = c, c.Load(), given
	w.now, w.isLookUp = q.Now.UnixMilli(), q.IsLookUp
	if w.phase = q.Payment.Phase; !w.phase.Valid() {
		w.phase = risk.PhaseIn
	}
	w.selectRules(w.view, q, w.now)
	w.resetVelocity()
	defer w.endTurn()
	reasons := len(given.Reasons)
	w.setVelocity(q)
	isComplete = len(given.Reasons) == reasons // only fullMemoryNote can be added here
	given.Reasons = given.Reasons[:reasons]
	w.countPayment(q)
	if facts != nil {
		w.raiseStoredCounters(facts)
	}
	return isComplete
}

func (w *workspace) raiseStoredCounters(stored *rules.Facts) {
	for roles := w.countedFacts.Roles; roles != 0; roles &= roles - 1 {
		role := bits.TrailingZeros32(roles)
		raiseCounters(&stored.ByRole[role].Moves, &w.facts.ByRole[role].Moves)
	}
	for kinds := w.countedFacts.Kinds; kinds != 0; kinds &= kinds - 1 {
		kind := bits.TrailingZeros32(kinds)
		raiseCounters(&stored.ByKind[kind].Moves, &w.facts.ByKind[kind].Moves)
	}
}

func raiseCounters(stored, rebuilt *rules.Velocity) {
	mergeCounts(stored, rebuilt)
	mergeSetbacks(&stored.Setbacks, &rebuilt.Setbacks)
	if rebuilt.Payments > stored.Payments {
		stored.Payments, stored.Mean, stored.Spread, stored.Excess = rebuilt.Payments, rebuilt.Mean, rebuilt.Spread, rebuilt.Excess
	}
}
