package check

import (
	"testing"
	"time"

	"github.com/risknet/risknet/risk"
)

const denyListedRules = `
name: hard
on_error: {pre: step_up, in: step_up, post: observe}
rules:
  - {id: listed, phase: in, when: "any.listed || any.black || any.level == 1 || any.reporters > 0 || 1004 in any.codes", advice: deny, reason: {en: Listed., zh: 名单。}}
  - {id: mule, phase: in, when: "4 in payee.codes && !payee.victim", advice: deny, reason: {en: A mule., zh: 赃款。}}
`

// listWithReporters returns a function that blacklists k once per template, each time with a
// different reporter. The templates supply the code, the role and the advice.
func listWithReporters(k Key, templates ...risk.ListingDetail) func(map[Key][]risk.ListingDetail) {
	return func(byKey map[Key][]risk.ListingDetail) {
		for i, template := range templates {
			listing := authorityListing(k, uint64(i+1))
			listing.Listing.Reporter, listing.Listing.Item.Code, listing.Body.Part = risk.ID{byte(i + 1)}, template.Listing.Item.Code, template.Body.Part
			if template.Body.Action != 0 {
				listing.Body.Action = template.Body.Action
			}
			byKey[k] = append(byKey[k], listing)
		}
	}
}

func newListing(code uint16, part risk.CaseRole, advice risk.Advice) risk.ListingDetail {
	return risk.ListingDetail{Listing: risk.Listing{Item: risk.Item{Code: code}}, Body: risk.ListingBody{Part: part, Action: advice}}
}

func TestVictimsAreWarnedAndNotRefused(t *testing.T) {
	victimListing := newListing(1004, risk.CaseRoleVictim, risk.Deny)
	for name, c := range map[string]struct {
		listings   []risk.ListingDetail
		wantAdvice risk.Advice
		wantVictim bool
		wantListed bool
	}{
		"a victim on one list":                    {[]risk.ListingDetail{victimListing}, risk.StepUp, true, false},
		"a victim on three lists":                 {[]risk.ListingDetail{victimListing, victimListing, newListing(1010, risk.CaseRoleVictim, risk.Deny)}, risk.StepUp, true, false},
		"a victim under a risk code for suspects": {[]risk.ListingDetail{newListing(4, risk.CaseRoleVictim, risk.Deny)}, risk.StepUp, true, false},
		"a victim, and a suspect on another list": {[]risk.ListingDetail{victimListing, newListing(4, risk.CaseRoleSuspect, risk.Observe)}, risk.Deny, false, true},
		"a suspect, and a victim on another list": {[]risk.ListingDetail{newListing(4, risk.CaseRoleSuspect, risk.Observe), victimListing}, risk.Deny, false, true},
		// Risk type 1013 is one of the types that apply only to persons.
		"a suspect with a person's risk type":          {[]risk.ListingDetail{newListing(1013, risk.CaseRoleSuspect, risk.Observe)}, risk.Deny, false, true},
		"a suspect, and a victim of another risk type": {[]risk.ListingDetail{newListing(4, risk.CaseRoleSuspect, risk.Observe), newListing(99, risk.CaseRoleVictim, risk.Deny)}, risk.Deny, false, true},
		"a suspect on one list, and a victim on two":   {[]risk.ListingDetail{victimListing, newListing(99, risk.CaseRoleVictim, risk.Deny), newListing(4, risk.CaseRoleSuspect, risk.Observe)}, risk.Deny, false, true},
	} {
		source, k := newTestSource(), Key{risk.KindCard, risk.Token{7}}
		checker := newChecker(t, source, 0, Config{Members: 1000, MaxAge: time.Hour})
		batch := source.write(listWithReporters(k, c.listings...), []Key{k}, nil)
		batch.Rules = []RuleSet{{1, []byte(denyListedRules)}}
		checker.ApplyBatch(batch)
		q := queryFor(k)
		q.Payment.Phase = risk.PhaseIn
		if v := mustCheck(t, checker, q); v.Advice != c.wantAdvice {
			t.Errorf("%s: got %s, want %s; reasons %+v", name, v.Advice, c.wantAdvice, v.Reasons)
		}
		if got := q.Facts().ByRole[risk.RolePayee].Victim; got != c.wantVictim {
			t.Errorf("%s: got payee.victim = %t, want the opposite", name, got)
		}
		for _, attempt := range []string{"first", "second"} {
			if got := queryMembership(t, checker, queryFor(k)); got != c.wantListed {
				t.Errorf("%s, %s lookup: got member = %t, want the opposite", name, attempt, got)
			}
		}
	}
}
