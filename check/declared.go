package check

import (
	"cmp"
	"slices"

	"github.com/risknet/risknet/check/internal/counters"
	"github.com/risknet/risknet/check/internal/declared"
	"github.com/risknet/risknet/internal/sys/prefetch"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/payment"
	"github.com/risknet/risknet/rules"
)

// This file reads and changes the counters that rule sets declare. declaredkeys.go chooses their subjects.

// declaredWorkspace is the part of a workspace for declared counters.
type declaredWorkspace struct {
	counters []usedCounter // follows NeededFacts.Counters, and Facts.Counters
	uses     []counterUse
	epochs   []risk.Epoch // of the token keys that the subjects have, besides the newest
	salt     uint64
	event    declared.Event // without a subject
	lines    prefetch.List

	subjectEvent declared.Event // see eventOf

	wasCounted uint32          // the subjects with which Query.FindEarlier has found the payment
	isBehind   bool            // a counter that the check reads lacks payments
	lacksNode  bool            // such a counter may lack those of a sibling that is down
	upper      []rules.Reading // empty unless a subject may have lost payments
}

type usedCounter struct {
	*rules.Counter
	state    *declared.Counter
	store    *declared.Store // nil if it does not count
	rows     *declared.Store // the earlier rows of a file; nil unless the check is such a row without an id
	decision rules.Decision  // of its condition
}

// useDeclared finds the counters of a check, and their subjects.
func (w *workspace) useDeclared(q *Query, wants *rules.NeededFacts) {
	d := &w.declared
	d.uses, d.wasCounted, d.isBehind, d.lacksNode = d.uses[:0], 0, false, false
	d.counters = slices.Grow(d.counters[:0], len(wants.Counters))[:len(wants.Counters)]
	if len(d.counters) == 0 {
		return
	}
	d.salt = w.checker.institutionSalt(q)
	d.findOlderEpochs(q)
	for i, definition := range wants.Counters {
		c := &d.counters[i]
		c.Counter, c.state, c.store, c.rows = definition, w.checker.config.Dynamics.declared.Get(definition), nil, nil
		if q.isRowWithoutID() {
			c.rows = q.File.declaredCounter(definition)
		}
		first := len(d.uses)
		w.addUses(q, i)
		d.isBehind = d.isBehind || len(d.uses) > first && c.state.Stage() == declared.Behind
		d.lacksNode = d.lacksNode || len(d.uses) > first && c.state.LacksNode()
		if c.state.CountingSince() != 0 {
			c.store = c.state.Store()
			for _, use := range d.uses[first:] {
				c.store.WarmShard(use.key, &d.lines)
			}
		}
	}
	d.lines.Flush()
}

// describeEvent fills in the event of a check that has been identified.
func (w *workspace) describeEvent(q *Query) {
	p, e := &w.payment, &w.declared.event
	*e = declared.Event{Payment: w.attempt.Hash, Seen: p.Now, At: p.At, Amount: p.Amounts.Counting(p.Amount), Currency: uint16(p.Currency)}
	if e.Payment == 0 || w.isRefund {
		e.Payment = w.checker.config.Dynamics.declared.UniquePayment(p.Now)
	}
	if q.IsPast {
		e.State |= declared.IsRow
	}
	if p.Amounts.IsSettled() {
		e.State |= declared.IsSettled
	}
	switch {
	case w.attempt.FirstAt != 0:
		e.Earlier, e.EarlierSeen = stateAfter(risk.Allow, false), w.attempt.FirstAt
		if w.attempt.WasRefused {
			e.Earlier = stateAfter(risk.Deny, true)
		}
	case w.declared.wasCounted != 0:
		e.State |= declared.IsSettled
		e.Earlier = stateAfter(risk.StepUp, p.Earlier.IsDenied)
		if p.Earlier.IsUsual {
			e.Earlier = stateAfter(risk.Allow, false)
		}
	default:
		e.State |= declared.IsFirst
	}
}

// stateAfter returns the state of a payment after a check that meets a counter's condition.
func stateAfter(advice risk.Advice, isReleased bool) declared.State {
	state := declared.Qualifies | declared.Passed
	if payment.Stops(advice) {
		state = declared.Qualifies | declared.Stopped
	}
	if isReleased {
		state |= declared.Released
	}
	return state
}

// eventOf returns the event as one subject sees it, which is valid until the next call.
func (d *declaredWorkspace) eventOf(use *counterUse) *declared.Event {
	e := &d.subjectEvent
	*e = d.event
	e.Subject, e.Party = use.key, use.party
	if d.wasCounted != 0 && use.subjects&^d.wasCounted != 0 { // the earlier check lacked this identifier
		e.Earlier, e.State = 0, e.State&^declared.IsSettled
	}
	if !use.isWritten {
		e.Earlier = 0
	} else if use.isOlder {
		e.State |= declared.IsOnlySighting
	}
	return e
}

// prepareDeclared precedes readDeclared.
func (w *workspace) prepareDeclared(q *Query) {
	d := &w.declared
	w.describeEvent(q)
	for i := range d.uses {
		if store := d.counters[d.uses[i].counter].store; store != nil {
			store.WarmHeads(d.eventOf(&d.uses[i]), &d.lines)
		}
	}
	d.lines.Flush()
}

// readDeclared fills in Facts.Counters.
func (w *workspace) readDeclared() {
	d := &w.declared
	for i := range d.uses {
		if store := d.counters[d.uses[i].counter].store; store != nil {
			store.WarmLists(d.uses[i].key, &d.lines)
		}
	}
	d.lines.Flush()
	for i := range d.counters {
		w.facts.Counters = append(w.facts.Counters, rules.Reading{ID: d.counters[i].ID, Name: d.counters[i].Name})
	}
	for uses := d.uses; len(uses) > 0; {
		keys := 1 // the uses of one identifier under older token keys follow that of the newest
		for keys < len(uses) && uses[keys].isOlder {
			keys++
		}
		if uses[0].isRead {
			w.readIdentifier(uses[:keys])
		}
		uses = uses[keys:]
	}
	for i := range d.counters {
		if r := &w.facts.Counters[i]; r.Present && r.Count == 0 && d.counters[i].Only != rules.Paid {
			r.SinceLast = d.counters[i].Window.Millis / 1000 // the decision must show what a rule reads
		}
	}
	for i, upper := range d.upper {
		d.upper[i] = w.facts.Counters[i]
		d.upper[i].Count, d.upper[i].Amount = max(upper.Count, d.upper[i].Count), max(upper.Amount, d.upper[i].Amount)
	}
}

// readIdentifier merges the values of one identifier into its counter's. Each is the maximum over a party's
// identifiers, so adding a new one escapes no limit.
func (w *workspace) readIdentifier(uses []counterUse) {
	d, index := &w.declared, uses[0].counter
	c, merged := &d.counters[index], &w.facts.Counters[index]
	if c.store == nil {
		merged.Present = true
		return
	}
	var all rules.Reading
	var lost declared.Lost
	for i := range uses {
		var part rules.Reading
		e := d.eventOf(&uses[i])
		more := c.store.Read(e, &part)
		lost = declared.Lost{Count: lost.Count + more.Count, Amount: addCapped(lost.Amount, more.Amount)}
		if c.rows != nil {
			var rows rules.Reading
			c.rows.Read(e, &rows)
			part.Distinct += rows.Distinct // an identifier in both counts twice
			addReading(&part, &rows)
		}
		addReading(&all, &part)
	}
	if lost.Count == 0 {
		all.History = w.historyOf(c, len(uses) > 1)
	} else {
		d.upper = append(d.upper, make([]rules.Reading, len(d.counters)-len(d.upper))...)
		upper := &d.upper[index]
		upper.Count, upper.Amount = max(upper.Count, all.Count+lost.Count), max(upper.Amount, addCapped(all.Amount, lost.Amount))
	}
	mergeReading(merged, &all)
	merged.Present = true
}

// addReading adds the values of other payments.
func addReading(sum, r *rules.Reading) {
	count, amount := sum.Count+r.Count, addCapped(sum.Amount, r.Amount)
	mergeReading(sum, r)
	sum.Count, sum.Amount = count, amount
}

func mergeReading(merged, r *rules.Reading) {
	if r.Count > 0 && (merged.Count == 0 || r.SinceLast < merged.SinceLast) {
		merged.SinceLast = r.SinceLast
	}
	merged.Count, merged.Amount = max(merged.Count, r.Count), max(merged.Amount, r.Amount)
	merged.Largest, merged.Distinct = max(merged.Largest, r.Largest), max(merged.Distinct, r.Distinct)
	merged.SinceFirst, merged.History = max(merged.SinceFirst, r.SinceFirst), max(merged.History, r.History)
}

// historyOf returns how many seconds a counter reaches back. Without a token of an older key, that ends at the rotation.
func (w *workspace) historyOf(c *usedCounter, hasOlderKey bool) int64 {
	since := c.store.Since(w.declared.salt)
	if changes := w.checker.config.Dynamics.keyChanges.Load(); changes != nil && !hasOlderKey {
		since = max(since, changes.parties.at)
	}
	return min(c.Window.Millis, max(0, w.payment.At-since)) / 1000
}

// countDeclared counts a check whose verdict is in w.payment.
func (w *workspace) countDeclared(q *Query, advice risk.Advice) {
	e := &w.declared.event
	e.Amount = w.payment.Amounts.Counting(w.payment.Amount)
	isReleased := w.payment.IsDenied
	if isReleased && e.Amount != w.payment.Amount {
		isReleased = w.attempt.WasRefused
		e.State |= declared.IsOtherAmount
	}
	w.applyEvent(q, stateAfter(advice, isReleased), func(*usedCounter) bool { return true })
}

// endDeclared applies the end of an authorization to the payment of a recalled check.
func (w *workspace) endDeclared(q *Query, advice risk.Advice, ending counters.Ending) {
	w.describeEvent(q)
	e, before := &w.declared.event, q.Before
	e.State, e.Earlier, e.EarlierSeen = declared.IsOutcome, 0, 0
	if e.At = w.now; q.Payment.Time > 0 && before.IsRow {
		e.At = min(w.now, q.Payment.Time)
	}
	if before.AtMs != 0 {
		if w.attempt.FirstAt == 0 && before.Amount != e.Amount {
			return // without the attempt, this check would pass for another payment
		}
		e.At, e.EarlierSeen, e.Earlier = before.AtMs, w.now, stateAfter(risk.StepUp, !before.IsPaid)
		if before.HasPassed {
			e.Earlier |= declared.Passed
		}
	} else if ending == counters.Unverified && w.attempt.FirstAt != 0 {
		e.Earlier, e.EarlierSeen = stateAfter(advice, w.attempt.WasRefused), w.attempt.FirstAt
	}
	state := stateAfter(advice, ending != counters.Approval)
	if ending == counters.Approval {
		state |= declared.Approved
	}
	w.applyEvent(q, state, func(c *usedCounter) bool {
		entersPassed := c.Only == rules.Passed && ending == counters.Approval && payment.Stops(advice)
		return c.Only == rules.Paid || entersPassed || w.payment.Amounts.Differ() || ending != counters.Approval
	})
}

// applyEvent applies the event to the counters that it can change, and passes it on to the siblings.
func (w *workspace) applyEvent(q *Query, state declared.State, canChange func(*usedCounter) bool) {
	d, feed := &w.declared, w.checker.config.Dynamics.store
	uses := d.uses
	for i := range d.counters {
		c, end := &d.counters[i], 0
		for end < len(uses) && uses[end].counter == i {
			end++
		}
		own := uses[:end]
		if uses = uses[end:]; c.store == nil || !canChange(c) || w.isReplay && !hasFacts(q, c.OwnFacts) {
			continue
		}
		if c.rows == nil && declared.IsLeftToReplay(d.event.Seen, d.event.Seen, c.state.CountingSince()) {
			continue
		}
		if at := d.event.At; c.rows == nil && (q.IsPast || at >= c.state.CompleteSince) {
			c.store.NotePayment(d.salt, at)
		}
		state := state
		if len(own) > 0 && !w.qualifies(q, c) {
			if d.event.State&declared.IsFirst != 0 {
				continue
			}
			state &= declared.Released | declared.Approved // an earlier check may have qualified
		}
		for j := range own {
			if !own[j].isWritten {
				continue
			}
			e := d.eventOf(&own[j])
			if e.State |= state; state&declared.Qualifies == 0 {
				e.Earlier = 0
			}
			if c.state.MayHaveCounted && c.store.MayHaveForgotten(e) {
				continue
			}
			if c.rows != nil {
				q.File.addEvent(c.rows, e)
			} else if c.store.Apply(e) && feed.HasFeed() {
				feed.AddEvent(e.Encode(c.ID, d.salt != 0))
			}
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
	if c.Condition == nil {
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

// readsDeclared reports whether a program, which may be nil, reads a declared counter that the check has subjects for.
// With onlyLimits, only a rule that can stop the payment counts.
func (w *workspace) readsDeclared(program *rules.Program, onlyLimits bool) bool {
	return program != nil && slices.ContainsFunc(w.declared.uses, func(use counterUse) bool {
		id := w.declared.counters[use.counter].ID
		if onlyLimits {
			return use.isRead && program.HasCounterLimit(w.phase, id)
		}
		_, isRead := slices.BinarySearchFunc(program.NeededFacts().Counters, id, func(c *rules.Counter, id uint64) int { return cmp.Compare(c.ID, id) })
		return isRead
	})
}
