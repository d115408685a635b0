package check

import (
	"slices"

	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
)

// A verdict advises separately on the payment and on its settlement, that is, on when the payee
// gets the money. This file computes the settlement advice. It has an effect only on verdicts that
// have reasons.

// payeeListings collects data about the payee's listings while the subjects are looked up. The
// settlement advice is computed from it afterwards.
type payeeListings struct {
	listed      rules.Party           // the payee's subjects whose listings the rules see
	started     []*risk.ListingDetail // listings that started a settlement delay, even if ended
	unconfirmed []firstReport
	endangering []*risk.ListingDetail // scratch buffer for weighPrepayments
}

// firstReport is a credible report that money paid to a merchant in advance is at risk. No report
// from a second origin has confirmed it yet.
type firstReport struct {
	listing *risk.Listing
	weight  int // index in Verdict.Weights
}

// resetPayee resets the data about the payee's listings. Most checks have no such data and return early.
func (w *work) resetPayee() {
	p := &w.payee
	if p.listed == (rules.Party{}) && len(p.started) == 0 {
		return
	}
	clear(p.started)
	clear(p.unconfirmed)
	p.listed, p.started, p.unconfirmed = rules.Party{}, p.started[:0], p.unconfirmed[:0]
}

func (s *Subject) isOnPayeesSide() bool { return risk.IsOnPayeesSide(s.Kind, s.Role) }

// addDelayStarts records the listings of a token that have started a settlement delay. It ignores
// their state and the purposes for which they are shared, because the reporter can change both.
func (w *work) addDelayStarts(s *Subject, list []risk.ListingDetail) {
	for i := range list {
		if list[i].Listing.DelayFrom != 0 && s.isOnPayeesSide() {
			w.payee.started = append(w.payee.started, &list[i])
		}
	}
}

// weighPrepayments weighs those listings of the current subject whose reason codes say that money
// paid in advance is at risk. They are weighed separately, because a report about something else
// does not confirm them. The subject must be the last entry in Verdict.Weights. maxAdvice is the
// strictest advice that its listings may cause.
func (w *work) weighPrepayments(maxAdvice risk.Advice) {
	list := w.payee.endangering[:0]
	for _, s := range w.matching {
		if risk.EndangersPrepayments(s.Listing.Item.Code) && s.Body.Part != risk.PartVictim && s.ActiveAt(w.now) && s.Body.Category != risk.CategoryName {
			list = append(list, s)
		}
	}
	if w.payee.endangering = list; len(list) == 0 {
		return
	}
	defer clear(list)
	weight, last := w.view.policy.Weigh(w.now, list), len(w.verdict.Weights)-1
	result := &w.verdict.Weights[last].Prepayments
	for i, s := range list {
		if adviceOf(s, w.now, w.phase, min(maxAdvice, weight.AtMost)) < risk.StepUp {
			continue
		}
		result.WarnsPayer = true
		switch {
		case w.view.protocol < risk.FirstProtocolWithSettlement || !s.Listing.MayDelayMoneyAt(w.now):
		case weight.Origins >= 2 || weight.Authority:
			result.Delays = true
		case len(list) == 1 || w.view.policy.Weigh(w.now, list[i:i+1]).AtMost >= risk.StepUp:
			w.payee.unconfirmed = append(w.payee.unconfirmed, firstReport{&s.Listing, last})
		}
	}
}

// setSettlement sets the advice for the payee's money and the warning for the payer. It returns the
// advice for the payment; see [risk.Measures.Advice].
func (w *work) setSettlement() risk.Advice {
	v := w.verdict
	for _, first := range w.payee.unconfirmed {
		if end, p := risk.DelayEnd(first.listing, w.payee.started, w.now), &v.Weights[first.weight].Prepayments; w.now < end {
			p.Delays, p.Until = true, max(p.Until, end)
		}
	}
	var measures risk.Measures
	for i := range v.Weights {
		measures.AddPrepayments(v.Weights[i].Prepayments)
	}
	for i := range v.Reasons {
		r := &v.Reasons[i]
		if r.Advice > risk.Observe && w.view.protocol >= risk.FirstProtocolWithSettlement {
			r.OfPayer = w.isOfPayer(r)
		}
		measures.AddReason(r.Advice, r.OfPayer)
	}
	v.Settlement, v.SettlementUntil = measures.Settlement()
	v.WarnsPayer = measures.WarnsPayer()
	return measures.Advice()
}

// isOfPayer reports whether r concerns the payer rather than the payee; see [risk.Reason.OfPayer].
func (w *work) isOfPayer(r *risk.Reason) bool {
	switch {
	case slices.Contains(faultReasons, r.Rule):
		// A fault, such as stale data, says nothing about this payer. But the answer must be at
		// least as strict as the fault's advice, so milder advice for the payer must not replace
		// it.
		return r.Advice > risk.Limit
	case r.Subject != noSubject:
		return !w.subjects[r.Subject].isOnPayeesSide()
	}
	return r.OfPayer // see firedReason
}

var faultReasons = []string{risk.ReasonStale, risk.ReasonDamage, risk.ReasonError, risk.ReasonInput}

// firedReason returns the reason for the rule d.Fired[i].
func (w *work) firedReason(d *rules.Decision, i int) risk.Reason {
	r := ruleReason(d.Fired[i], d.Given[i])
	if r.Advice <= risk.Observe || w.view.protocol < risk.FirstProtocolWithSettlement {
		return r
	}
	if d.Grounds[i].AreOnlyThePayment() {
		r.OfPayer = !r.Advice.IsAboutMoney()
		return r
	}
	var payee rules.Party
	for j := range w.subjects {
		if s := &w.subjects[j]; s.isOnPayeesSide() {
			payee.Add(s.Role, s.Kind)
		}
	}
	r.OfPayer = !d.Grounds[i].AreAbout(payee, w.payee.listed)
	return r
}

// Settlement returns the settlement advice that the listings of one token cause for a merchant, and
// the time until which it applies. It returns zeros unless, in some phase of a payment, the
// listings delay settlement because money paid in advance is at risk. Like [View.StrictestAdvice],
// it considers neither rules nor exceptions. The slice all must contain every listing of the token.
func (v *View) Settlement(kind risk.Kind, token risk.Token, all []risk.ListingDetail, now int64) (advice risk.Advice, until int64) {
	at := slices.IndexFunc(all, func(s risk.ListingDetail) bool { return risk.EndangersPrepayments(s.Listing.Item.Code) })
	if at < 0 {
		return 0, 0
	}
	asked := risk.TokenLookup{Kind: kind, Scope: all[at].Listing.Item.Scope, Token: token}
	w := &work{checker: &Checker{}, view: v, verdict: &risk.Verdict{}, now: now, subjects: []Subject{{kind, risk.RolePayee, []risk.TokenLookup{asked}}}}
	w.addDelayStarts(&w.subjects[0], all)
	for w.phase = risk.PhasePre; w.phase < risk.Phases; w.phase++ {
		first := len(w.inForce)
		w.addMatching(&asked, all, risk.PurposeScreening, 0, first)
		w.weighListings(&w.subjects[0], first, false)
	}
	w.setSettlement()
	if !slices.ContainsFunc(w.verdict.Weights, func(s risk.SubjectWeight) bool { return s.Prepayments.Delays }) {
		return 0, 0
	}
	return w.verdict.Settlement, w.verdict.SettlementUntil
}
