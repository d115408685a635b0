package check

import (
	"cmp"
	"slices"

	"github.com/risknet/risknet/risk"
)

// subjectStanding holds the inputs to the caps that all listings of one subject share.
type subjectStanding struct {
	now          int64
	phase        risk.Phase
	listings     []*risk.ListingDetail  // in any state, without the listings in force for other phases
	weight       risk.Weight            // of listings
	protection   *risk.ProtectionDetail // nil unless a protection applies
	isOverridden bool                   // an exception replaces the listings
	isPayee      bool
	isRefund     bool
}

// sparesRefund reports whether a listing must not stop the payment, because that would keep a victim's money with
// the accused payee.
func (s *subjectStanding) sparesRefund(detail *risk.ListingDetail) bool {
	return s.isRefund && (s.isPayee || detail.Body.Part == risk.CaseRoleVictim) &&
		!isFromAuthority(detail) && !risk.IsSecretRisk(uint32(detail.Listing.Item.Code))
}

func isFromAuthority(detail *risk.ListingDetail) bool {
	return detail.ByHub && detail.Listing.Item.Origin.Kind == risk.OriginAuthority
}

// Weigh weighs all listings of a subject under the view's policy and protocol.
func (v *View) Weigh(now int64, listings []*risk.ListingDetail) risk.Weight {
	return v.policy.WeighUnder(v.protocol, now, listings)
}

// standingOf weighs all listings of a subject. If an authority's listing can lead to deny, neither an
// exception nor a protection applies.
func (v *View) standingOf(tokens []risk.TokenLookup, listings []*risk.ListingDetail, hasException bool, phase risk.Phase, now int64) subjectStanding {
	isForOtherPhases := func(detail *risk.ListingDetail) bool { return !appliesIn(detail, phase) && detail.ActiveAt(now) }
	if !v.predatesDuties() && slices.ContainsFunc(listings, isForOtherPhases) {
		listings = slices.DeleteFunc(slices.Clone(listings), isForOtherPhases)
	}
	s := subjectStanding{now: now, phase: phase, listings: listings, weight: v.Weigh(now, listings)}
	isBinding := func(detail *risk.ListingDetail) bool { return v.predatesDuties() || mayBind(detail, now) }
	if s.weight.Authority && s.weight.AtMost == risk.Deny && slices.ContainsFunc(listings, isBinding) {
		return s
	}
	s.isOverridden = hasException
	for i := range tokens {
		if s.protection = v.protections.Lookup(&tokens[i], now); s.protection != nil {
			s.weight.AtMost = min(s.weight.AtMost, risk.StepUp)
			break
		}
	}
	return s
}

// mayBind reports whether a listing in force comes from an authority, and no complaint keeps it from denying.
func mayBind(detail *risk.ListingDetail, now int64) bool {
	return isFromAuthority(detail) && detail.Body.Part != risk.CaseRoleVictim &&
		detail.ActiveAt(now) && capByComplaint(&detail.Listing, now) == risk.Deny
}

// capByComplaint returns deny if the listing has neither a ruling nor an overdue complaint.
func capByComplaint(l *risk.Listing, now int64) risk.Advice {
	ceiling := max(cmp.Or(l.Dispute.AtMost, risk.Deny), risk.Observe)
	if l.IsLimitedToStepUpAt(now) {
		return min(ceiling, risk.StepUp)
	}
	return ceiling
}

func appliesIn(detail *risk.ListingDetail, phase risk.Phase) bool {
	return detail.Body.Phases == 0 || detail.Body.Phases&(1<<phase) != 0
}

// capListing returns the weight behind a listing in force. Its AtMost is the listing's cap: the strictest advice that
// it may cause, by itself or through a rule. A listing that does not apply has the cap allow.
func (v *View) capListing(detail *risk.ListingDetail, s *subjectStanding) risk.Weight {
	support := s.weight
	switch {
	case detail.Body.Part == risk.CaseRoleVictim: // victims are warned, and need no confirmation
		support = risk.Weight{AtMost: risk.StepUp}
	case !detail.Corroborates():
		support = v.Weigh(s.now, []*risk.ListingDetail{detail})
	}
	isBinding := support.AtMost == risk.Deny && mayBind(detail, s.now)
	if !appliesIn(detail, s.phase) || s.isOverridden && !isBinding {
		return risk.Weight{AtMost: risk.Allow}
	}
	if s.protection != nil && !isBinding || detail.IsTentative() || detail.Listing.IsMerchantLink() {
		support.AtMost = min(support.AtMost, risk.StepUp)
	}
	if s.sparesRefund(detail) {
		support.AtMost = min(support.AtMost, risk.Observe)
	}
	// A link shares the complaints about its source.
	support.AtMost = min(support.AtMost, capByComplaint(&detail.Listing, s.now), capByComplaint(&detail.Report().Listing, s.now))
	return support
}

// adviceOf returns the advice that a listing's reporter recommends, up to the listing's cap.
func adviceOf(detail *risk.ListingDetail, ceiling risk.Advice) risk.Advice {
	return min(max(risk.Allow, detail.Body.Action), ceiling)
}

// StrictestAdvice returns the strictest advice that one token's listings can cause in any phase. It
// ignores rules and exceptions. The slice listings must contain every listing of the token, in any
// state.
func (v *View) StrictestAdvice(kind risk.Kind, token risk.Token, listings []*risk.ListingDetail, now int64) risk.Advice {
	strictest := risk.Allow
	if len(listings) == 0 {
		return strictest
	}
	tokens := []risk.TokenLookup{{Kind: kind, Scope: listings[0].Listing.Item.Scope, Token: token}}
	dependsOnPhase := slices.ContainsFunc(listings, func(detail *risk.ListingDetail) bool { return detail.Body.Phases != 0 })
	for phase := risk.PhasePre; phase < risk.Phases; phase++ {
		standing := v.standingOf(tokens, listings, false, phase, now)
		for _, detail := range listings {
			if detail.ActiveAt(now) {
				strictest = max(strictest, adviceOf(detail, v.capListing(detail, &standing).AtMost))
			}
		}
		if !dependsOnPhase {
			break
		}
	}
	return strictest
}
