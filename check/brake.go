package check

import (
	"slices"

	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/duty"
	"github.com/risknet/risknet/rules"
)

// FirstDayPayment describes a payment during the first day of a new rule set, when the former set
// also runs for comparison. [Config.OnFirstDayPayment] must not retain it, because the next check
// overwrites it.
type FirstDayPayment struct {
	Query *Query
	// Payer and Payee are indexes in Query.Subjects. They are -1 if the payment has no such party.
	// See [Query.PayerIndex].
	Payer, Payee int
	Time         int64 // Unix milliseconds
	// Stops lists the ids of the active rules that impose a duty which the former set does not. It is
	// empty if listings would have stopped the payment anyway.
	Stops []string

	Version      uint32 // of the active rule set
	TextHash     risk.Hash
	Since        int64  // when the set was activated, in Unix milliseconds
	StopLimitPPM uint32 // see [Batch.StopLimitPPM]
}

// Brake reverts the rules with the given ids to their versions in the former rule set, starting
// with the next check. Such rules are called braked. A new rule has no former version, so Brake
// disables it. A new rule may also have replaced older rules, so in that case Brake restores all
// rules that exist only in the former set.
//
// Each call replaces the list of braked rules, so an empty list releases the brake. The brake also
// ends when a set with a different text is activated, or when the limit on stopped payments is
// raised; see [Batch.StopLimitPPM].
//
// Brake does nothing if textHash is not the hash of the active set, or if there is no former set.
// It takes milliseconds for a large set.
func (c *Checker) Brake(textHash risk.Hash, ids []string) {
	var old, next *activeRules
	now := c.config.Now().UnixMilli()
	c.updateView(func(v *View) bool {
		if v.Program == nil || v.Program.Hash() != textHash || v.rules.formerSet.Version == 0 {
			return false
		}
		if v.rules != old {
			old, next = v.rules, v.rules.withBraked(ids, max(now, v.Time))
		}
		v.rules = next
		return true
	})
}

func (a *activeRules) withBraked(ids []string, now int64) *activeRules {
	next := *a
	next.brakedRules = nil
	for _, r := range a.program.Rules() {
		if slices.Contains(ids, r.ID) {
			next.brakedRules = append(next.brakedRules, r.ID)
		}
	}
	next.prepare(a, now)
	return &next
}

// BrakedRules returns the ids of the braked rules. The caller must not change the list.
func (c *Checker) BrakedRules() []string { return c.Load().rules.brakedRules }

// Braked returns the ids of the braked rules of the hub's or the own set, and the program that runs in their place,
// which may be nil. It returns nothing unless program is one of these two sets.
func (v *View) Braked(program *rules.Program) (ids []string, fallback *rules.Program) {
	switch {
	case v.own != nil && v.own.Program == program:
		return v.own.Braked, v.own.brakeFallback
	case program != nil && v.Program != nil && v.Program.Hash() == program.Hash():
		return v.rules.brakedRules, v.rules.periodAt(v.Time).brakeFallback
	}
	return nil, nil
}

// reportFirstDay calls [Config.OnFirstDayPayment] if q is a payment query from this node's own
// institution.
func (w *workspace) reportFirstDay(q *Query) {
	if w.checker.config.OnFirstDayPayment == nil || q.Foreign != nil || !w.isPayment(&q.Payment) {
		return
	}
	payment := &w.firstDay
	payment.Query, payment.Payer, payment.Payee = q, q.PayerIndex(), q.partyIndex(risk.RolePayee)
	payment.Time, payment.Stops = w.now, payment.Stops[:0]
	payment.Version, payment.TextHash = w.verdict.RulesVersion, w.verdict.RulesHash
	payment.Since, payment.StopLimitPPM = w.view.rules.firstDayStart(), w.view.rules.stopLimit
	if w.verdict.Advice > risk.Observe && !w.isStoppedWithoutRules() {
		before := w.foldFormerSet()
		payment.Stops = w.appendRulesAddingDuties(payment.Stops, &before, &w.decision, w.unknownWord)
	}
	w.checker.config.OnFirstDayPayment(payment)
	payment.Query = nil
}

// isStoppedWithoutRules reports whether a listing, an exception or a fault imposes a duty.
func (w *workspace) isStoppedWithoutRules() bool {
	return slices.ContainsFunc(w.verdict.Reasons[:w.beforeRules], func(r risk.Reason) bool { return duty.Of(r.Advice) != 0 })
}

// foldFormerSet returns the duties that the former set imposes.
func (w *workspace) foldFormerSet() (fold duty.Fold) {
	former, decision := w.programs.formerProgram, &w.otherDecision
	former.Decide(&w.facts, decision)
	w.dropAcceptedFieldValues(decision)
	addEffects(&fold, decision, former.UnknownWordsEffect(&w.facts, decision))
	clear(decision.Unknown) // release the strings of the caller's query
	return fold
}

func addEffects(fold *duty.Fold, d *rules.Decision, unknownWord rules.Effect) {
	for _, effect := range d.Effects {
		fold.Add(effect.Advice, effect.Limit)
	}
	fold.Add(unknownWord.Advice, unknownWord.Limit)
}

// appendRulesAddingDuties appends the ids of the rules that give the verdict a duty which before lacks.
func (w *workspace) appendRulesAddingDuties(ids []string, before *duty.Fold, d *rules.Decision, unknownWord rules.Effect) []string {
	after, amount := foldOf(w.verdict.Reasons, w.verdict.Weights), w.facts.Payment.Amount
	if !w.verdict.Advice.StopsPayer() { // up to protocol 10, satisfied reasons are not marked
		after.SatisfyVerification()
	}
	gained := after.Duties(amount) &^ before.Duties(amount)
	add := func(effect rules.Effect) {
		if duty.OfReason(effect.Advice, effect.Limit, amount)&gained != 0 && !slices.Contains(ids, effect.Rule.ID) {
			ids = append(ids, effect.Rule.ID)
		}
	}
	for _, effect := range d.Effects {
		add(effect)
	}
	add(unknownWord)
	return ids
}

// runStaged runs the staged set, a new rule set on trial that does not affect the advice. Rules
// that match or fail are added to the verdict's Shadow list.
func (w *workspace) runStaged(a *activeRules) {
	a.stagedProgram.Decide(&w.facts, &w.otherDecision)
	for _, list := range [...][]*rules.Rule{w.otherDecision.Fired, w.otherDecision.Failed, w.otherDecision.Shadow} {
		for _, r := range list {
			w.verdict.Shadow = append(w.verdict.Shadow, a.stagedNames[r])
		}
	}
	clear(w.otherDecision.Unknown) // release the strings of the caller's query
}

// PayerIndex returns the index of the subject that identifies the payer, or -1. If there are
// several, such as a card and a phone, it picks the lowest Kind. A device does not identify a
// payer.
func (q *Query) PayerIndex() int {
	payer := -1
	for i := range q.Subjects {
		// Asked holds the subject's tokens.
		if s := &q.Subjects[i]; s.IsPayer() && len(s.Asked) > 0 && (payer < 0 || s.Kind < q.Subjects[payer].Kind) {
			payer = i
		}
	}
	return payer
}
