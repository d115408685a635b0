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
	minRecountBytes, maxRecountBytes = 4 << 20, 512 << 20
	// recountedSubjects is a generous number of counted subjects in one check.
	recountedSubjects = 6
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
	needed, utcOffset := rules.NeededFacts{}, network.utcOffset
	for _, program := range own {
		if !network.neededFacts.ReadsToday() && !needed.ReadsToday() { // see ownRules.extend
			utcOffset = program.UTCOffset()
		}
		needed.Merge(program.NeededFacts())
	}
	bytes := min(c.config.Dynamics.bytes, maxRecountBytes, minRecountBytes+int64(checks)*recountedSubjects*bytesPerCount)
	return c.newRecounter(NewVelocityCounters(0, 0, bytes), now, &needed, utcOffset)
}

func (c *Checker) newRecounter(empty *VelocityCounters, now func() time.Time, needed *rules.NeededFacts, utcOffset time.Duration) *Checker {
	view, p := c.Load(), period{end: math.MaxInt64, utcOffset: utcOffset}
	p.neededFacts.Merge(needed)
	for _, definition := range needed.Counters {
		empty.registry.Get(definition)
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
	w := c.beginRecount(q, given)
	defer w.endTurn()
	reasons := len(given.Reasons)
	w.setVelocity(q, facts != nil)
	isComplete = len(given.Reasons) == reasons // only fullMemoryNote can be added here
	given.Reasons = given.Reasons[:reasons]
	w.countPayment(q)
	if facts != nil {
		w.raiseStoredCounters(facts)
	}
	return isComplete
}

func (c *Checker) beginRecount(q *Query, given *risk.Verdict) *workspace {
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
	return w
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
	for w := range rules.Windows {
		stored.Count[w], stored.Amount[w] = max(stored.Count[w], rebuilt.Count[w]), max(stored.Amount[w], rebuilt.Amount[w])
		stored.Parties[w] = max(stored.Parties[w], rebuilt.Parties[w])
		s, r := &stored.Setbacks, &rebuilt.Setbacks
		s.DeclinedCount[w], s.FraudCount[w] = max(s.DeclinedCount[w], r.DeclinedCount[w]), max(s.FraudCount[w], r.FraudCount[w])
		s.RefundCount[w], s.RefundAmount[w] = max(s.RefundCount[w], r.RefundCount[w]), max(s.RefundAmount[w], r.RefundAmount[w])
	}
	stored.PaidCountToday, stored.PaidAmountToday = max(stored.PaidCountToday, rebuilt.PaidCountToday), max(stored.PaidAmountToday, rebuilt.PaidAmountToday)
	stored.StolenCardSigns = max(stored.StolenCardSigns, rebuilt.StolenCardSigns)
	if rebuilt.Payments > stored.Payments {
		stored.Payments, stored.Mean, stored.Spread, stored.Excess = rebuilt.Payments, rebuilt.Mean, rebuilt.Spread, rebuilt.Excess
	}
}
