package trials

import (
	"slices"

	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/risk/duty"
)

// withView makes the trial decide under the view's protocol, and allow for the active rules that the brake has rolled
// back. They impose no duty today, so they must not hide the duties that the candidate adds.
func (t *Trial) withView(view *check.View) *Trial {
	t.facts.Protocol = view.Protocol()
	t.braked, t.brakeFallback.program = view.Braked(t.active.program)
	for _, id := range t.braked {
		if t.own != nil && t.candidate.program.StopsLike(t.active.program, id) {
			t.stillBraked = append(t.stillBraked, id)
		}
	}
	return t
}

// foldsUnderBrake returns the duties of the last payment under both sets, without their braked rules.
func (t *Trial) foldsUnderBrake(base duty.Fold) (active, candidate duty.Fold) {
	without := func(e *evaluator, ids []string) duty.Fold {
		fold := base
		for _, effect := range e.decision.Effects {
			if !slices.Contains(ids, effect.Rule.ID) {
				fold.Add(effect.Advice, effect.Limit)
			}
		}
		return fold
	}
	return t.decide(&t.brakeFallback, without(&t.active, t.braked)), without(&t.candidate, t.stillBraked)
}
