package check

import (
	"slices"

	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
)

// addMatching adds the listings that apply to a token: they have its kind and scope, and their data
// may be used for the purpose of the check. The listings in force are added to w.inForce. All
// listings are added to w.matching, because ended ones still show when a case (the listings of one
// report) began. Listings that were already found by another token of the subject are left out.
func (w *workspace) addMatching(asked *risk.TokenLookup, list []risk.ListingDetail, purpose risk.Purpose, subject, first int) {
	for i := range list {
		s := &list[i]
		it := &s.Listing.Item
		if it.Kind != asked.Kind || it.Scope != asked.Scope || s.Body.Purposes&purpose == 0 {
			continue
		}
		known := func(o *risk.ListingDetail) bool { return o.Listing.ID == s.Listing.ID }
		if slices.ContainsFunc(w.matching, known) {
			continue
		}
		w.matching = append(w.matching, s)
		if s.ActiveAt(w.now) {
			w.inForce = append(w.inForce, subjectListing{s, subject})
		}
	}
}

// weighListings turns a subject's listings into reasons. It also turns them into facts for the rules,
// unless an exception replaces them. If an authority's listing allows the advice deny, neither an
// exception nor a protection weakens the listings.
func (w *workspace) weighListings(s *Subject, first int, isReplaced bool) {
	found := w.inForce[first:]
	if len(found) > 0 {
		weight := w.view.policy.Weigh(w.now, w.matching)
		hard := weight.Authority && weight.AtMost == risk.Deny
		isProtected := false
		if p := w.findProtection(s); p != nil && !hard {
			isProtected = true
			weight.AtMost = min(weight.AtMost, risk.StepUp)
			w.addReason(protectedReason(p, found[0].subject))
		}
		w.verdict.Listed = true
		if slices.ContainsFunc(found, func(f subjectListing) bool { return f.Body.Part != risk.CaseRoleVictim }) {
			w.verdict.Weights = append(w.verdict.Weights, risk.SubjectWeight{Subject: found[0].subject, Weight: weight})
			if s.isOnPayeesSide() && !isProtected && (!isReplaced || hard) {
				w.weighPrepayments(weight.AtMost)
			}
		}
		for _, f := range found {
			advice := risk.Allow
			if !isReplaced || hard {
				advice = adviceOf(f.ListingDetail, w.now, w.phase, weight.AtMost)
				w.addListing(s, f.ListingDetail, advice, &weight)
			}
			w.addReason(listingReason(f, s.Role, advice, weight.StateOf(f.ListingDetail, w.now)))
		}
	}
	clear(w.matching)
	w.matching = w.matching[:0]
}

// StrictestAdvice returns the strictest advice that a check can have in any phase because of the listings
// of one token, before rules and exceptions. all must have all listings of the token, in every
// state.
func (v *View) StrictestAdvice(kind risk.Kind, token risk.Token, all []*risk.ListingDetail, now int64) risk.Advice {
	weight := v.policy.Weigh(now, all)
	hardest := risk.Allow
	for _, s := range all {
		if !s.ActiveAt(now) {
			continue
		}
		most := weight.AtMost
		asked := risk.TokenLookup{Kind: kind, Scope: s.Listing.Item.Scope, Token: token}
		if hard := weight.Authority && most == risk.Deny; !hard && v.protections.Lookup(&asked, now) != nil {
			most = min(most, risk.StepUp)
		}
		for phase := range risk.Phases {
			hardest = max(hardest, adviceOf(s, now, phase, most))
		}
	}
	return hardest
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

// addListing adds a listing to the facts about any subject, about the subject's role and about the kind
// of the listing. If the subject has another kind, it also adds the listing to the facts about that
// kind. An example is an e-mail address whose domain is listed.
func (w *workspace) addListing(s *Subject, st *risk.ListingDetail, advice risk.Advice, weight *risk.Weight) {
	w.hasTallies = true
	f, kind := &w.facts, st.Listing.Item.Kind
	if s.isOnPayeesSide() {
		w.payee.listedIdentifiers.Add(s.Role, kind)
		w.payee.listedIdentifiers.Add(s.Role, s.Kind)
	}
	w.addListingTo(&w.anyTally, &f.Any, st, advice, weight)
	w.addListingTo(&w.roleTallies[s.Role], &f.ByRole[s.Role], st, advice, weight)
	w.addListingTo(&w.kindTallies[kind], &f.ByKind[kind], st, advice, weight)
	if s.Kind != kind {
		w.addListingTo(&w.kindTallies[s.Kind], &f.ByKind[s.Kind], st, advice, weight)
	}
}

// addListingTo adds a listing to the facts about some subjects. If the listing is about a victim, it sets
// only a few facts, so that rules about suspects do not match. If the subject is a suspect too, the
// risk type of a victim does not protect it, because the starter rules ignore victims.
func (w *workspace) addListingTo(t *tally, about *rules.SubjectFacts, st *risk.ListingDetail, advice risk.Advice, weight *risk.Weight) {
	about.Listed = true
	about.Advice = max(about.Advice, advice)
	if st.Body.Part == risk.CaseRoleVictim {
		about.AtMost = max(about.AtMost, risk.StepUp)
		t.victim = t.victim || !risk.IsVictimType(st.Listing.Item.Code)
		about.Victim = t.victim || !about.Suspect
		return
	}
	about.AtMost = max(about.AtMost, weight.AtMost)
	t.addSuspect(about, st)
	about.Victim = t.victim
	about.Own = about.Own || st.Listing.Reporter == w.checker.config.Self
	about.Authority = about.Authority || weight.Authority
	about.Confidence = max(about.Confidence, int(weight.Confidence))
	about.Origins = max(about.Origins, weight.Origins)
}

// adviceOf returns the advice of a listing in a phase. It is the advice that the reporter wants,
// but not stricter than most. For a victim it is at most step_up, because a victim must be warned
// and not refused.
func adviceOf(s *risk.ListingDetail, now int64, phase risk.Phase, most risk.Advice) risk.Advice {
	if s.Body.Phases != 0 && s.Body.Phases&(1<<phase) == 0 {
		return risk.Allow
	}
	if s.Body.Part == risk.CaseRoleVictim {
		most = risk.StepUp
	}
	if s.Listing.IsLimitedToStepUpAt(now) {
		most = min(most, risk.StepUp)
	}
	return min(max(risk.Allow, s.Body.Action), most)
}
