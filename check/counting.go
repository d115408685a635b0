package check

import (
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
	version  *[]*counters.Counter // of the registry
	counters []usedCounter        // follows version
	uses     []counterUse
	epochs   []risk.Epoch // of the token keys that the subjects have, besides the newest
	lines    prefetch.List

	subjectEvent counters.Event // see eventOf
	coder        coder
	texts        mask.Cache
	value        []byte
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
	d.findOlderEpochs(q)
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
		if c.wanted != nil || c.store != nil && w.record.kinds.has(c.Only) && (isOpen || w.record.canChange(c.Counter.Counter)) {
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
	if c.Only == rules.Suspicious || c.Only == rules.Declined || c.Only == rules.Fraudulent {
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
		advice := w.verdict.Advice
		r.attempt, r.order, r.isAllowed = w.earlier, w.attempt.Order, advice == risk.Allow
		hasMoved := r.attempt.AddCheck(&w.attempt, attempts.Verdict{
			At: e.At, Passes: !payment.Stops(advice), IsRefused: advice == risk.Deny || w.isAboveLimit(q.Payment.Amount),
			IsAmountUnusual: w.hasUnusualAmount(),
		})
		e.Seen, e.Amount = r.attempt.ChangedAt(), r.attempt.Amount()
		if e.State |= verdictOf(&r.attempt) | stateAfter(advice); hasMoved {
			e.State |= counters.Moves
		}
		r.attempt.Subjects = w.hashSubjects(q)
		r.isRepeat = r.attempt.Subjects != 0 && r.attempt.Subjects == w.earlier.Subjects && !hasMoved && earlierOf(&r.attempt) == e.Earlier
	default:
		e.State |= counters.Qualifies
	}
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
	return stateIf(a.Has(attempts.Refused), counters.Released) | stateIf(a.Has(attempts.Approved), counters.Approved) |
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
		if c.store == nil || !r.kinds.has(c.Only) || lacksFacts || q.isRowWithoutID() && c.rows == nil {
			continue
		}
		if r.kinds == ofPayments && c.rows == nil && (r.event.State.Has(counters.IsRow) || r.event.At >= w.checker.config.Dynamics.completeSince) {
			c.store.NotePayment(r.salt, r.event.At)
		}
		if len(c.uses) == 0 || !r.canChange(c.Counter.Counter) {
			continue
		}
		if qualifies := w.qualifies(q, c); qualifies || c.Condition != nil && isNews(&r.event) {
			w.applyToSubjects(q, c, qualifies)
		}
	}
}

// isNews reports whether an event changes how a payment counts. An earlier check may have met a condition that it fails.
func isNews(e *counters.Event) bool {
	isChanged := e.State.Has(counters.Moves) || (e.State ^ e.Earlier.State).Has(counters.Released) || e.Amount != e.Earlier.Amount
	return isChanged && e.Earlier.State != 0
}

func (w *workspace) applyToSubjects(q *Query, c *usedCounter, qualifies bool) {
	for i := range c.uses {
		use := &c.uses[i]
		if use.isOlder && c.uses[i-1].isWritten && !c.uses[i-1].isOlder && c.rows == nil {
			c.store.Link(c.uses[i-1].key, use.key, w.record.event.Now)
		}
		if !use.isWritten || w.record.event.State.Has(counters.IsFinding) && !use.isPayer {
			continue
		}
		e := w.eventOf(c, use)
		if !qualifies {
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

// qualifies reports whether the payment meets a counter's condition. If that fails, it counts, so no limit opens.
func (w *workspace) qualifies(q *Query, c *usedCounter) bool {
	switch {
	case c.Only == rules.Usual:
		return w.record.event.Amount > 0
	case c.Condition == nil:
		return true
	}
	own := w.facts.Own
	if len(c.OwnFacts) > 0 {
		w.readFactsFor(q, c.Condition)
	}
	c.Condition.Decide(&w.facts, &c.decision)
	w.facts.Own = own
	clear(c.decision.Unknown) // release the strings of the caller's query
	return len(c.decision.Fired)+len(c.decision.Failed) > 0
}
