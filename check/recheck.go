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
	w.facts.Counters = append(w.facts.Counters, original.Counters...)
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

// Programs returns the programs that the last check of q used: the hub's set, the former versions of its braked and
// waiting rules, and then the same of the own set.
func (q *Query) Programs() (programs []*rules.Program) {
	if p := q.work.programs; p.program != nil {
		programs = append(append(programs, p.program), p.fallbacks...)
	}
	if own := q.work.own; own != nil {
		programs = append(append(programs, own.running), own.fallbacks...)
	}
	return programs
}
