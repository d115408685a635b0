package check

import (
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
)

// CheckAgain checks an earlier payment again with the present listings, exceptions and rules.
// Earlier has the facts of the first check of this payment. CheckAgain uses only their counters and
// usual amounts. It does not count the payment again. It also ignores identity checks of the payer,
// so the advice may be step_up where Check would return allow.
func (c *Checker) CheckAgain(q *Query, earlier *rules.Facts, v *risk.Verdict) error {
	if err := c.lookupSubjects(q, v); err != nil {
		return err
	}
	w := q.work
	w.countLookups()
	w.copyVelocity(earlier)
	w.wasAnswered = true
	w.runRules()
	w.wasAnswered = false
	if v.Advice > risk.Observe {
		v.Advice = w.setSettlement()
	}
	w.finish()
	return nil
}

// copyVelocity copies the counters and the usual amounts of the subjects from the facts of the earlier
// check.
func (w *work) copyVelocity(earlier *rules.Facts) {
	w.setFacts.Moves = true
	for i := range w.facts.ByRole {
		if about := &w.facts.ByRole[i]; about.Present {
			about.Moves = earlier.ByRole[i].Moves
		}
	}
	for i := range w.facts.ByKind {
		if about := &w.facts.ByKind[i]; about.Present {
			about.Moves = earlier.ByKind[i].Moves
		}
	}
}

// Programs returns the programs of the last check of a query: first the active rule set without
// braked rules, then the rules of the former set that replace braked rules. Each may be nil.
func (q *Query) Programs() [2]*rules.Program {
	p := q.work.period
	return [2]*rules.Program{p.program, p.replacements}
}
