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
	final       *risk.Verdict // verdict or alone; nil if the network's verdict is final
	verdict     risk.Verdict
	alone       risk.Verdict // see keepOwnControlsAlone
	decision    rules.Decision
	unknownWord rules.Effect // like the field of workspace
	facts       rules.OwnFacts
	otherFacts  rules.OwnFacts // as another program reads them
	notes       factNotes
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
		if w.view.predatesDuties() {
			w.addOwnMeasures(q, network)
		} else if len(final.Reasons) > len(network.Reasons) {
			w.decide(q)
		}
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
	w.ownWork.unknownWord = w.addOwnUnknownWords(running, decision)
	for _, fallback := range w.own.fallbacks {
		q.FactsFor(fallback)
		w.runProgram(fallback, &w.otherDecision)
		w.addOwnUnknownWords(fallback, &w.otherDecision)
	}
}

// addOwnUnknownWords gives the own set's advice for errors if a misspelt word may have kept one of its
// rules from matching. It returns that rule's effect.
func (w *workspace) addOwnUnknownWords(program *rules.Program, d *rules.Decision) rules.Effect {
	affected := w.ownUnknownWordsEffect(program, d)
	if affected.Rule != nil {
		english, chinese := i18n.Both("rule %q may apply to this payment, but its channel or scene is unknown", affected.Rule.ID)
		w.addReason(risk.Reason{
			Rule: risk.ReasonInput, Code: affected.SecretCode, Advice: affected.Advice, Subject: noSubject, Text: english, TextZH: chinese,
		})
	}
	return affected
}

func (w *workspace) ownUnknownWordsEffect(program *rules.Program, d *rules.Decision) rules.Effect {
	if len(d.Unknown) == 0 {
		return rules.Effect{}
	}
	defer clear(d.Unknown) // release the strings of the caller's query
	w.dropAcceptedFieldValues(d)
	if w.view.Program != nil {
		d.Unknown = slices.DeleteFunc(d.Unknown, w.view.Program.MentionsWord)
	}
	return program.UnknownWordsEffect(&w.facts, d)
}

// reportOwnFirstDay tells the brake of the own set about a payment.
func (w *workspace) reportOwnFirstDay(q *Query, network *risk.Verdict) {
	if w.own.OnFirstDayPayment == nil || w.now >= w.own.Since+firstDay || w.isRecheck || !w.isPayment(&q.Payment) {
		return
	}
	payment := &w.firstDay
	*payment = FirstDayPayment{Query: q, Payer: q.PayerIndex(), Payee: q.partyIndex(risk.RolePayee), Stops: payment.Stops[:0]}
	if w.verdict.Advice > risk.Observe && (network.Advice <= risk.Observe || !w.isStoppedWithoutRules()) {
		before := foldOf(network.Reasons, network.Weights)
		if former := w.own.Former; former != nil {
			former.Decide(q.FactsFor(former), &w.otherDecision)
			addEffects(&before, &w.otherDecision, w.ownUnknownWordsEffect(former, &w.otherDecision))
		}
		payment.Stops = w.appendRulesAddingDuties(payment.Stops, &before, &w.ownWork.decision, w.ownWork.unknownWord)
	}
	w.own.OnFirstDayPayment(payment)
	payment.Query = nil
}
