package check

import (
	"cmp"

	"github.com/risknet/risknet/risk"
)

// The hub can suspend an institution, but must not be able to turn off its own controls. These need no
// shared data, so their advice still binds.

// keepOwnControlsAlone replaces the final verdict with that of the own controls, if this is stricter than observe.
func (w *workspace) keepOwnControlsAlone(q *Query) {
	whole, alone := w.verdict, &w.ownWork.alone
	reasons := alone.Reasons[:0]
	*alone = risk.Verdict{
		Listed: whole.Listed, Reporters: whole.Reporters, Shadow: append(alone.Shadow[:0], whole.Shadow...),
		RulesVersion: whole.RulesVersion, RulesHash: whole.RulesHash, BrakedRules: whole.BrakedRules,
		Head: whole.Head, AgeMillis: whole.AgeMillis,
		OwnRules: whole.OwnRules, NetworkAdvice: whole.NetworkAdvice, IsOwnAlone: true,
	}
	for i := range whole.Reasons {
		if isOwnControl(&whole.Reasons[i]) {
			reasons = append(reasons, whole.Reasons[i])
		}
	}
	stop, passing := strictestMeasures(reasons)
	alone.Reasons, alone.Advice = reasons, cmp.Or(stop, passing)
	if passing.IsAboutMoney() {
		alone.Settlement = passing
	}
	w.verdict = alone
	if alone.Advice == risk.StepUp {
		w.applyIdentityCheck(q)
	}
	if alone.Advice <= risk.Observe {
		w.verdict = whole
		return
	}
	w.setLimit()
	w.ownWork.final = alone
}

func isOwnControl(r *risk.Reason) bool {
	switch r.Rule {
	case risk.ReasonOverride:
		return true
	case risk.ReasonStale, risk.ReasonIdentity:
		return false
	}
	return r.IsOwn
}
