package check

import (
	"cmp"
	"slices"

	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
)

// Own rules work on a copy of the network's finished verdict. So whatever reports to the hub reads
// the original, and cannot see them.

// ownWorkspace is the part of a workspace for own rules.
type ownWorkspace struct {
	final      *risk.Verdict // verdict or alone; nil if the network's verdict is final
	verdict    risk.Verdict
	alone      risk.Verdict // see keepOwnControlsAlone
	decision   rules.Decision
	stops      []string // ids of the running rules that stop the payment
	facts      rules.OwnFacts
	otherFacts rules.OwnFacts // as another program reads them
	notes      factNotes
}

// FinalVerdict returns the verdict for the caller, given the network's from the last check of q. It is
// valid until the next check.
func (q *Query) FinalVerdict(network *risk.Verdict) *risk.Verdict {
	return cmp.Or(q.work.ownWork.final, network)
}

// addOwnRules makes the final verdict, and leaves it in w.verdict.
func (w *workspace) addOwnRules(q *Query) {
	network, final := w.verdict, &w.ownWork.verdict
	reasons := append(final.Reasons[:0], network.Reasons...)
	shadow := append(final.Shadow[:0], network.Shadow...)
	*final = *network
	final.Reasons, final.Shadow = reasons, shadow
	w.verdict, w.ownWork.final = final, final

	w.readOwnFacts(q)
	if w.own != nil {
		final.OwnRules, final.NetworkAdvice = w.own.id, network.Advice
		final.BrakedRules = joinBraked(network.BrakedRules, w.own.Braked)
		w.runOwnPrograms(q)
		w.addOwnMeasures(q, network)
		w.setLimit()
		w.reportOwnFirstDay(q, network)
	}
	for i := len(network.Reasons); i < len(final.Reasons); i++ {
		final.Reasons[i].IsOwn = true
	}
}

func (w *workspace) runOwnPrograms(q *Query) {
	running, decision := w.own.running, &w.ownWork.decision
	w.facts.Own = &w.ownWork.facts
	w.findNamedLists()
	w.runProgram(running, decision)
	affected := w.addOwnUnknownWords(running, decision)
	w.ownWork.stops = appendStoppingRules(w.ownWork.stops[:0], decision, running.OnError(w.phase), affected)
	if fallback := w.own.brakeFallback; fallback != nil {
		q.FactsFor(fallback)
		w.runProgram(fallback, &w.otherDecision)
		w.addOwnUnknownWords(fallback, &w.otherDecision)
	}
}

// addOwnUnknownWords gives the own set's advice for errors if a misspelt word may have kept one of its
// rules from matching. It returns that rule, or nil.
func (w *workspace) addOwnUnknownWords(program *rules.Program, d *rules.Decision) *rules.Rule {
	affected := w.ownRuleAffectedByUnknownWords(program, d)
	if affected != nil {
		english, chinese := i18n.Both("rule %q may apply to this payment, but its channel or scene is unknown", affected.ID)
		w.addReason(risk.Reason{
			Rule: risk.ReasonInput, Advice: program.OnError(w.phase), Subject: noSubject, Text: english, TextZH: chinese,
		})
	}
	return affected
}

func (w *workspace) ownRuleAffectedByUnknownWords(program *rules.Program, d *rules.Decision) *rules.Rule {
	if len(d.Unknown) == 0 {
		return nil
	}
	defer clear(d.Unknown) // release the strings of the caller's query
	w.dropAcceptedFieldValues(d)
	if w.view.Program != nil {
		d.Unknown = slices.DeleteFunc(d.Unknown, w.view.Program.MentionsWord)
	}
	return program.RuleAffectedByUnknownWords(&w.facts, d)
}

// addOwnMeasures sets the advice and the settlement. The measures for the payer and for the money are
// raised separately, because the "stricter" hold_funds would let a stopped payment go on.
func (w *workspace) addOwnMeasures(q *Query, network *risk.Verdict) {
	v := w.verdict
	stop, passing := strictestMeasures(v.Reasons[len(network.Reasons):])
	if passing.IsAboutMoney() {
		v.Settlement, v.SettlementUntil = max(v.Settlement, passing), 0
	}
	if network.Advice.StopsPayer() {
		stop = max(stop, network.Advice)
	} else if stop == risk.StepUp && w.waivesOwnStepUp(q, network) {
		stop = 0
	}
	v.Advice = cmp.Or(stop, max(network.Advice, passing))
}

// strictestMeasures returns the strictest advice that stops the payer, and the strictest that does not.
func strictestMeasures(reasons []risk.Reason) (stop, passing risk.Advice) {
	for i := range reasons {
		if advice := reasons[i].Advice; advice.StopsPayer() {
			stop = max(stop, advice)
		} else {
			passing = max(passing, advice)
		}
	}
	return stop, passing
}

// waivesOwnStepUp reports whether the payer has passed an identity check, and adds the reason once.
func (w *workspace) waivesOwnStepUp(q *Query, network *risk.Verdict) bool {
	if w.isRecheck {
		return false
	}
	before := len(w.verdict.Reasons)
	w.applyIdentityCheck(q)
	isWaived := len(w.verdict.Reasons) > before
	if last := len(network.Reasons) - 1; last >= 0 && network.Reasons[last].Rule == risk.ReasonIdentity {
		w.verdict.Reasons = w.verdict.Reasons[:before]
	}
	return isWaived
}

// reportOwnFirstDay tells the brake of the own set about a payment.
func (w *workspace) reportOwnFirstDay(q *Query, network *risk.Verdict) {
	if w.own.OnFirstDayPayment == nil || w.now >= w.own.Since+firstDay || w.isRecheck || !w.isPayment(&q.Payment) {
		return
	}
	payment := &w.firstDay
	*payment = FirstDayPayment{Query: q, Payer: q.PayerIndex(), Payee: q.partyIndex(risk.RolePayee), Stops: payment.Stops[:0]}
	if w.verdict.Advice > risk.Observe && network.Advice <= risk.Observe && !w.isStoppedByFormerOwn(q) {
		payment.Stops = append(payment.Stops, w.ownWork.stops...)
	}
	w.own.OnFirstDayPayment(payment)
	payment.Query = nil
}

func (w *workspace) isStoppedByFormerOwn(q *Query) bool {
	former, decision := w.own.Former, &w.otherDecision
	if former == nil {
		return false
	}
	former.Decide(q.FactsFor(former), decision)
	affected := w.ownRuleAffectedByUnknownWords(former, decision)
	return decision.Advice > risk.Observe || affected != nil && former.OnError(w.phase) > risk.Observe
}
