package check

import (
	"slices"

	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
)

// A verdict advises separately on the payment and on its settlement, that is, on when the payee
// gets the money. This file computes the settlement advice. Most of its functions are methods of
// workspace, which holds the intermediate results of one check.

// payeeListings collects data about the payee's listings while the subjects are looked up. The
// settlement advice is computed from it afterwards.
type payeeListings struct {
	// listedIdentifiers holds the payee identifiers that the rules see as listed.
	listedIdentifiers rules.Party
	// delayingListings are the listings that have started a settlement delay. Listings that have ended
	// since then are included.
	delayingListings []*risk.ListingDetail

	unconfirmed        []unconfirmedReport
	prepaymentListings []*risk.ListingDetail // scratch buffer for weighPrepayments
}

// unconfirmedReport is a credible report that prepayments to a merchant are at risk. No independent
// report has confirmed it yet.
type unconfirmedReport struct {
	listing     *risk.Listing
	weightIndex int // index in Verdict.Weights
}

// resetPayee resets the data about the payee's listings. Most checks have no such data and return early.
func (w *workspace) resetPayee() {
	p := &w.payee
	if p.listedIdentifiers == (rules.Party{}) && len(p.delayingListings) == 0 {
		return
	}
	clear(p.delayingListings)
	clear(p.unconfirmed)
	p.listedIdentifiers, p.delayingListings, p.unconfirmed = rules.Party{}, p.delayingListings[:0], p.unconfirmed[:0]
}

func (s *Subject) isOnPayeesSide() bool { return risk.IsOnPayeesSide(s.Kind, s.Role) }

// recordDelayingListings records which of a token's listings have started a settlement delay. It ignores
// each listing's state and permitted purposes, because the reporter can change both.
func (w *workspace) recordDelayingListings(s *Subject, list []risk.ListingDetail) {
	for i := range list {
		if list[i].Listing.DelayFrom != 0 && s.isOnPayeesSide() {
			w.payee.delayingListings = append(w.payee.delayingListings, &list[i])
		}
	}
}

// weighPrepayments evaluates the current subject's listings that warn of a risk to prepayments.
// They are evaluated separately from the other listings, because a report about something else does
// not confirm them. The subject must be the last entry in Verdict.Weights. maxAdvice is the
// strictest advice that its listings may cause.
func (w *workspace) weighPrepayments(maxAdvice risk.Advice) {
	list := w.payee.prepaymentListings[:0]
	for _, detail := range w.matching {
		if risk.EndangersPrepayments(detail.Listing.Item.Code) && detail.Body.Part != risk.CaseRoleVictim && detail.ActiveAt(w.now) && detail.Body.Category != risk.CategoryName {
			list = append(list, detail)
		}
	}
	if w.payee.prepaymentListings = list; len(list) == 0 {
		return
	}
	defer clear(list)
	weight, last := w.view.policy.Weigh(w.now, list), len(w.verdict.Weights)-1
	result := &w.verdict.Weights[last].Prepayments
	for i, detail := range list {
		if adviceOf(detail, w.now, w.phase, min(maxAdvice, w.view.supportFor(detail, weight, w.now).AtMost)) < risk.StepUp {
			continue
		}
		result.WarnsPayer = true
		switch {
		case w.view.protocol < risk.FirstProtocolWithSettlement || !detail.Listing.MayDelayMoneyAt(w.now):
		case weight.Origins >= 2 || weight.Authority: // two independent sources, or an authority
			result.Delays = true
		case len(list) == 1 || w.view.policy.Weigh(w.now, list[i:i+1]).AtMost >= risk.StepUp:
			w.payee.unconfirmed = append(w.payee.unconfirmed, unconfirmedReport{&detail.Listing, last})
		}
	}
}

// setSettlement sets the advice for the payee's money and the warning for the payer. It returns the
// advice for the payment; see [risk.Measures.Advice].
func (w *workspace) setSettlement() risk.Advice {
	v := w.verdict
	for _, report := range w.payee.unconfirmed {
		if end, prepayments := risk.DelayEnd(report.listing, w.payee.delayingListings, w.now), &v.Weights[report.weightIndex].Prepayments; w.now < end {
			prepayments.Delays, prepayments.Until = true, max(prepayments.Until, end)
		}
	}
	var measures, withoutOwnHolds risk.Measures
	for i := range v.Weights {
		measures.AddPrepayments(v.Weights[i].Prepayments)
	}
	for i := range v.Reasons {
		r := &v.Reasons[i]
		if r.Advice > risk.Observe && w.view.protocol >= risk.FirstProtocolWithSettlement {
			r.AppliesToPayer = w.appliesToPayer(r)
		}
		measures.AddReason(r.Advice, r.AppliesToPayer)
		if !isOwnHold(r) {
			withoutOwnHolds.AddReason(r.Advice, r.AppliesToPayer)
		}
	}
	v.Settlement, v.SettlementUntil = measures.Settlement()
	v.WarnsPayer = measures.WarnsPayer()
	if stop := withoutOwnHolds.Advice(); stop == risk.StepUp || stop == risk.Limit {
		return stop
	}
	return measures.Advice()
}

// appliesToPayer reports whether the advice of r applies to the payer, and not just to the payee or
// its money.
func (w *workspace) appliesToPayer(r *risk.Reason) bool {
	switch {
	case slices.Contains(faultReasons, r.Rule):
		// A problem such as stale data concerns neither party in particular. Its advice applies to
		// the payer only if the advice is stricter than risk.Limit.
		return r.Advice > risk.Limit
	case r.Subject != noSubject:
		return !w.subjects[r.Subject].isOnPayeesSide()
	}
	return r.AppliesToPayer // see firedReason
}

var faultReasons = []string{risk.ReasonStale, risk.ReasonDamage, risk.ReasonError, risk.ReasonInput}

// firedReason returns the reason for the rule d.Fired[i].
func (w *workspace) firedReason(d *rules.Decision, i int) risk.Reason {
	r := ruleReason(d.Fired[i], d.Given[i])
	r.Limit = d.Limits[i]
	if r.Advice <= risk.Observe || w.view.protocol < risk.FirstProtocolWithSettlement {
		return r
	}
	if d.Grounds[i].UseOnlyPaymentFields() { // the rule read no listing or counter
		r.AppliesToPayer = !r.Advice.IsAboutMoney()
		return r
	}
	var payee rules.Party
	for j := range w.subjects {
		if s := &w.subjects[j]; s.isOnPayeesSide() {
			payee.Add(s.Role, s.Kind)
		}
	}
	r.AppliesToPayer = !d.Grounds[i].AreAbout(payee, w.payee.listedIdentifiers)
	return r
}

// Settlement returns the settlement advice for a merchant, based on the listings of one token, and
// the time at which that advice ends. It considers only delays that protect prepayments. It returns
// zeros if no such delay applies in any payment phase. Like [View.StrictestAdvice], it considers
// neither rules nor exceptions. The slice listings must contain every listing of the token.
func (v *View) Settlement(kind risk.Kind, token risk.Token, listings []risk.ListingDetail, now int64) (advice risk.Advice, until int64) {
	index := slices.IndexFunc(listings, func(s risk.ListingDetail) bool { return risk.EndangersPrepayments(s.Listing.Item.Code) })
	if index < 0 {
		return 0, 0
	}
	lookup := risk.TokenLookup{Kind: kind, Scope: listings[index].Listing.Item.Scope, Token: token}
	w := &workspace{checker: &Checker{}, view: v, verdict: &risk.Verdict{}, now: now, subjects: []Subject{{kind, risk.RolePayee, []risk.TokenLookup{lookup}}}}
	w.recordDelayingListings(&w.subjects[0], listings)
	for w.phase = risk.PhasePre; w.phase < risk.Phases; w.phase++ {
		first := len(w.inForce)
		w.collectMatchingListings(&lookup, listings, risk.PurposeScreening, 0, first)
		w.weighListings(&w.subjects[0], first, false)
	}
	w.setSettlement()
	if !slices.ContainsFunc(w.verdict.Weights, func(s risk.SubjectWeight) bool { return s.Prepayments.Delays }) {
		return 0, 0
	}
	return w.verdict.Settlement, w.verdict.SettlementUntil
}
