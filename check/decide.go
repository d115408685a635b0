package check

import (
	"slices"

	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/duty"
	"github.com/risknet/risknet/rules"
)

// decideForNetwork completes the network's verdict from its reasons. If q is nil, it ignores identity checks.
func (w *workspace) decideForNetwork(q *Query) {
	if w.verdict.Advice <= risk.Observe {
		return
	}
	w.addUnconfirmedDelays()
	if w.view.predatesDuties() {
		w.decideUnderProtocol10(q)
		return
	}
	w.addImpliedReasons()
	w.decide(q)
}

// decide sets the verdict's advice, limit and settlement. It can run again after more reasons were added.
func (w *workspace) decide(q *Query) {
	v := w.verdict
	fold := foldOf(v.Reasons, v.Weights)
	if fold.NeedsVerification() && w.applyIdentityCheck(q) {
		fold.SatisfyVerification()
	}
	fold.Fill(v)
	for i := range v.Reasons {
		v.Reasons[i].AppliesToPayer = v.Reasons[i].Advice.StopsPayer()
	}
}

func foldOf(reasons []risk.Reason, weights []risk.SubjectWeight) (fold duty.Fold) {
	fold.AddReasons(reasons)
	fold.AddWeights(weights)
	return fold
}

// applyIdentityCheck marks the step_up reasons as satisfied, if the payer has passed an identity check.
func (w *workspace) applyIdentityCheck(q *Query) (isVerified bool) {
	verified, ok := w.findVerification(q)
	if !ok {
		return false
	}
	v := w.verdict
	for i := range v.Reasons {
		v.Reasons[i].IsSatisfied = v.Reasons[i].Advice == risk.StepUp
	}
	if !hasIdentityReason(v) {
		w.addReason(verified)
	}
	return true
}

func hasIdentityReason(v *risk.Verdict) bool {
	return slices.ContainsFunc(v.Reasons, func(r risk.Reason) bool { return r.Rule == risk.ReasonIdentity })
}

// addImpliedReasons repeats a listing's reason for each duty that a response would not show otherwise. Payment systems
// and released clients read the duties from the reasons.
func (w *workspace) addImpliedReasons() {
	reasons := w.verdict.Reasons
	repeat := func(r risk.Reason, advice risk.Advice) {
		r.Advice, r.Case = advice, nil
		w.addReason(r)
	}
	for i := range reasons {
		r := &reasons[i]
		isAboutPayee := (r.Rule == "" || r.Rule == risk.ReasonOverride) && w.subjects[r.Subject].isOnPayeesSide()
		if isAboutPayee && r.Advice == risk.Deny && duty.DenyHoldsPayout(w.view.protocol, &w.facts.Payment) {
			repeat(*r, risk.HoldFunds)
		}
		if r.Rule != "" {
			continue
		}
		if isHiddenByCase(r, reasons) {
			repeat(*r, r.Advice)
		}
		canWithhold := isAboutPayee && (duty.IsAcquired(r.Kind) || w.view.protocol < duty.CallerProtocol)
		if duty.KeepsVerification(r.Advice, canWithhold) {
			repeat(*r, risk.StepUp)
		}
	}
}

// isHiddenByCase reports whether a duty of r is lost when a response merges the reasons of its case, and keeps only
// their strictest advice.
func isHiddenByCase(r *risk.Reason, reasons []risk.Reason) bool {
	if r.Case == nil {
		return false
	}
	for i := range reasons {
		other := &reasons[i]
		if other.Rule == "" && other.Advice > r.Advice && !duty.Covers(other.Advice, r.Advice) && r.SameCase(other.Listing) {
			return true
		}
	}
	return false
}

// appendRuleReasons appends the reasons for the rules that fired or failed.
func (w *workspace) appendRuleReasons(reasons []risk.Reason, d *rules.Decision) []risk.Reason {
	if w.view.predatesDuties() {
		return w.appendRuleReasonsUnderProtocol10(reasons, d)
	}
	for i := range d.Effects {
		effect := &d.Effects[i]
		if effect.HasFailed {
			reasons = append(reasons, failedReason(effect.Rule, effect.Advice))
		} else {
			reasons = append(reasons, ruleReason(effect.Rule, effect.Advice))
		}
		r := &reasons[len(reasons)-1]
		r.Limit, r.AppliesToPayer = effect.Limit, effect.Advice.StopsPayer()
		if effect.SecretCode != 0 { // clients of every release withhold a reason with such a code
			r.Code, r.PublicText, r.PublicTextZH = effect.SecretCode, "", ""
		}
	}
	return reasons
}
