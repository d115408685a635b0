package check

import (
	"slices"

	"github.com/risknet/risknet/check/internal/counters"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
)

// If payments were evicted, the facts are lower bounds. The rules then also run on the upper bounds, and a payment
// gets step_up only if that makes a difference.

// upperFacts are a subject's facts, including all that it may have lost.
type upperFacts struct {
	subject *countedSubject
	facts   rules.Velocity
}

// addUpperFacts adds a subject to w.upper, if it may have lost something. known holds its facts.
func (w *workspace) addUpperFacts(store *counters.Store, s *countedSubject, known *rules.Velocity) {
	upper := upperFacts{s, *known}
	isRaised := store.AddLost(w.paymentOf(s), &upper.facts)
	if s.isRead(rules.Refund, &w.programs.neededFacts) {
		isRaised = store.AddLostRefunds(w.paymentOf(s), &upper.facts.Setbacks) || isRaised
	}
	if isRaised {
		w.upper = append(w.upper, upper)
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
	var byRole [risk.Roles]rules.Velocity
	var byKind [risk.Kinds]rules.Velocity
	for _, upper := range w.upper {
		s := upper.subject
		byRole[s.role], byKind[s.kind] = w.facts.ByRole[s.role].Moves, w.facts.ByKind[s.kind].Moves
	}
	for _, upper := range w.upper {
		w.mergeFacts(upper.subject, &upper.facts)
	}
	known := w.facts.Counters
	if len(w.declared.upper) > 0 {
		w.facts.Counters = w.declared.upper
	}
	program.Decide(&w.facts, &w.upperDecision)
	w.facts.Counters = known
	clear(w.upperDecision.Unknown) // release the strings of the caller's query
	for _, upper := range w.upper {
		s := upper.subject
		w.facts.ByRole[s.role].Moves, w.facts.ByKind[s.kind].Moves = byRole[s.role], byKind[s.kind]
	}
}

// stopsPayment reports whether a rule keeps the payment from going on as it is.
func (w *workspace) stopsPayment(e *rules.Effect) bool {
	isWithinLimit := e.Advice == risk.Limit && e.Limit.IsSet && !e.Limit.IsExceededBy(w.facts.Payment.Amount)
	return e.Advice > risk.Observe && !isWithinLimit
}
