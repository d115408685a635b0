package check

import (
	"math/bits"
	"slices"

	"github.com/risknet/risknet/check/internal/counters"
	"github.com/risknet/risknet/rules"
)

// setVelocity identifies the payment, and fills in the facts of the counters that the rules read.
func (w *workspace) setVelocity(q *Query, isRead bool) {
	d, wanted := w.checker.config.Dynamics, w.programs.neededFacts.Counters
	if d == nil || len(wanted) == 0 && d.log == nil {
		return
	}
	w.describePayment(q)
	if w.attempt.Order != 0 {
		d.payments.Warm(w.attempt.Order, &w.counting.lines)
	}
	if w.useCounters(q, wanted); q.Foreign != nil {
		w.record.kinds = 0
		w.addForeignNote()
		return
	}
	if w.followEarlierCheck(q) {
		w.describePayment(q)
		w.useCounters(q, wanted)
	}
	w.takeTurn(q)
	w.identifyPayment(q)
	if w.warmCounters(); !isRead {
		return
	}
	w.addCounterNotes(q)
	hasLost := q.isRowWithoutID() && q.File.isFull()
	for i := range w.counting.counters {
		if c := &w.counting.counters[i]; c.wanted != nil {
			hasLost = w.readCounter(c) || hasLost
		}
	}
	if hasLost {
		w.addNote(fullMemoryNote())
	}
}

// resetVelocity forgets the counters of the last check. They are large, so it clears only those that were set.
func (w *workspace) resetVelocity() {
	for roles := w.countedFacts.Roles; roles != 0; roles &= roles - 1 {
		w.facts.ByRole[bits.TrailingZeros32(roles)].Moves = rules.Velocity{}
	}
	for kinds := w.countedFacts.Kinds; kinds != 0; kinds &= kinds - 1 {
		w.facts.ByKind[bits.TrailingZeros32(kinds)].Moves = rules.Velocity{}
	}
	w.countedFacts, w.record.kinds, w.counting.counters = rules.FilledSubjects{}, 0, w.counting.counters[:0]
	w.upper, w.facts.Counters = w.upper[:0], slices.Grow(w.facts.Counters[:0], len(w.programs.neededFacts.Counters)) // upper points into it
}

// readCounter reports whether a subject may have lost payments. Each value is the maximum over a party's identifiers, so
// a payer who switches cards but keeps the phone escapes no limit.
func (w *workspace) readCounter(c *usedCounter) (hasLost bool) {
	var merged *rules.Reading
	if !c.IsBuiltIn {
		w.facts.Counters = append(w.facts.Counters, rules.Reading{ID: c.ID, Name: c.wanted.Name})
		merged = &w.facts.Counters[len(w.facts.Counters)-1]
	} else if c.Only == rules.Paid && w.prefersOtherMidnight(c) {
		return false
	}
	for uses, rest := cutIdentifier(c.uses); len(uses) > 0; uses, rest = cutIdentifier(rest) {
		if uses[0].isRead {
			var v counters.Values
			if w.readIdentifier(c, uses, &v); c.IsBuiltIn {
				w.mergeBuiltIn(c, &uses[0], &v)
			} else {
				mergeReading(merged, &v.Reading)
				merged.Present = true
				w.raise(&merged.Count, v.Count, v.Lost.Count)
				w.raise(&merged.Amount, v.Amount, v.Lost.Amount)
			}
			hasLost = hasLost || v.IsIncomplete
		}
	}
	if merged != nil && merged.Present && merged.Count == 0 && c.Only != rules.Paid {
		merged.SinceLast = c.Window.Millis / 1000 // the decision must show what a rule reads
	}
	return hasLost
}

// cutIdentifier splits off the uses of the first identifier. Its uses under older token keys follow that of the newest.
func cutIdentifier(uses []counterUse) (first, rest []counterUse) {
	keys := min(1, len(uses))
	for keys < len(uses) && uses[keys].isOlder {
		keys++
	}
	return uses[:keys], uses[keys:]
}

// maxLinks is more token keys than a window has.
const maxLinks = 8

// readIdentifier adds up an identifier's values under its token keys, and those of the earlier rows of a file.
func (w *workspace) readIdentifier(c *usedCounter, uses []counterUse, all *counters.Values) {
	if c.store == nil {
		return
	}
	keys := 0
	for use := uses[0]; keys < len(uses) || all.Former != 0 && keys < len(uses)+maxLinks; keys++ {
		if keys < len(uses) {
			use = uses[keys]
		} else {
			use.key, use.isOlder, use.isBeside, use.isWritten = all.Former, true, false, c.HasDistinct
		}
		var part counters.Values
		e := w.eventOf(c, &use)
		if c.store.Read(e, &part); c.rows != nil {
			var rows counters.Values
			c.rows.Read(e, &rows)
			part.Distinct += rows.Distinct // an identifier in both counts twice
			addValues(&part, &rows)
		}
		if addValues(all, &part); !use.isBeside {
			all.Former = part.Former
		}
	}
	if all.Lost.Count == 0 && !c.IsBuiltIn {
		all.History = w.historyOf(c, keys > 1)
	}
}

// addValues adds the values of other payments.
func addValues(sum, v *counters.Values) {
	count, amount := sum.Count+v.Count, addCapped(sum.Amount, v.Amount)
	mergeReading(&sum.Reading, &v.Reading)
	sum.Count, sum.Amount, sum.IsIncomplete = count, amount, sum.IsIncomplete || v.IsIncomplete
	sum.Habit.Add(&v.Habit)
	sum.Lost = counters.Lost{Count: sum.Lost.Count + v.Lost.Count, Amount: addCapped(sum.Lost.Amount, v.Lost.Amount)}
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
	since := c.store.Since(w.record.salt)
	if changes := w.checker.config.Dynamics.keyChanges.Load(); changes != nil && !hasOlderKey {
		since = max(since, changes.parties.at)
	}
	return min(c.Window.Millis, max(0, w.record.event.At-since)) / 1000
}

// prefersOtherMidnight reports whether two sets read the same paid_… facts with different offsets, and the counter of the
// other one decides; see [ownRules.extend].
func (w *workspace) prefersOtherMidnight(c *usedCounter) bool {
	offset := w.programs.utcOffset.Milliseconds()
	return c.Window.OffsetMillis != offset && slices.ContainsFunc(w.counting.counters, func(other usedCounter) bool {
		return other.IsBuiltIn && other.Only == rules.Paid && other.By == c.By && other.Window.OffsetMillis == offset && other.wanted != nil && other.store != nil
	})
}

// mergeBuiltIn merges an identifier's values into the facts of its role or kind.
func (w *workspace) mergeBuiltIn(c *usedCounter, use *counterUse, v *counters.Values) {
	facts, i := &w.facts.ByKind[c.By.Kind].Moves, c.WindowIndex
	if c.By.Role != 0 {
		facts = &w.facts.ByRole[c.By.Role].Moves
	}
	w.countedFacts.Roles, w.countedFacts.Kinds = w.countedFacts.Roles|1<<c.By.Role, w.countedFacts.Kinds|1<<c.By.Kind
	switch setbacks := &facts.Setbacks; {
	case c.HasDistinct:
		w.raise(&facts.Parties[i], v.Distinct, 0)
	case c.Only == rules.Attempts:
		if w.raise(&facts.Count[i], v.Count, 0); !use.isOnlyCounted {
			w.raise(&facts.Amount[i], v.Amount, v.Lost.Amount)
		}
	case c.Only == rules.Paid:
		w.raise(&facts.PaidCountToday, v.Count, v.Lost.Count)
		w.raise(&facts.PaidAmountToday, v.Amount, v.Lost.Amount)
	case c.Only == rules.Usual:
		mergeHabit(facts, &v.Habit, w.attempt.Amount)
	case c.Only == rules.Suspicious:
		w.raise(&facts.StolenCardSigns, v.Count, 0)
	case c.Only == rules.Declined:
		w.raise(&setbacks.DeclinedCount[i], v.Count, 0)
	case c.Only == rules.Fraudulent:
		w.raise(&setbacks.FraudCount[i], v.Count, 0)
	default:
		w.raise(&setbacks.RefundCount[i], v.Count, 0)
		w.raise(&setbacks.RefundAmount[i], v.Amount, v.Lost.Amount)
	}
}

// mergeHabit chooses the subject whose usual amounts count for a role or kind. Among the subjects
// with a reliable habit, it is the one with the highest Excess. If there is none, it is the one with
// the most payments.
func mergeHabit(merged *rules.Velocity, h *counters.Habit, amount int64) {
	payments, mean, spread, excess := h.Facts(amount)
	isBetter := payments > merged.Payments
	if merged.Payments >= counters.MinUsualAmounts {
		isBetter = payments >= counters.MinUsualAmounts && excess > merged.Excess
	}
	if isBetter {
		merged.Payments, merged.Mean, merged.Spread, merged.Excess = payments, mean, spread, excess
	}
}
