package check

import (
	"cmp"
	"slices"

	"github.com/risknet/risknet/check/internal/attempts"
	"github.com/risknet/risknet/check/internal/counters"
	"github.com/risknet/risknet/internal/sys/prefetch"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/mask"
	"github.com/risknet/risknet/risk/payment"
	"github.com/risknet/risknet/rules"
)

// A check reads the counters (reading.go), and then makes a record. So does a correction. This file applies a record to
// the counters, whether it is new or comes from the log. counterkeys.go chooses their subjects.

// counting is the part of a workspace for counters.
type counting struct {
	version     *[]*counters.Counter // of the registry
	counters    []usedCounter        // follows version
	uses        []counterUse
	generations []risk.Epoch // that the subjects have, besides the first
	lines       prefetch.List

	subjectEvent counters.Event // see eventOf
	coder        coder
	texts        mask.Cache
	value        []byte
	factHashes   [factParts]uint64 // of the counter whose uses are being added
}

type usedCounter struct {
	*counters.Counter
	wanted   *rules.Counter  // its definition in the sets that run, or nil
	store    *counters.Store // nil if it does not count
	rows     *counters.Store // the earlier rows of a file; nil unless the check is such a row without an id
	uses     []counterUse
	decision rules.Decision // of its condition
}

// isLarge reports whether prefetching the counter's tables pays. Few payers have signs.
func (c *usedCounter) isLarge() bool { return c.store != nil && c.Only != rules.Suspicious }

// useCounters finds the subjects of the wanted counters, and of all others that the record can change. So a counter
// misses no record while the rules change, and also gets the payments of guests.
func (w *workspace) useCounters(q *Query, wanted []*rules.Counter) {
	d, registry := &w.counting, w.checker.config.Dynamics.registry
	d.version, d.uses = registry.Version(), d.uses[:0]
	if all := len(*d.version); all > cap(d.counters) {
		d.counters = make([]usedCounter, all)
	}
	d.counters = d.counters[:len(*d.version)]
	d.findGenerations(q)
	rest, isOpen := wanted, !w.record.event.State.Has(counters.Qualifies) // a check has no verdict yet
	for i, counter := range *d.version {
		c, first := &d.counters[i], len(d.uses)
		c.Counter, c.wanted, c.store, c.rows = counter, nil, counter.Store(), nil
		if refill := w.checker.config.Dynamics.refilled; refill != nil && refill.skipped[c.ID] {
			c.store = nil
		}
		if len(rest) > 0 && rest[0].ID == c.ID {
			c.wanted, rest = rest[0], rest[1:]
		}
		if c.wanted != nil && q.isRowWithoutID() {
			c.rows = q.File.counter(c.wanted)
		}
		if c.wanted != nil || c.store != nil && (w.record.kinds.has(c.Only) && (isOpen || w.record.canChange(c.Counter.Counter)) || w.extendsHistory(c)) {
			w.addUses(q, c)
		}
		c.uses = d.uses[first:]
		for j := 0; j < len(c.uses) && c.store != nil; j++ {
			c.store.WarmShard(c.uses[j].key, &d.lines)
		}
	}
	if d.lines.Flush(); len(rest) > 0 {
		for _, definition := range rest {
			registry.Get(definition)
		}
		w.useCounters(q, wanted)
	}
}

// extendsHistory reports whether the record is of a payment from before the history of a counter of setbacks.
func (w *workspace) extendsHistory(c *usedCounter) bool {
	r := &w.record
	return c.Only.IsSetback() && r.kinds == ofPayments && r.event.At < c.store.Since(r.salt)
}

// definition returns the counter as the newest set declares it.
func (c *usedCounter) definition() *rules.Counter { return cmp.Or(c.wanted, c.Declared()) }

// warmCounters follows useCounters, once the payment is identified.
func (w *workspace) warmCounters() {
	d := &w.counting
	for i := range d.counters {
		for c, j := &d.counters[i], 0; j < len(c.uses) && c.isLarge(); j++ {
			c.store.WarmHeads(c.uses[j].key, w.record.event.Payment, &d.lines)
		}
	}
	d.lines.Flush()
	for i := range d.counters {
		for c, j := &d.counters[i], 0; j < len(c.uses) && c.isLarge(); j++ {
			c.store.WarmLists(c.uses[j].key, w.record.event.Payment, &d.lines)
		}
	}
	d.lines.Flush()
}

// eventOf returns the record's event as one subject sees it, which is valid until the next call.
func (w *workspace) eventOf(c *usedCounter, use *counterUse) *counters.Event {
	r, e := &w.record, &w.counting.subjectEvent
	*e = r.event
	e.Subject, e.Party, e.StandIn, e.ReadsOnlyDistinct = use.key, use.party, use.standIn, c.IsBuiltIn && c.HasDistinct
	if r.wasCounted != 0 && use.subjects&^r.wasCounted != 0 { // the earlier check lacked this identifier
		e.Earlier.State, e.State = 0, e.State&^counters.IsSettled
	}
	if use.isNamed {
		e.State |= counters.Names
	}
	switch {
	case !use.isWritten:
		e.Earlier.State = 0
	case use.isOlder:
		e.State |= counters.IsOnlySighting
	}
	if r.kinds != 0 && c.Only.IsSetback() != (r.kinds > ofPayments) { // a refund is no payment, and a payment no setback
		e.Payment, e.Earlier.State = ^e.Payment, 0
	}
	if r.kinds == 0 && (c.Only.IsSetback() || c.Condition != nil && w.earlier.Stamp == 0) { // see identifyPayment
		e.Earlier.State = 0
	}
	if c.IsBuiltIn && (c.Only == rules.Suspicious || c.Only == rules.Declined || c.Only == rules.Fraudulent) {
		e.Amount, e.Earlier.Amount, e.Currency = 0, 0, 0
	}
	return e
}

// countPayment counts a payment or a refund. It runs after the verdict, because a stopped payment must not affect the
// usual amounts.
func (w *workspace) countPayment(q *Query) {
	r, e := &w.record, &w.record.event
	switch {
	case r.kinds == 0 || w.isLookUp:
		return
	case r.kinds == ofPayments:
		advice, verdict := risk.Allow, attempts.Verdict{At: e.At, Passes: true}
		if !q.History.IsSet {
			advice, verdict.IsAmountUnusual = w.verdict.Advice, w.hasUnusualAmount()
			verdict.Passes, verdict.IsRefused = !payment.Stops(advice), advice == risk.Deny || w.isAboveLimit(q.Payment.Amount)
		}
		r.attempt, r.order, r.isAllowed = w.earlier, w.attempt.Order, w.verdict.Advice == risk.Allow
		hasMoved := r.attempt.AddCheck(&w.attempt, verdict)
		w.endHistory(q)
		e.Seen, e.Amount = r.attempt.ChangedAt(), r.attempt.Amount()
		if e.State |= verdictOf(&r.attempt) | stateAfter(advice); hasMoved {
			e.State |= counters.Moves
		}
		r.attempt.Subjects = w.hashSubjects(q)
		r.isRepeat = r.attempt.Subjects != 0 && r.attempt.Subjects == w.earlier.Subjects && !hasMoved && earlierOf(&r.attempt) == e.Earlier
	default:
		e.State |= counters.Qualifies
	}
	w.keepRecord(q)
	w.countDeclinedRow(q)
}

// keepRecord commits a check's record. That of a row without an id only reaches the counters of its file.
func (w *workspace) keepRecord(q *Query) {
	if q.isRowWithoutID() {
		w.applyRecord(q)
	} else {
		w.commit(q)
	}
}

// hashSubjects returns the value for [attempts.Attempt.Subjects].
func (w *workspace) hashSubjects(q *Query) (hash uint64) {
	for i := 0; i < len(q.Subjects) && !w.isReplay && !q.IsPast && !payment.Stops(w.verdict.Advice); i++ {
		hash = counters.Key(hash+uint64(q.Subjects[i].Role), w.countedHash(q, i))
	}
	return hash
}

// stateAfter returns what lasts of a check that meets a counter's condition.
func stateAfter(advice risk.Advice) counters.State {
	if payment.Stops(advice) {
		return counters.Qualifies | counters.Stopped
	}
	return counters.Qualifies | counters.Passed
}

func stateIf(isSet bool, state counters.State) counters.State {
	if isSet {
		return state
	}
	return 0
}

// verdictOf returns the present state of an attempt.
func verdictOf(a *attempts.Attempt) counters.State {
	return stateIf(a.Has(attempts.Reversed), counters.Released|counters.IsFinding) | stateIf(a.Has(attempts.Refused), counters.Released) | stateIf(a.Has(attempts.Approved), counters.Approved) |
		stateIf(a.Has(attempts.Usual), counters.Usual) | stateIf(a.Has(attempts.Sign), counters.Sign)
}

// earlierOf returns how an attempt counts.
func earlierOf(a *attempts.Attempt) counters.Earlier {
	state := counters.Qualifies | verdictOf(a) | stateIf(a.Has(attempts.Passed), counters.Passed) | stateIf(a.Has(attempts.Stopped), counters.Stopped)
	state |= stateIf(a.Parties.Standing(risk.RolePayer) == payment.Identifying, counters.Names)
	return counters.Earlier{State: state, Since: a.FirstAt(), At: a.At(), Amount: a.Amount()}
}

// commit appends a new record to the log, and applies it.
func (w *workspace) commit(q *Query) {
	d := w.checker.config.Dynamics
	d.registry.Gate.RLock()
	defer d.registry.Gate.RUnlock()
	if d.registry.Version() != w.counting.version {
		w.useCounters(q, nil)
	}
	if d.log != nil {
		d.log.Append(w.record.event.Now, w.encodeRecord(q))
	}
	w.putAttempt()
	w.applyRecord(q)
}

func (w *workspace) putAttempt() {
	d, r := w.checker.config.Dynamics, &w.record
	if r.order == 0 {
		return
	}
	if d.payments.Put(r.order, &r.attempt, r.event.Now); d.refilled != nil {
		d.refilled.keepAttempt(r.order, &r.attempt)
	}
}

// applyRecord applies the record to the counters that it can change.
func (w *workspace) applyRecord(q *Query) {
	r := &w.record
	for i := range w.counting.counters {
		c := &w.counting.counters[i]
		lacksFacts := len(c.OwnFacts) > 0 && (r.salt != 0 || w.isReplay && !hasFacts(q, c.OwnFacts))
		if c.store == nil || lacksFacts || q.isRowWithoutID() && c.rows == nil || r.kinds.has(c.Only) && w.isCovered(c) {
			continue
		}
		w.noteHistory(c)
		if len(c.uses) == 0 || !r.canChange(c.Counter.Counter) {
			continue
		}
		if fit := w.fitOf(q, c); fit.qualifies || fit.refutes || c.Condition != nil && isNews(&r.event) {
			w.applyToSubjects(q, c, fit)
		}
	}
}

// noteHistory extends the history of a counter to a payment. That of a declared one begins with the first payment that had
// its identifiers.
func (w *workspace) noteHistory(c *usedCounter) {
	r := &w.record
	if r.kinds != ofPayments || c.rows != nil || !r.event.State.Has(counters.IsRow) && r.event.At < w.checker.config.Dynamics.completeSince {
		return
	}
	isWhole := func(use counterUse) bool { return use.party != 0 || !c.HasDistinct }
	if c.IsBuiltIn && !c.Only.IsSetback() || slices.ContainsFunc(c.uses, isWhole) {
		c.store.NotePayment(r.salt, r.event.At)
	}
}

// isNews reports whether an event changes how a payment counts. An earlier check may have met a condition that it fails.
func isNews(e *counters.Event) bool {
	isChanged := e.State.Has(counters.Moves) || (e.State ^ e.Earlier.State).Has(counters.Released) || e.Amount != e.Earlier.Amount
	return isChanged && e.Earlier.State != 0
}

func (w *workspace) applyToSubjects(q *Query, c *usedCounter, fit conditionFit) {
	for i := range c.uses {
		use := &c.uses[i]
		if use.isOlder && !use.isBeside && c.uses[i-1].isWritten && !c.uses[i-1].isOlder && c.rows == nil {
			c.store.Link(c.uses[i-1].key, use.key, w.record.event.Now)
		}
		if !use.isWritten || w.record.event.State.Has(counters.IsOutcome) && w.record.kinds != ofPayments && c.Only.IsAboutHabit() && !use.isPayer {
			continue
		}
		e := w.eventOf(c, use)
		if e.IsTentative, e.Refutes = fit.isTentative, fit.refutes; !fit.qualifies {
			e.State, e.Earlier.State = e.State&^(counters.Qualifies|counters.Passed|counters.Stopped), 0
		}
		if c.rows != nil {
			q.File.addEvent(c.rows, e)
		} else {
			c.store.Apply(e)
		}
	}
}

// hasFacts reports whether a stored check has these facts, which it does from the time that they were declared.
func hasFacts(q *Query, names []string) bool {
	return !slices.ContainsFunc(names, func(name string) bool {
		return !slices.ContainsFunc(q.OwnFacts, func(f risk.Fact) bool { return f.Name == name })
	})
}

// conditionFit says whether a check meets a counter's condition; see [counters.Event.IsTentative].
type conditionFit struct{ qualifies, isTentative, refutes bool }

// fitOf tests a counter's condition. If that fails, the payment counts, so no limit opens.
func (w *workspace) fitOf(q *Query, c *usedCounter) (fit conditionFit) {
	e := &w.record.event
	if c.Condition == nil {
		return conditionFit{qualifies: c.Only != rules.Usual || e.Amount > 0}
	}
	own, definition := w.facts.Own, c.definition()
	if len(c.OwnFacts) > 0 {
		w.readFactsFor(q, definition.Condition)
	}
	definition.Condition.Decide(&w.facts, &c.decision)
	fit.qualifies = len(c.decision.Fired)+len(c.decision.Failed) > 0
	if isIn := w.facts.Payment.Phase != risk.PhasePre; !c.Only.IsSetback() {
		followsPre := isIn && e.Earlier.State != 0 && !e.State.Has(counters.IsOutcome)
		fit.isTentative = fit.qualifies && !isIn && definition.LacksField(&w.facts)
		fit.refutes = !fit.qualifies && followsPre && !definition.LacksField(&w.facts)
	}
	w.facts.Own = own
	clear(c.decision.Unknown) // release the strings of the caller's query
	return fit
}
