package risk

import (
	"fmt"
	"testing"
)

// restNetwork is a network with five extra members, the first of which has reported a terminal.
// Once three institutions find the terminal clean, its listing is "at rest" and stops no payments.
type restNetwork struct {
	*testNetwork
	members []actor
	listing ListingID
	report  report
}

// restMembers are extra members whose keys the tests can sign with.
var restMembers = func() (members []actor) {
	for n := range 5 {
		a := actorNamed(fmt.Sprintf("member %d", n), "1")
		privateKeys[publicOf(a.keys[0]).ID()] = a.keys[0]
		members = append(members, a)
	}
	return members
}()

func newRestNetwork(t *testing.T) *restNetwork {
	network := &restNetwork{testNetwork: newNetworkAtNewestProtocol(t), members: restMembers}
	p := *PolicyOf(ProtocolVersion)
	p.Version, p.RestThreshold = 1, 3 // how many institutions must find the terminal clean
	network.mustAccept(network.command(hub, 2, &SetPolicy{Policy: p}), nil)
	for _, a := range restMembers {
		network.mustAccept(network.command(hub, 2, &Admit{Reporter: a.id, Role: RoleMember, Keys: a.publicKeys()}), nil)
	}
	network.report = reportOn(KindTerminal, 7, network.now)
	network.report.item.Code, network.report.body.Tier, network.report.body.OccurredFrom = codeCounterfeitUse, 2, network.now-day
	network.publish(network.members[0], 1, network.report)
	network.listing = ListingID{Leaf: network.lastLeaf()}
	return network
}

// sendFinding sends a finding about the terminal's listing, and returns its outcome.
func (network *restNetwork) sendFinding(author actor, result FindingResult) Outcome {
	network.t.Helper()
	return network.mustAccept(network.command(author, 1, &Findings{List: []Finding{{network.listing, result}}}), nil).Outcomes[0]
}

// strictestAdvice returns the strictest advice of the terminal's listings.
func (network *restNetwork) strictestAdvice() Advice {
	network.t.Helper()
	policy, err := LoadPolicy(network.state)
	if err != nil {
		network.t.Fatal(err)
	}
	l := network.testNetwork.listing(network.listing)
	return policy.Weigh(network.now, []*ListingDetail{{Listing: *l, Body: network.report.body}}).AtMost
}

func TestCleanFindingsPutListingAtRest(t *testing.T) {
	network := newRestNetwork(t)
	if out := network.sendFinding(network.members[0], FoundClean); out.Refusal != NotPermitted {
		t.Errorf("finding on the reporter's own listing: got %+v, want not_permitted", out)
	}
	for n, member := range []int{1, 1, 2, 1, 2} {
		network.sendFinding(network.members[member], FoundClean)
		if got := network.strictestAdvice(); got != StepUp {
			t.Fatalf("after %d findings of only two institutions: got advice %s", n+1, got)
		}
	}
	network.sendFinding(network.members[3], FoundClean)
	if got := network.strictestAdvice(); got != Observe {
		t.Fatalf("after the findings of three institutions: got advice %s", got)
	}
	network.sendFinding(network.members[3], FoundCorrect) // the member changes its finding
	if got := network.strictestAdvice(); got != StepUp {
		t.Errorf("after one of the three has changed its finding: got advice %s", got)
	}
	network.sendFinding(network.members[4], FoundClean)
	if got := network.strictestAdvice(); got != Observe {
		t.Fatalf("after the finding of a replacement institution: got advice %s", got)
	}
	network.now += day
	network.report.body.OccurredTo, network.report.item.SourceDate = network.now, network.now
	network.publish(network.members[0], 1, network.report)
	if got := network.strictestAdvice(); got != StepUp {
		t.Errorf("after the next fraud: got advice %s", got)
	}
	network.now += day
	for _, member := range network.members[1:4] {
		if out := network.sendFinding(member, FoundClean); out.Status != Noted {
			t.Errorf("after the next fraud, an institution cannot repeat its finding: %+v", out)
		}
	}
	if got := network.strictestAdvice(); got != Observe {
		t.Errorf("after the next fraud and three new findings: got advice %s", got)
	}
}

func TestCleanFindingRejectsOtherCodes(t *testing.T) {
	network := newRestNetwork(t)
	network.report.item.Code = 28
	network.publish(network.members[0], 1, network.report)
	network.listing = ListingID{Leaf: network.lastLeaf()}
	if out := network.sendFinding(network.members[1], FoundClean); out.Refusal != BadField {
		t.Errorf("clean finding on a skimming point: got %+v, want bad_field", out)
	}
}

func TestRestNeedsProtocol8(t *testing.T) {
	network := newTestNetwork(t)
	network.raiseProtocol(firstProtocolWithRest - 1)
	p := *PolicyOf(firstProtocolWithRest - 1)
	p.Version, p.RestThreshold = 1, 3
	if res := network.signAndApply(network.command(hub, 2, &SetPolicy{Policy: p}), nil); refusalKindOf(res) != Malformed || res.Leaf {
		t.Errorf("got %+v, want Malformed and no ledger entry, as on nodes of protocol 7", res)
	}
	r := reportOn(KindTerminal, 7, network.now)
	r.item.Code = codeCounterfeitUse
	network.publish(acquirer, 1, r)
	res := network.mustAccept(network.command(wallet, 1, &Findings{List: []Finding{{ListingID{Leaf: network.lastLeaf()}, FoundClean}}}), nil)
	if res.Outcomes[0].Refusal != BadField {
		t.Errorf("got %+v, want BadField, as on nodes of protocol 7", res.Outcomes[0])
	}
}

func TestPolicyRejectsInvalidRest(t *testing.T) {
	for _, rest := range []uint16{1, 2, 256} {
		p := *PolicyOf(ProtocolVersion)
		if p.RestThreshold = rest; p.Check() == nil {
			t.Errorf("rest %d is accepted", rest)
		}
	}
}

// If the policy enables RestThreshold, reports about places where cards are skimmed (28) or stolen cards are
// used (44) justify at most step_up. An authority's report is exempt.
func TestFraudLocationsAreCappedAtStepUp(t *testing.T) {
	authority := func(s *ListingDetail) { s.ByHub, s.Listing.Item.Origin = true, OriginNamed(OriginAuthority, "a court") }
	for name, c := range map[string]struct {
		reports                       []testReport
		wantWithoutRest, wantWithRest Advice
	}{
		"three institutions":         {[]testReport{{by: "a", tier: 2, code: 44}, {by: "b", tier: 2, code: 44}, {by: "c", tier: 2, code: 28}}, Deny, StepUp},
		"an authority":               {[]testReport{{by: "a", tier: 2, code: 44}, {by: "hub", tier: 2, code: 44, change: authority}}, Deny, Deny},
		"two more with another code": {[]testReport{{by: "a", tier: 2, code: 44}, {by: "b", tier: 2, code: 3}, {by: "c", tier: 2, code: 3}}, Deny, Deny},
		"one more with another code": {[]testReport{{by: "a", tier: 2, code: 44}, {by: "b", tier: 2, code: 3}}, Deny, StepUp},
		"a complicit merchant":       {[]testReport{{by: "a", tier: 2, code: 7}, {by: "b", tier: 2, code: 7}}, Deny, Deny},
		"one tier 1 report":          {[]testReport{{by: "a", tier: 1, code: 44}}, Observe, Observe},
	} {
		var listings []*ListingDetail
		for _, r := range c.reports {
			listings = append(listings, r.listingDetail())
		}
		p := DefaultPolicy()
		if got := p.Weigh(foundingTime+10*day, listings).AtMost; got != c.wantWithoutRest {
			t.Errorf("%s without rest: %s, want %s", name, got, c.wantWithoutRest)
		}
		p.RestThreshold = 3
		if got := p.Weigh(foundingTime+10*day, listings).AtMost; got != c.wantWithRest {
			t.Errorf("%s with rest: %s, want %s", name, got, c.wantWithRest)
		}
	}
}
