package check

import (
	"slices"

	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
)

// collectMatchingListings collects the listings that match the token's kind and scope and may be used for the
// check's purpose. It adds all of them to w.matching, because even an ended listing shows when its
// case began. It adds those in force to w.inForce as well. Listings already found through another
// of the subject's tokens are skipped.
func (w *workspace) collectMatchingListings(lookup *risk.TokenLookup, list []risk.ListingDetail, purpose risk.Purpose, subject, first int) {
	for i := range list {
		detail := &list[i]
		item := &detail.Listing.Item
		if item.Kind != lookup.Kind || item.Scope != lookup.Scope || detail.Body.Purposes&purpose == 0 {
			continue
		}
		isSameListing := func(o *risk.ListingDetail) bool { return o.Listing.ID == detail.Listing.ID }
		if slices.ContainsFunc(w.matching, isSameListing) {
			continue
		}
		w.matching = append(w.matching, detail)
		if detail.ActiveAt(w.now) {
			w.inForce = append(w.inForce, subjectListing{detail, subject})
		}
	}
}

// weighListings turns a subject's listings into reasons. It also turns them into facts for the
// rules, unless an exception overrides the listings. If an authority's listing is strong enough
// for deny, exceptions and protections cannot weaken the result.
func (w *workspace) weighListings(s *Subject, firstInForce int, isOverridden bool) {
	found := w.inForce[firstInForce:]
	if len(found) > 0 {
		weight := w.view.policy.Weigh(w.now, w.matching)
		authorityMayDeny := weight.Authority && weight.AtMost == risk.Deny
		isProtected := false
		if p := w.findProtection(s); p != nil && !authorityMayDeny {
			isProtected = true
			weight.AtMost = min(weight.AtMost, risk.StepUp)
			w.addReason(protectedReason(p, found[0].subject))
		}
		w.verdict.Listed = true
		if slices.ContainsFunc(found, func(f subjectListing) bool { return f.Body.Part != risk.CaseRoleVictim }) {
			w.verdict.Weights = append(w.verdict.Weights, risk.SubjectWeight{Subject: found[0].subject, Weight: weight})
			if s.isOnPayeesSide() && !isProtected && (!isOverridden || authorityMayDeny) {
				w.weighPrepayments(weight.AtMost)
			}
		}
		// Rules have one limit for all listings of a subject. So they must not see a listing that is too weak to stop
		// a payment beside one that is not, or it would borrow that limit.
		hidesWeak := len(found) > 1 && slices.ContainsFunc(found, func(f subjectListing) bool {
			return w.view.supportFor(f.ListingDetail, weight, w.now).AtMost > risk.Observe
		})
		for _, f := range found {
			advice := risk.Allow
			if !isOverridden || authorityMayDeny {
				support := w.view.supportFor(f.ListingDetail, weight, w.now)
				if isProtected {
					support.AtMost = min(support.AtMost, risk.StepUp)
				}
				advice = adviceOf(f.ListingDetail, w.now, w.phase, support.AtMost)
				if !hidesWeak || support.AtMost > risk.Observe || f.Body.Part == risk.CaseRoleVictim {
					w.addListing(s, f.ListingDetail, advice, &support)
				}
			}
			w.addReason(listingReason(f, s.Role, advice, weight.StateOf(f.ListingDetail, w.now)))
		}
	}
	clear(w.matching)
	w.matching = w.matching[:0]
}

// supportFor returns the weight behind one listing, given the total weight of its subject's listings.
// If the hub has capped the listing after a complaint, the cap also limits the rules that depend on it.
func (v *View) supportFor(detail *risk.ListingDetail, total risk.Weight, now int64) risk.Weight {
	support := total
	if !detail.Corroborates() {
		support = v.policy.Weigh(now, []*risk.ListingDetail{detail})
	}
	if ruling := detail.Listing.Dispute.AtMost; ruling != 0 {
		support.AtMost = min(support.AtMost, max(ruling, risk.Observe))
	}
	return support
}

// StrictestAdvice returns the strictest advice that one token's listings can cause in any phase. It
// ignores rules and exceptions. The slice listings must contain every listing of the token, in any
// state.
func (v *View) StrictestAdvice(kind risk.Kind, token risk.Token, listings []*risk.ListingDetail, now int64) risk.Advice {
	weight := v.policy.Weigh(now, listings)
	strictest := risk.Allow
	for _, detail := range listings {
		if !detail.ActiveAt(now) {
			continue
		}
		maxAdvice := v.supportFor(detail, weight, now).AtMost
		lookup := risk.TokenLookup{Kind: kind, Scope: detail.Listing.Item.Scope, Token: token}
		if authorityMayDeny := weight.Authority && maxAdvice == risk.Deny; !authorityMayDeny && v.protections.Lookup(&lookup, now) != nil {
			maxAdvice = min(maxAdvice, risk.StepUp)
		}
		for phase := range risk.Phases {
			strictest = max(strictest, adviceOf(detail, now, phase, maxAdvice))
		}
	}
	return strictest
}

// findProtection returns the subject's protection that is in force, or nil.
func (w *workspace) findProtection(s *Subject) *risk.ProtectionDetail {
	for i := range s.Asked {
		if p := w.view.protections.Lookup(&s.Asked[i], w.now); p != nil {
			return p
		}
	}
	return nil
}

// addListing records a listing in three groups of facts: those for all subjects, for the subject's
// role, and for the listing's kind. If the subject's kind differs, as for an e-mail address whose
// domain is listed, the facts for that kind are updated too.
func (w *workspace) addListing(s *Subject, detail *risk.ListingDetail, advice risk.Advice, weight *risk.Weight) {
	w.hasTallies = true
	f, kind := &w.facts, detail.Listing.Item.Kind
	f.ByKind[kind].Present = true
	if s.isOnPayeesSide() {
		w.payee.listedIdentifiers.Add(s.Role, kind)
		w.payee.listedIdentifiers.Add(s.Role, s.Kind)
	}
	w.addListingTo(&w.anyTally, &f.Any, detail, advice, weight)
	w.addListingTo(&w.roleTallies[s.Role], &f.ByRole[s.Role], detail, advice, weight)
	w.addListingTo(&w.kindTallies[kind], &f.ByKind[kind], detail, advice, weight)
	if s.Kind != kind {
		w.addListingTo(&w.kindTallies[s.Kind], &f.ByKind[s.Kind], detail, advice, weight)
	}
}

// addListingTo records a listing in one group of facts. A victim's listing sets only a few facts,
// so that rules about suspects do not match.
//
// Some risk codes always describe a victim; see [risk.IsVictimType]. A listing with such a code sets
// facts.Victim only if the group has no suspect. Otherwise the suspect would escape rules that skip
// victims, as the starter rules shipped with risknet do.
func (w *workspace) addListingTo(t *tally, facts *rules.SubjectFacts, detail *risk.ListingDetail, advice risk.Advice, weight *risk.Weight) {
	facts.Listed = true
	facts.Advice = max(facts.Advice, advice)
	if detail.Body.Part == risk.CaseRoleVictim {
		facts.AtMost = max(facts.AtMost, risk.StepUp)
		t.victim = t.victim || !risk.IsVictimType(detail.Listing.Item.Code)
		facts.Victim = t.victim || !facts.Suspect
		return
	}
	facts.AtMost = max(facts.AtMost, weight.AtMost)
	t.addSuspect(facts, detail)
	facts.Victim = t.victim
	facts.Own = facts.Own || detail.Listing.Reporter == w.checker.config.Self
	facts.Authority = facts.Authority || weight.Authority
	facts.Confidence = max(facts.Confidence, int(weight.Confidence))
	facts.Origins = max(facts.Origins, weight.Origins)
}

// adviceOf returns a listing's advice for the given phase. This is the advice requested by the
// reporter, capped at maxAdvice. For a victim the cap is step_up, because victims should be warned
// rather than refused.
func adviceOf(detail *risk.ListingDetail, now int64, phase risk.Phase, maxAdvice risk.Advice) risk.Advice {
	if detail.Body.Phases != 0 && detail.Body.Phases&(1<<phase) == 0 {
		return risk.Allow
	}
	if detail.Body.Part == risk.CaseRoleVictim {
		maxAdvice = risk.StepUp
	}
	if detail.Listing.IsLimitedToStepUpAt(now) {
		maxAdvice = min(maxAdvice, risk.StepUp)
	}
	return min(max(risk.Allow, detail.Body.Action), maxAdvice)
}
