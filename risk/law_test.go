package risk

import (
	"testing"
)

func TestTheLastVoterStays(t *testing.T) {
	network := newTestNetwork(t)
	voters := func() uint16 {
		n, err := LoadNetwork(network.state)
		if err != nil {
			t.Fatal(err)
		}
		return n.Voters
	}
	put := func(i int, suffrage Suffrage) *Command { return network.command(hub, 1, newNodeRecord(i, suffrage)) }
	remove := func(i int) *Command { return network.command(hub, 1, &RemoveNode{Node: newNodeRecord(i, Voter).Node}) }
	network.mustAccept(put(1, Voter), nil)
	network.mustRefuse(remove(1), nil, NotPermitted)
	network.mustRefuse(put(1, NonVoter), nil, NotPermitted)
	network.mustAccept(put(2, NonVoter), nil)
	network.mustRefuse(remove(1), nil, NotPermitted)
	network.mustAccept(put(2, Voter), nil)
	network.mustAccept(put(2, Voter), nil) // an address may change without a vote
	if voters() != 2 {
		t.Fatalf("%d voters, want 2", voters())
	}
	network.mustAccept(put(1, NonVoter), nil)
	network.mustAccept(remove(1), nil)
	network.mustRefuse(remove(1), nil, NotFound)
	network.mustRefuse(remove(2), nil, NotPermitted)
	if voters() != 1 || network.state.count(TableNodes) != 1 {
		t.Fatalf("%d voters of %d nodes, want 1 of 1", voters(), network.state.count(TableNodes))
	}
}

func TestIncompleteNodeIsRefused(t *testing.T) {
	for name, change := range map[string]func(*NodeRecord){
		"no id":          func(p *NodeRecord) { p.Node = ID{} },
		"no name":        func(p *NodeRecord) { p.Name = "" },
		"no institution": func(p *NodeRecord) { p.Institution = "" },
		"no raft":        func(p *NodeRecord) { p.Raft = "" },
		"no api":         func(p *NodeRecord) { p.API = "" },
		"no http":        func(p *NodeRecord) { p.HTTP = "" },
		"no suffrage":    func(p *NodeRecord) { p.Suffrage = 0 },
	} {
		t.Run(name, func(t *testing.T) {
			network := newTestNetwork(t)
			p := newNodeRecord(1, Voter)
			change(p)
			network.mustRefuse(network.command(hub, 1, p), nil, BadField)
		})
	}
}

func TestTwoEpochsCanBeInUse(t *testing.T) {
	network := newTestNetwork(t)
	open := func(e Epoch) *Command {
		return network.command(hub, 2, &OpenEpoch{Epoch: e, Commitment: Hash{uint8(e)}})
	}
	end := func(e Epoch) *Command { return network.command(hub, 2, &CloseEpoch{Epoch: e}) }
	network.mustRefuse(end(1), nil, BadField)
	network.mustRefuse(open(1), nil, BadField)
	network.mustRefuse(open(3), nil, BadField)
	network.mustAccept(open(2), nil)
	network.mustRefuse(open(3), nil, TooMany)
	network.mustRefuse(end(2), nil, BadField)

	old, fresh := reportOn(KindPhone, 1, network.now), reportOn(KindPhone, 2, network.now)
	fresh.body.Epoch = 2
	for _, out := range network.publish(acquirer, 1, old, fresh).Outcomes {
		if out.Status != Created {
			t.Errorf("with two live epochs: %+v", out)
		}
	}
	network.mustAccept(end(1), nil)
	out := network.publish(acquirer, 1, old, fresh).Outcomes
	if out[0] != refusedWith(EpochClosed) || out[1].Status != Unchanged {
		t.Errorf("after the first was closed: %+v", out)
	}
	network.mustAccept(open(3), nil)
	if epochs, err := LoadEpochs(network.state); err != nil || len(epochs.Live) != 2 || epochs.Live[0].Epoch != 2 || epochs.Live[1].Commitment != (Hash{3}) {
		t.Errorf("the live epochs are %+v, %v", epochs, err)
	}
}

func TestProtocolsAreRaisedOneAtATime(t *testing.T) {
	network := newTestNetwork(t)
	network.mustRefuse(network.command(hub, 2, &RaiseProtocol{Version: 1}), nil, NothingToDo)
	network.mustRefuse(network.command(hub, 2, &RaiseProtocol{Version: 1 << 31}), nil, BadField)
}

func TestRuleSetsAreActivatedAndRolledBack(t *testing.T) {
	network := newTestNetwork(t)
	in := func(active uint32, states ...RuleSetState) {
		t.Helper()
		head, err := LoadRulesHead(network.state)
		if err != nil || head.Active != active || int(head.Last) != len(states) {
			t.Fatalf("the head is %+v, %v; want %d of %d", head, err, active, len(states))
		}
		for i, want := range states {
			if set, err := LoadRuleSet(network.state, uint32(i+1)); err != nil || set == nil || set.State != want {
				t.Fatalf("set %d is %+v, %v; want %s", i+1, set, err, want)
			}
		}
	}
	activate := func(v uint32) *Command { return network.command(hub, 1, &ActivateRules{Version: v}) }
	back := func(from uint32) *Command { return network.command(hub, 1, &RollbackRules{From: from}) }
	network.mustRefuse(activate(1), nil, NotFound)
	network.mustRefuse(back(0), nil, NotFound)
	first := publishRules(network, []byte("one"))
	if len(first.Outcomes) != 1 || first.Outcomes[0].Status != Kept {
		t.Fatalf("a rule set that was published: %+v", first.Outcomes)
	}
	publishRules(network, []byte("two"))
	in(0, RulesPublished, RulesPublished)
	network.mustAccept(activate(1), nil)
	network.mustRefuse(activate(1), nil, NothingToDo)
	network.mustRefuse(back(1), nil, NotFound)
	network.mustAccept(activate(2), nil)
	in(2, RulesSuperseded, RulesActive)
	network.mustRefuse(back(1), nil, NothingToDo)
	network.mustAccept(back(2), nil)
	in(1, RulesActive, RulesRolledBack)
	network.mustRefuse(back(2), nil, NothingToDo)
	network.mustAccept(activate(2), nil)
	in(2, RulesSuperseded, RulesActive)
}

func TestRuleSetMustMatchItsHash(t *testing.T) {
	network := newTestNetwork(t)
	body := bodyOf([]byte("one"))
	c := network.command(hub, 1, &PublishRules{Hash: sha([]byte("two"))}, Item{Op: ItemDocument, Commitment: body.Commit()})
	if res := network.mustRefuse(c, []Body{body}, BadField); !res.Leaf || len(network.state.bodies) != 0 {
		t.Errorf("a refused rule set: leaf %t, %d bodies", res.Leaf, len(network.state.bodies))
	}
}

// An erased body is an empty body with a salt of zeros. Only a replay may accept it as erased.
func TestNewCommandCannotHaveAnErasedBody(t *testing.T) {
	network := newTestNetwork(t)
	item, _ := newLiftItem(ListingID{Leaf: 1}, LiftWrongReport)
	erased := Body{}
	item.Commitment = erased.Commit()
	if res := network.mustRefuse(network.command(acquirer, 1, &Listings{}, item), []Body{erased}, BodyMismatch); res.Leaf {
		t.Error("it became a leaf")
	}
}

// All nodes could agree on a false outcome of an item whose body is deleted. A replay must still
// check the part of the item that is not encrypted.
func TestReplayChecksTheReadablePartOfAnErasedItem(t *testing.T) {
	network := newTestNetwork(t)
	mine, other := reportOn(KindPhone, 1, network.now), reportOn(KindPhone, 2, network.now)
	network.publish(acquirer, 1, mine)
	isCurrent := ListingID{Leaf: uint64(len(network.log) - 1)}
	network.publish(wallet, 1, mine)
	others := ListingID{Leaf: uint64(len(network.log) - 1)}
	network.publish(acquirer, 1, other)
	ended := ListingID{Leaf: uint64(len(network.log) - 1)}
	network.lift(acquirer, ended, LiftWithdrawn)
	if network.listing(others).Reporter != wallet.id {
		t.Fatal("not the other's listing")
	}
	level, code, expired, broad := mine, mine, mine, mine
	level.item.Level, code.item.Code, expired.item.Expiry = 1, 9, network.now
	broad.item.Kind, broad.item.Scope = KindIP, Scope{FamilyIPv4, 8}
	for name, c := range map[string]struct {
		report report
		lie    Outcome
		want   Refusal
	}{
		"no lie":                           {mine, Outcome{Status: Unchanged, Target: isCurrent}, Accepted},
		"another's listing":                {mine, Outcome{Status: Unchanged, Target: others}, BadField},
		"a listing that has ended":         {mine, Outcome{Status: Revised, Target: ended}, Ended},
		"a listing that never was":         {mine, Outcome{Status: Revised, Target: ListingID{Leaf: 999}}, NotFound},
		"another level is unchanged":       {level, Outcome{Status: Unchanged, Target: isCurrent}, BadField},
		"another code is a revision":       {code, Outcome{Status: Revised, Target: isCurrent}, BadField},
		"extended to the same expiry":      {mine, Outcome{Status: Extended, Target: isCurrent}, BadField},
		"created though it has expired":    {expired, Outcome{Status: Created}, BadExpiry},
		"created though broad":             {broad, Outcome{Status: Created}, NeedsCosigner},
		"a publication that lifts":         {mine, Outcome{Status: Lifted, Target: isCurrent}, BadField},
		"a publication that is a rule set": {mine, Outcome{Status: Kept}, BadField},
	} {
		t.Run(name, func(t *testing.T) {
			item, body := c.report.itemAndBody(t)
			e := network.entry(network.sign(network.command(acquirer, 1, &Listings{}, item), []Body{body}))
			e.Signed.Bodies = []Body{{}}
			res, err := Step(network.state.clone(), e, uint64(len(network.log)), []Outcome{c.lie})
			want := c.lie
			if c.want != Accepted {
				want = refusedWith(c.want)
			}
			if err != nil || len(res.Outcomes) != 1 || res.Outcomes[0] != want {
				t.Fatalf("got %+v, %v; want %+v", res.Outcomes, err, want)
			}
		})
	}
}
