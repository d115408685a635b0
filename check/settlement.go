package check

import (
	"slices"

	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/duty"
)

// A verdict advises separately on the payment and on its settlement, that is, on when the payee
// gets the money. This file computes the settlement advice. Most of its functions are methods of
// workspace, which holds the intermediate results of one check.

// payeeListings collects data about the payee's listings while the subjects are looked up. The
// settlement advice is computed from it afterwards.
type payeeListings struct {
	// delayingListings are the listings that have started a settlement delay. Listings that have ended
	// since then are included.
	delayingListings []*risk.ListingDetail

	unconfirmed []unconfirmedReport
	weighed     []*risk.ListingDetail // scratch buffer for credibleListings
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
	if len(p.unconfirmed) == 0 && len(p.delayingListings) == 0 {
		return
	}
	clear(p.delayingListings)
	clear(p.unconfirmed)
	p.delayingListings, p.unconfirmed = p.delayingListings[:0], p.unconfirmed[:0]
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

// mayWarnPayer spares most listed payees the separate weighing below.
func mayWarnPayer(detail *risk.ListingDetail) bool {
	code := detail.Listing.Item.Code
	return risk.EndangersPrepayments(code) || duty.IsScam(code)
}

// credibleListings returns the subject's listings of some risk types that justify at least step_up, and the weight of
// those types. They are weighed separately, because a report about something else does not confirm them. The caller
// must clear the result.
func (w *workspace) credibleListings(standing subjectStanding, hasRisk func(code uint16) bool) ([]*risk.ListingDetail, risk.Weight) {
	list := w.payee.weighed[:0]
	for _, detail := range standing.listings {
		if hasRisk(detail.Listing.Item.Code) && detail.Body.Part != risk.CaseRoleVictim && detail.ActiveAt(w.now) && detail.Body.Category != risk.CategoryName {
			list = append(list, detail)
		}
	}
	if w.payee.weighed = list; len(list) == 0 {
		return nil, risk.Weight{}
	}
	maxAdvice := standing.weight.AtMost
	standing.weight = w.view.Weigh(w.now, list)
	isWeak := func(detail *risk.ListingDetail) bool {
		return adviceOf(detail, min(maxAdvice, w.view.capListing(detail, &standing).AtMost)) < risk.StepUp
	}
	return slices.DeleteFunc(list, isWeak), standing.weight
}

// warnOfScam warns the payer if the subject, which is the last entry in Verdict.Weights, is reported for a scam.
func (w *workspace) warnOfScam(standing subjectStanding) {
	list, _ := w.credibleListings(standing, duty.IsScam)
	if v := w.verdict; len(list) > 0 && w.view.protocol >= duty.CallerProtocol {
		v.WarnsOfScam, v.Weights[len(v.Weights)-1].Prepayments.WarnsPayer = true, true
	}
	clear(list)
}

// weighPrepayments evaluates the subject's listings that warn of a risk to prepayments. The subject must be the last
// entry in Verdict.Weights.
func (w *workspace) weighPrepayments(standing subjectStanding) {
	list, weight := w.credibleListings(standing, risk.EndangersPrepayments)
	defer clear(list)
	last, isOnlyReport := len(w.verdict.Weights)-1, len(w.payee.weighed) == 1
	result := &w.verdict.Weights[last].Prepayments
	for i, detail := range list {
		result.WarnsPayer = true
		switch {
		case w.view.protocol < risk.FirstProtocolWithSettlement || !detail.Listing.MayDelayMoneyAt(w.now):
		case weight.Origins >= 2 || weight.Authority: // two independent sources, or an authority
			result.Delays = true
		case isOnlyReport || w.view.Weigh(w.now, list[i:i+1]).AtMost >= risk.StepUp:
			w.payee.unconfirmed = append(w.payee.unconfirmed, unconfirmedReport{&detail.Listing, last})
		}
	}
}

// addUnconfirmedDelays delays the settlement for each unconfirmed report whose delay has not ended. It needs the
// listings of all subjects.
func (w *workspace) addUnconfirmedDelays() {
	for _, report := range w.payee.unconfirmed {
		if end := risk.DelayEnd(report.listing, w.payee.delayingListings, w.now); w.now < end {
			prepayments := &w.verdict.Weights[report.weightIndex].Prepayments
			prepayments.Delays, prepayments.Until = true, max(prepayments.Until, end)
		}
	}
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
	w := &workspace{checker: &Checker{}, view: v, verdict: &risk.Verdict{}, now: now, subjects: []Subject{{Kind: kind, Role: risk.RolePayee, Asked: []risk.TokenLookup{lookup}}}}
	w.recordDelayingListings(&w.subjects[0], listings)
	for w.phase = risk.PhasePre; w.phase < risk.Phases; w.phase++ {
		first := len(w.inForce)
		w.collectMatchingListings(&lookup, listings, risk.PurposeScreening, 0, first)
		w.weighListings(&w.subjects[0], first, false)
	}
	w.decideForNetwork(nil)
	if !slices.ContainsFunc(w.verdict.Weights, func(s risk.SubjectWeight) bool { return s.Prepayments.Delays }) {
		return 0, 0
	}
	return w.verdict.Settlement, w.verdict.SettlementUntil
}
