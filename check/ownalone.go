package check

import (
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
		if r := whole.Reasons[i]; isOwnControl(&r) {
			r.IsSatisfied = false // so that the identity check is added to this verdict too
			reasons = append(reasons, r)
		}
	}
	alone.Reasons, w.verdict = reasons, alone
	if w.view.predatesDuties() {
		w.decideAloneUnderProtocol10(q)
	} else {
		w.decide(q)
	}
	if alone.Advice <= risk.Observe {
		w.verdict = whole
		return
	}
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
