package check

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/risknet/risknet/internal/testkit/tier"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/duty"
)

var lawWorlds = flag.Int("worlds", tier.Count(4, 40), "the number of random rule sets on which TestLaws tries each law")

// TestLaws asserts the laws of docs/integrate/answer.md on random listings, rules and own controls.
func TestLaws(t *testing.T) {
	for seed := range uint64(*lawWorlds) {
		random := rand.New(rand.NewPCG(seed, 11))
		w := newWorld(t, random, risk.ProtocolVersion)
		for range 60 {
			l := lawTest{w, random, seed}
			s := randomSituation(random)
			l.floorForListings(s)
			l.floorForRulesAndFaults(s)
			l.ceiling(s)
			l.secrecy(s)
			l.prediction(s)
			l.verification(s)
			l.releasedClient(s)
		}
	}
}

type lawTest struct {
	*world
	random *rand.Rand
	seed   uint64
}

func (l lawTest) fail(law string, s situation, before, after *risk.Verdict) {
	l.t.Helper()
	listings := ""
	for _, d := range s.listings {
		item := &d.Listing.Item
		listings += fmt.Sprintln(d.Listing.ID, item.Kind, item.List, d.Body.Part, d.Body.Action, item.Origin.Kind, "level", item.Level,
			"tier", d.Body.Tier, "by", d.Listing.Reporter[0], "phases", d.Body.Phases, "ruling", d.Listing.Dispute.AtMost, d.Listing.Dispute.Late)
	}
	l.t.Fatalf("seed %d: %s\n%s%s%v\nbefore: %safter: %s", l.seed, law, l.text, listings, s.payment, describeDecision(before), describeDecision(after))
}

// dutiesOf reads a verdict as the manual tells a payment system to.
func dutiesOf(v *risk.Verdict) duty.Set {
	duties := duty.Of(v.Advice) | duty.Of(v.Settlement)
	if v.Advice == risk.Limit && slices.ContainsFunc(v.Reasons, asksForStepUp) {
		duties |= duty.Verify
	}
	return duties
}

func asksForStepUp(r risk.Reason) bool { return r.Advice == risk.StepUp && !r.IsSatisfied }

func (l lawTest) floorForListings(s situation) {
	subject := l.random.IntN(len(situationKeys))
	more := s.with(randomListing(l.random, situationKeys[subject]))
	before, after := l.check(s), l.check(more)
	lost := dutiesOf(before) &^ dutiesOf(after)
	// A merchant's listing may rise from step_up to advice about funds, and the rules that it capped rise with it.
	hasNotRisen := func(old risk.Reason) bool {
		return asksForStepUp(old) && !slices.ContainsFunc(after.Reasons, func(r risk.Reason) bool {
			return r.Rule == old.Rule && r.Listing == old.Listing && r.Advice.IsAboutMoney()
		})
	}
	if isMerchant := subject == 0; isMerchant && !slices.ContainsFunc(before.Reasons, hasNotRisen) {
		lost &^= duty.Verify
	}
	if lost != 0 {
		l.fail("a listing removes a duty", more, before, after)
	}
}

func (l lawTest) floorForRulesAndFaults(s situation) {
	more := s
	switch l.random.IntN(5) {
	case 0:
		more.hubRules = 1
	case 1:
		more.ownRules = 1
	case 2:
		more.isStale = true
	case 3:
		more.isUnreadable = true
	default:
		more.ownList = append(slices.Clone(s.ownList), randomControl(l.random, pickDuty(l.random)))
	}
	if before, after := l.check(s), l.check(more); dutiesOf(before)&^dutiesOf(after) != 0 {
		l.fail("a rule, a fault or an own list removes a duty", more, before, after)
	}
}

func (s situation) without(isRemoved func(risk.ListingDetail) bool) situation {
	all := s.listings
	s.listings = nil
	for _, listing := range all {
		if !isRemoved(listing) {
			s = s.with(listing)
		}
	}
	return s
}

func (l lawTest) ceiling(s situation) {
	key := pick(l.random, situationKeys...)
	added, ceiling := randomListing(l.random, key), risk.StepUp
	added.Body.Part = risk.CaseRoleSuspect
	s.payment.Channel = pick(l.random, s.payment.Channel, "misspelled")
	switch l.random.IntN(7) {
	case 0:
		added.ByHub, added.Body.Tier, ceiling = false, 0, risk.Observe
	case 1:
		added.Body.Phases, ceiling = 1<<risk.PhasePost, risk.Allow
	case 2:
		ceiling = pick(l.random, risk.Observe, risk.StepUp)
		added.Listing.Dispute.AtMost = ceiling
	case 3:
		added.Listing.Dispute.Late = 1
	case 4:
		added.Listing.Dispute.Victim = true
	case 5:
		added.ByHub, added.Listing.Item.Code = false, 46 // a single report
	default:
		added.ByHub, s.protected = false, []Key{key}
	}
	if ceiling == risk.StepUp { // otherwise it may corroborate the subject's other listings
		s = s.without(func(d risk.ListingDetail) bool { return d.Body.Token == key.Token })
	}
	more := s.with(added)
	if slices.Contains(s.protected, key) {
		added.Listing.Reporter = risk.ID{7}
		more = more.with(added)
	}
	before, after := l.check(s), l.check(more)
	if dutiesOf(after)&^dutiesOf(before)&^duty.Of(ceiling) != 0 {
		l.fail("a listing exceeds its cap of "+ceiling.String(), more, before, after)
	}
}

func (l lawTest) secrecy(s situation) {
	s.exceptions = nil // an authority's secret listing would void an exception, and so bring back public listings
	public := l.check(s.without(func(d risk.ListingDetail) bool { return risk.IsSecretRisk(uint32(d.Listing.Item.Code)) }))
	all := l.check(s)
	for _, r := range all.Reasons {
		isRule := r.Subject == noSubject && r.Advice > risk.Allow
		needsSecret := isRule && !slices.ContainsFunc(public.Reasons, func(other risk.Reason) bool { return other.Rule == r.Rule })
		if needsSecret && (!risk.IsSecretRisk(uint32(r.Code)) || r.PublicText != "") {
			l.fail("rule "+r.Rule+" reveals a secret listing", s, public, all)
		}
	}
}

func (l lawTest) prediction(s situation) {
	more, id := s, "own/extra"
	more.ownRules = 1
	before, after := l.check(s), l.check(more)
	if slices.ContainsFunc(before.Reasons, func(r risk.Reason) bool { return r.IsSatisfied || r.Limit.IsSet }) {
		return // see TestBrakeCountsPaymentsThatGainADuty
	}
	if l.random.IntN(2) == 0 && !slices.ContainsFunc(before.Reasons, func(r risk.Reason) bool { return r.IsOwn }) {
		more.hubRules, more.ownRules, id = 1, 0, "extra"
		after = l.check(more)
	}
	isIgnored := s.isStale || s.isUnreadable ||
		slices.ContainsFunc(before.Reasons, func(r risk.Reason) bool { return r.Subject != noSubject && r.Advice > risk.Observe })
	var want []string
	if !isIgnored && dutiesOf(after)&^dutiesOf(before) != 0 {
		want = []string{id}
	}
	if !slices.Equal(l.braked, want) {
		l.fail(fmt.Sprintf("the brake counts %v, want %v", l.braked, want), more, before, after)
	}
}

func (l lawTest) verification(s situation) {
	s.isVerified = false
	before := l.check(s)
	s.isVerified = true
	after := l.check(s)
	want := dutiesOf(before)
	isDemanded := slices.ContainsFunc(before.Reasons, func(r risk.Reason) bool { return r.Rule == risk.ReasonOverride && asksForStepUp(r) })
	isSatisfiable := before.Advice != risk.Deny && !s.isStale && !s.isUnreadable && !isDemanded
	if isSatisfiable {
		want &^= duty.Verify
	}
	if dutiesOf(after) != want || isSatisfiable && slices.ContainsFunc(after.Reasons, asksForStepUp) {
		l.fail("an identity check must satisfy step_up, and nothing else", s, before, after)
	}
}

// releasedClient recomputes the advice as clients up to v0.6.0 do after a failover.
func (l lawTest) releasedClient(s situation) {
	s.isForeign = true
	v := l.check(s)
	var measures risk.Measures
	for _, r := range v.Reasons {
		measures.AddReason(r.Advice, r.AppliesToPayer)
	}
	if measures.Advice() != v.Advice {
		l.fail("a released client computes "+measures.Advice().String(), s, v, v)
	}
}
