package check

import (
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
)

// CheckAgain re-checks an earlier payment against the current listings, exceptions and rules. The
// payment counters and usual amounts are copied from original, which holds the first check's facts.
// The payment is not counted again. CheckAgain ignores whether the payer's identity was verified,
// so it may advise step_up (verify the payer) where Check would advise allow.
func (c *Checker) CheckAgain(q *Query, original *rules.Facts, v *risk.Verdict) error {
	if err := c.lookupSubjects(q, v); err != nil {
		return err
	}
	w := q.work
	w.countLookups()
	w.addMissingControls()
	w.copyVelocity(original)
	w.isRecheck = true // so that the metrics do not count unknown field values twice
	w.runRules()
	w.decideForNetwork(q)
	if w.own != nil {
		w.addOwnRules(q)
	}
	w.isRecheck = false
	w.finish()
	return nil
}

// copyVelocity copies the subjects' counters and usual amounts (the Moves fields) from the original
// check.
func (w *workspace) copyVelocity(original *rules.Facts) {
	w.filledFacts.Moves = true
	for i := range w.facts.ByRole {
		if facts := &w.facts.ByRole[i]; facts.Present {
			facts.Moves = original.ByRole[i].Moves
		}
	}
	for i := range w.facts.ByKind {
		if facts := &w.facts.ByKind[i]; facts.Present {
			facts.Moves = original.ByKind[i].Moves
		}
	}
}

// Programs returns the two programs that the last check of q used. The first is the active rule
// set, minus the rules reverted by [Checker.Brake]. The second holds the previous versions of the
// reverted rules. Either may be nil.
func (q *Query) Programs() [2]*rules.Program {
	p := q.work.programs
	return [2]*rules.Program{p.program, p.brakeFallback}
}
