package check

import (
	"time"

	"github.com/risknet/risknet/check/internal/counters"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
)

// Share is a counter's contents under one identifier, or one pair of identifiers, of a check.
type Share struct {
	Subjects      uint32 // a bit for each subject of the query; an own fact has none
	Count, Amount int64
}

// NewSingleRecounter is like [Checker.NewRecounter], for one counter and a few checks.
func (c *Checker) NewSingleRecounter(counter *rules.Counter, now func() time.Time) *Checker {
	needed := &rules.NeededFacts{Counters: []*rules.Counter{counter}}
	return c.newRecounter(NewVelocityCounters(0, 0, minRecountBytes), now, needed, time.Duration(counter.Window.OffsetMillis)*time.Millisecond)
}

// ReadShares reads the counter of a [Checker.NewSingleRecounter] for a stored check, without counting the check. A rule
// reads the highest share.
func (c *Checker) ReadShares(q *Query) (shares []Share) {
	if q.validate() != nil {
		return nil
	}
	w := c.beginRecount(q, new(risk.Verdict))
	defer w.endTurn()
	w.setVelocity(q, false)
	counter := &w.counting.counters[0]
	for uses, rest := cutIdentifier(counter.uses); len(uses) > 0; uses, rest = cutIdentifier(rest) {
		if !uses[0].isRead {
			continue
		}
		var v counters.Values
		if w.readIdentifier(counter, uses, &v); uses[0].isOnlyCounted {
			v.Amount = 0
		}
		shares = append(shares, Share{Subjects: uses[0].subjects, Count: max(v.Count, v.Distinct), Amount: v.Amount}) // parties_… has no count
	}
	return shares
}
