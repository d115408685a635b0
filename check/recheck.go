package check

import (
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
)

// CheckAgain re-checks an earlier payment against the current listings, exceptions and rules. The
// payment counters and usual amounts are taken from the argument earlier, which holds the facts of
// the original check. The payment is not counted again. CheckAgain ignores the payer's identity
// checks, so it may advise step_up where Check would advise allow.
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

// copyVelocity copies the subjects' counters and usual amounts (the Moves fields) from the earlier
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

// Programs returns the two programs that the last check of q used. The first is the active rule
// set, minus the rules reverted by [Checker.Brake]. The second holds the former rules that replace
// them. Either may be nil.
func (q *Query) Programs() [2]*rules.Program {
	p := q.work.period
	return [2]*rules.Program{p.program, p.replacements}
}
