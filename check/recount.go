package check

import (
	"cmp"
	"math"
	"math/bits"
	"slices"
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
	if c.config.Dynamics == nil {
		return nil
	}
	network := c.Load().rules.periodAt(c.config.Now().UnixMilli())
	needed, utcOffsetMinutes := rules.NeededFacts{}, network.utcOffsetMinutes
	for _, program := range own {
		if !network.neededFacts.Today && !needed.Today { // see ownRules.extend
			utcOffsetMinutes = int16(program.UTCOffset() / time.Minute)
		}
		needed.Merge(program.NeededFacts())
	}
	empty := c.recountCounters(checks)
	if needed.Habits || needed.StolenCardSigns {
		empty.SetMaxHabits(int(empty.bytes / 2 / BytesPerHabit))
	}
	return c.newRecounter(empty, now, &needed, utcOffsetMinutes)
}

// recountCounters returns empty counters for this many checks.
func (c *Checker) recountCounters(checks int) *VelocityCounters {
	live := c.config.Dynamics
	bytes := min(live.bytes, maxRecountBytes, minRecountBytes+int64(checks)*recountedSubjects*bytesPerCount)
	return NewVelocityCounters(min(live.subjects, firstRecountSubjects), 0, bytes)
}

func (c *Checker) newRecounter(empty *VelocityCounters, now func() time.Time, needed *rules.NeededFacts, utcOffsetMinutes int16) *Checker {
	view, p := c.Load(), period{end: math.MaxInt64, utcOffsetMinutes: utcOffsetMinutes}
	p.neededFacts.Merge(needed)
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
	w.facts.Payment, w.isReplay = q.Payment, true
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
	for _, rebuilt := range w.facts.Counters {
		i, isStored := slices.BinarySearchFunc(stored.Counters, rebuilt.ID, func(r rules.Reading, id uint64) int { return cmp.Compare(r.ID, id) })
		if isStored {
			mergeReading(&stored.Counters[i], &rebuilt)
		} else {
			stored.Counters = slices.Insert(stored.Counters, i, rebuilt)
		}
	}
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
