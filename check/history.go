package check

import (
	"github.com/risknet/risknet/check/internal/counters"
	"github.com/risknet/risknet/risk/outcome"
	"github.com/risknet/risknet/rules"
)

// History describes a row of loaded history. It counts as passed, and as paid unless its result says otherwise.
type History struct {
	IsSet  bool
	Result outcome.Result // an authorization result, or none
	// KeptFrom is the time from which the node has its decisions, and IsUnstored says that it will not store this one.
	KeptFrom   int64
	IsUnstored bool
}

// HistoryState reports whether the node already had the payment of q's last check, and whether a counter skipped it.
// The result of a known payment must be sent as an outcome.
func (q *Query) HistoryState() (isKnown, isCovered bool) {
	r := &q.work.record
	return r.kinds == ofPayments && !r.event.State.Has(counters.IsFirst), r.isCovered
}

// endHistory applies the result of a row to its attempt, unless the payment was known.
func (w *workspace) endHistory(q *Query) {
	r, result := &w.record, q.History.Result
	r.keptFrom, r.isUnstored = q.History.KeptFrom, q.History.IsUnstored
	if result == outcome.None || !r.event.State.Has(counters.IsFirst) {
		return
	}
	if r.attempt.End(&w.attempt, result != outcome.Declined, w.now); result == outcome.Reversed {
		r.attempt.Reverse()
	}
}

// countDeclinedRow follows the record of a row. It adds that of its decline, like [Checker.CountReport].
func (w *workspace) countDeclinedRow(q *Query) {
	r := &w.record
	if q.History.Result != outcome.Declined || !r.event.State.Has(counters.IsFirst) {
		return
	}
	row := *r
	r.kinds, r.order, r.isAllowed = 1<<rules.Declined, 0, false
	r.event.Payment, r.event.State = hashID(DeclineID(q.DecisionID, 0)), counters.Qualifies|counters.Moves|counters.IsRow|counters.IsFirst
	if q.DecisionID == "" {
		r.event.Payment = ^row.event.Payment
	}
	w.useCounters(q, w.programs.neededFacts.Counters)
	w.keepRecord(q)
	*r = row
}

// isCovered reports whether a counter skips a row, and otherwise notes the time of a payment.
func (w *workspace) isCovered(c *usedCounter) bool {
	r, e := &w.record, &w.record.event
	if r.salt != 0 || c.rows != nil || e.State.Has(counters.IsOutcome) {
		return false
	}
	if e.State.Has(counters.IsRow) && e.State.Has(counters.IsFirst) && c.store.Covers(e, r.keptFrom) {
		r.isCovered = true
		return true
	}
	if e.State.Has(counters.IsFirst) || !e.State.Has(counters.IsRow) {
		c.store.NotePeriod(e, r.isUnstored)
	}
	return false
}
