package risk

import "testing"

func TestPolicyNeedsTheNextVersion(t *testing.T) {
	network := newProtocol2Network(t)
	p := *DefaultPolicy()
	if got, err := LoadPolicy(network.state); err != nil || got.Version != 0 || got.Deny != p.Deny {
		t.Fatalf("before any was set %+v is in force, %v", got, err)
	}
	p.Version, p.Deny = 2, 700
	network.mustRefuse(network.command(hub, 2, &SetPolicy{Policy: p}), nil, BadField)
	p.Version = 1
	network.mustAccept(network.command(hub, 2, &SetPolicy{Policy: p}), nil)
	network.mustRefuse(network.command(hub, 2, &SetPolicy{Policy: p}), nil, BadField) // as if two persons change it at the same time
	if got, err := LoadPolicy(network.state); err != nil || got.Version != 1 || got.Deny != 700 || len(got.Cases) != len(p.Cases) {
		t.Errorf("policy %+v is in force, %v", got, err)
	}
}

func TestInvalidPolicyIsRefused(t *testing.T) {
	for what, change := range map[string]func(*Policy){
		"a share over the whole":            func(p *Policy) { p.Kinds[KindIP] = 1001 },
		"more proof weighs less":            func(p *Policy) { p.Tiers[2] = p.Tiers[1] - 1 },
		"deny before hold":                  func(p *Policy) { p.Deny = p.Hold - 1 },
		"hold before step up":               func(p *Policy) { p.Hold = p.StepUp - 1 },
		"nothing is enough to stop":         func(p *Policy) { p.StepUp, p.Hold = 0, 0 },
		"no fading":                         func(p *Policy) { p.Fade = 0 },
		"no trust in anybody new":           func(p *Policy) { p.Trust = 0 },
		"a case without days":               func(p *Policy) { p.Cases[0].Days = 0 },
		"a code twice":                      func(p *Policy) { p.Cases[1].Code = p.Cases[0].Code },
		"codes that are not in their order": func(p *Policy) { p.Cases[0], p.Cases[1] = p.Cases[1], p.Cases[0] },
	} {
		t.Run(what, func(t *testing.T) {
			network := newProtocol2Network(t)
			p := *DefaultPolicy()
			p.Version = 1
			change(&p)
			network.mustRefuse(network.command(hub, 2, &SetPolicy{Policy: p}), nil, BadField)
		})
	}
}

// A reporter's own reports are counted, and so are the wrong ones, whoever has found the error.
func TestOutcomesOfReportsAreCounted(t *testing.T) {
	network := newProtocol2Network(t)
	var reports []report
	for n := range uint64(6) {
		reports = append(reports, reportOn(KindMerchant, n, network.now))
	}
	reports[5].item.Origin = OriginNamed(OriginCopy, "a list")
	leaf := uint64(len(network.log))
	network.publish(acquirer, 1, reports...)
	network.publish(acquirer, 1, reports...) // unchanged
	network.lift(acquirer, ListingID{leaf, 0}, LiftWrongReport)
	network.lift(hub, ListingID{leaf, 1}, LiftWrongReport)
	network.lift(acquirer, ListingID{leaf, 2}, LiftWithdrawn)
	network.lift(hub, ListingID{leaf, 5}, LiftWrongReport)
	got, err := LoadReputation(network.state, acquirer.id)
	if err != nil || got.Reported != 5 || got.Errors != 3 {
		t.Errorf("%+v, %v; want 5 reported and 3 errors", got, err)
	}
	if got, err := LoadReputation(network.state, hub.id); err != nil || got.Reported != 0 || got.Errors != 0 {
		t.Errorf("of the hub: %+v, %v", got, err)
	}
}

// Under protocol 1 nothing is counted. Otherwise existing ledgers would lead to another state.
func TestNothingIsCountedUnderProtocol1(t *testing.T) {
	network := newTestNetwork(t)
	leaf := uint64(len(network.log))
	network.publish(acquirer, 1, reportOn(KindMerchant, 1, network.now))
	network.lift(acquirer, ListingID{leaf, 0}, LiftWrongReport)
	if raw, err := network.state.Record((&Reputation{Reporter: acquirer.id}).key()); raw != nil || err != nil {
		t.Errorf("there is a record: %x, %v", raw, err)
	}
}
