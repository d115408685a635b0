package check

import (
	"slices"

	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
)

// If payments were evicted, the facts are lower bounds. The rules then also run on the upper bounds, and a payment
// gets step_up only if that makes a difference.

// upperBound is the most that a fact can be.
type upperBound struct {
	fact         *int64
	value, known int64
}

// raise raises a fact to an identifier's value, and notes how much that may have lost.
func (w *workspace) raise(fact *int64, value, lost int64) {
	if *fact = max(*fact, value); lost > 0 {
		w.upper = append(w.upper, upperBound{fact: fact, value: addCapped(value, lost)})
	}
}

// addLostReason advises step_up if the upper bounds break a limit that the decision does not.
func (w *workspace) addLostReason(program *rules.Program, decided *rules.Decision) {
	w.decideOnUpperFacts(program)
	for _, effect := range w.upperDecision.Effects {
		isDecided := func(e rules.Effect) bool { return e.Rule == effect.Rule && w.stopsPayment(&e) }
		if !w.stopsPayment(&effect) || slices.ContainsFunc(decided.Effects, isDecided) {
			continue
		}
		// An identity check does not show that a payment is within its limit, so it must not satisfy this reason.
		reason := risk.Reason{Rule: risk.ReasonError, Code: effect.SecretCode, Advice: risk.StepUp, AppliesToPayer: true, Subject: noSubject}
		if effect.Advice == risk.StepUp { // the rule asks for no more
			reason.Rule = effect.Rule.ID
		}
		reason.Text, reason.TextZH = i18n.Both("rule %q may apply to this payment, but this node ran out of memory for velocity counters and cannot tell", effect.Rule.ID)
		w.addReason(reason)
	}
}

func (w *workspace) decideOnUpperFacts(program *rules.Program) {
	for i := range w.upper {
		upper := &w.upper[i]
		upper.known, *upper.fact = *upper.fact, max(*upper.fact, upper.value)
	}
	program.Decide(&w.facts, &w.upperDecision)
	clear(w.upperDecision.Unknown) // release the strings of the caller's query
	for _, upper := range slices.Backward(w.upper) {
		*upper.fact = upper.known
	}
}

// stopsPayment reports whether a rule keeps the payment from going on as it is.
func (w *workspace) stopsPayment(e *rules.Effect) bool {
	isWithinLimit := e.Advice == risk.Limit && e.Limit.IsSet && !e.Limit.IsExceededBy(w.facts.Payment.Amount)
	return e.Advice > risk.Observe && !isWithinLimit
}
