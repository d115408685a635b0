package risk

import (
	"reflect"
	"testing"
)

// linkNetwork is a network in which the acquirer has reported a merchant's number and its credit
// code (company registration number) together. The two listings form a case.
//
// If the merchant gets a new number, the hub lists that number with a link. The link follows the
// listing of the credit code, which is called its source.
type linkNetwork struct {
	*testNetwork
	merchantListing, source ListingID // source is the listing of the credit code
	reports                 []report
}

func newLinkNetwork(t *testing.T, protocol uint32) *linkNetwork {
	network := &linkNetwork{testNetwork: newTestNetwork(t)}
	network.raiseProtocol(protocol)
	network.reports = []report{reportOn(KindMerchant, 1, network.now), reportOn(KindCompany, 1, network.now)}
	network.reports[1].item.Op = ItemAddIdentifier
	network.publish(acquirer, 1, network.reports...)
	network.merchantListing = ListingID{Leaf: uint64(len(network.log) - 1)}
	network.source = ListingID{Leaf: network.merchantListing.Leaf, Item: 1}
	return network
}

func (network *linkNetwork) linkReport(number uint64) report {
	r := reportOn(KindMerchant, number, network.now)
	r.item.Origin, r.item.Expiry = LinkOrigin(network.source), network.now+400*day
	return r
}

func (network *linkNetwork) addLink(number uint64) ListingID {
	network.t.Helper()
	if got := resultOf(network.publish(hub, 1, network.linkReport(number))); got != Created.String() {
		network.t.Fatalf("adding a link: got %s, want created", got)
	}
	return ListingID{Leaf: uint64(len(network.log) - 1)}
}

func (network *linkNetwork) changeSuspension(op ItemOp, id ListingID) {
	item, body := newSuspensionItem(op, id)
	network.mustAccept(network.command(hub, 1, &Listings{}, item), []Body{body})
}

// verifyReplays replays the ledger three times. A body is the content of a listing. Bodies are
// stored outside the ledger, so that they can be destroyed. The first replay has all bodies, the
// second has none, and the third has those that still exist.
func (network *linkNetwork) verifyReplays() {
	network.t.Helper()
	if replayed := network.replay(network.t, false, func(int, ItemID) bool { return true }); !reflect.DeepEqual(replayed.bodies, network.state.bodies) {
		network.t.Fatal("the replay produced different bodies")
	}
	network.replay(network.t, true, func(int, ItemID) bool { return false })
	network.replay(network.t, true, func(_ int, id ItemID) bool { _, isKept := network.state.bodies[id]; return isKept })
	for key, value := range network.state.records {
		if due, err := DueOf([]byte(key), value); err != nil || due != network.state.dues[key] {
			network.t.Fatalf("DueOf(%x) = %d, %v; want %d", key, due, err, network.state.dues[key])
		}
	}
}

func TestLinkEndsWithItsCase(t *testing.T) {
	for name, test := range map[string]struct {
		end      func(*linkNetwork)
		want     ListingState
		isErased bool
	}{
		"withdrawn":                {func(n *linkNetwork) { n.lift(acquirer, n.merchantListing, LiftWithdrawn) }, Withdrawn, false},
		"credit code alone":        {func(n *linkNetwork) { n.lift(acquirer, n.source, LiftKeepingCase) }, Withdrawn, false},
		"lifted as a false report": {func(n *linkNetwork) { n.lift(hub, n.merchantListing, LiftWrongReport) }, LiftedError, true},
		"undone":                   {func(n *linkNetwork) { n.sendUndo(n.undoCommand(int(n.merchantListing.Leaf))) }, Undone, true},
		"expired":                  {func(n *linkNetwork) { n.now += 31 * day }, Expired, false},
		"complaint is ignored":     {func(n *linkNetwork) { n.fileComplaint(wallet, n.merchantListing, "one", WrongFacts); n.now += 29 * day }, Expired, false},
		"complaint is conceded": {func(n *linkNetwork) {
			n.fileComplaint(wallet, n.merchantListing, "one", WrongFacts)
			n.answerComplaint(acquirer, "one", Concede)
		}, LiftedError, true},
		"erased": {func(n *linkNetwork) {
			n.now += 31 * day
			n.mustAccept(n.command(hub, 2, &Erase{Listings: []ListingID{n.merchantListing}}), nil)
		}, Expired, true},
	} {
		t.Run(name, func(t *testing.T) {
			network := newLinkNetwork(t, LinkProtocol)
			id := network.addLink(2)
			test.end(network)
			link, body := network.listing(id), network.state.bodies[network.listing(id).Rev]
			if got := link.StateAt(network.now); got != test.want || !link.MatchesBody(&body) {
				t.Errorf("the link is %s, want %s; its body is %x", got, test.want, body.Data)
			}
			if hasToken := network.storedBody(id).Token == network.linkReport(2).body.Token; hasToken == test.isErased {
				t.Errorf("got token stored = %t, want the opposite", hasToken)
			}
			if count := network.countPenaltyPoints(hub); count != 0 {
				t.Errorf("got %d penalty points for the hub, want 0", count)
			}
			// Every command removes some expired data. Removing a link can take several commands.
			for range 3 {
				network.now += 6 * 366 * day
				network.publish(wallet, 1, reportOn(KindPhone, 1, network.now))
			}
			if n := network.state.count(TableLinks); n != 0 {
				t.Errorf("got %d link records, want 0", n)
			}
			network.verifyReplays()
		})
	}
}

func TestLinkFollowsRenewalAndSuspension(t *testing.T) {
	network := newLinkNetwork(t, LinkProtocol)
	id := network.addLink(2)
	for i := range network.reports {
		network.reports[i].item.Expiry, network.reports[i].item.SourceDate = network.now+90*day, network.now
	}
	network.publish(acquirer, 1, network.reports...)
	if got := network.listing(id).Item.Expiry; got != network.reports[0].item.Expiry {
		t.Errorf("the link expires in %d days, want 90", (got-network.now)/day)
	}
	for _, step := range []struct {
		op     ItemOp
		target ListingID
		want   ListingState
	}{
		{ItemSuspend, network.merchantListing, Suspended}, {ItemResume, network.merchantListing, Active},
		{ItemSuspend, id, Suspended}, {ItemSuspend, network.merchantListing, Suspended}, {ItemResume, network.merchantListing, Suspended}, {ItemResume, id, Active},
	} {
		if network.changeSuspension(step.op, step.target); network.listing(id).State != step.want {
			t.Fatalf("after %+v the link is %s", step, network.listing(id).State)
		}
	}
	network.verifyReplays()
}

func TestFalseLinkDoesNotAffectReputation(t *testing.T) {
	network := newLinkNetwork(t, LinkProtocol)
	conceded, lifted, disputed := network.addLink(2), network.addLink(3), network.addLink(4)
	network.fileComplaint(hub, conceded, "conceded", NotMe)
	network.answerComplaint(hub, "conceded", Concede)
	network.lift(hub, lifted, LiftWrongReport)
	if network.listing(conceded).State != LiftedError || network.listing(network.source).State != Active {
		t.Error("a complaint about a link must end the link, and not its case")
	}
	if count := network.countPenaltyPoints(hub) + network.countPenaltyPoints(acquirer); count != 0 {
		t.Errorf("got %d penalty points, want 0", count)
	}
	network.fileComplaint(hub, disputed, "open", NotMe)
	for range 2 { // in the second round, the link's token has been destroyed
		if got := resultOf(network.publish(hub, 1, network.linkReport(2))); got != Cleared.String() {
			t.Errorf("repeating the link: got %s, want cleared", got)
		}
		for i := range network.reports {
			network.reports[i].item.Expiry, network.reports[i].item.SourceDate = network.now+90*day, network.now
		}
		if network.publish(acquirer, 1, network.reports...); network.complaint("open").State == Open {
			network.answerComplaint(hub, "open", ConfirmListing)
		}
		network.now += 31 * day
		network.publish(wallet, 1, reportOn(KindPhone, 1, network.now))
	}
	if network.lift(acquirer, network.merchantListing, LiftWithdrawn); network.complaint("open").State != Void {
		t.Errorf("after the case ended: got complaint state %s, want void", network.complaint("open").State)
	}
	network.verifyReplays()
}

func TestInvalidLinksAreRefused(t *testing.T) {
	if old := newLinkNetwork(t, LinkProtocol-1); resultOf(old.publish(hub, 1, old.linkReport(2))) != BadField.String() {
		t.Error("protocol 7 must refuse a link as an unknown origin")
	}
	network := newLinkNetwork(t, LinkProtocol)
	expectRefusal := func(name string, author actor, change func(*Item), want Refusal) {
		r := network.linkReport(100)
		change(&r.item)
		if got := resultOf(network.publish(author, 1, r)); got != want.String() {
			t.Errorf("%s: got %s, want %s", name, got, want)
		}
	}
	expectRefusal("by a member", wallet, func(*Item) {}, NotPermitted)
	expectRefusal("of a phone", hub, func(item *Item) { item.Kind = KindPhone }, BadField)
	expectRefusal("with another code", hub, func(item *Item) { item.Code++ }, BadField)
	expectRefusal("to a merchant", hub, func(item *Item) { item.Origin = LinkOrigin(network.merchantListing) }, BadField)
	expectRefusal("to an unknown listing", hub, func(item *Item) { item.Origin = LinkOrigin(ListingID{Leaf: 999}) }, NotFound)
	for number := range uint64(MaxLinks) {
		network.addLink(2 + number)
	}
	expectRefusal("one too many", hub, func(*Item) {}, TooMany)
	network.lift(acquirer, network.merchantListing, LiftWithdrawn)
	expectRefusal("to an ended case", hub, func(*Item) {}, Ended)
	network.verifyReplays()
}

func TestLinkWeighsAsOneReport(t *testing.T) {
	newListing := func(reporter actor, origin Origin, tier Tier) *ListingDetail {
		r := reportOn(KindMerchant, 1, foundingTime)
		r.item.Origin, r.body.Tier = origin, tier
		return &ListingDetail{Listing: Listing{Reporter: reporter.id, Item: r.item, State: Active, ReportedAt: foundingTime, ChangedAt: foundingTime}, Body: r.body, ByHub: reporter.id == hub.id}
	}
	linkTo := func(source *ListingDetail) *ListingDetail {
		link := newListing(hub, LinkOrigin(ListingID{Leaf: 9}), 3)
		link.SetSource(source)
		return link
	}
	ownOrigin, court := Origin{Kind: OriginOwn}, OriginNamed(OriginAuthority, "court")
	first, second := newListing(acquirer, ownOrigin, 3), newListing(wallet, ownOrigin, 3)
	careless := newListing(acquirer, ownOrigin, 3)
	careless.Reputation.Errors = 100
	for name, test := range map[string]struct {
		all     []*ListingDetail
		origins int
		atMost  Advice
	}{
		"alone":                                {[]*ListingDetail{linkTo(first)}, 1, StepUp},
		"to an authority's case":               {[]*ListingDetail{linkTo(newListing(hub, court, 3))}, 1, StepUp},
		"to two cases":                         {[]*ListingDetail{linkTo(first), linkTo(second)}, 1, StepUp},
		"with a listing by its reporter":       {[]*ListingDetail{linkTo(first), first}, 1, StepUp},
		"with a suspicion by its reporter":     {[]*ListingDetail{linkTo(first), newListing(acquirer, ownOrigin, 0)}, 1, StepUp},
		"with a listing by the same authority": {[]*ListingDetail{linkTo(newListing(acquirer, court, 3)), newListing(wallet, court, 3)}, 1, StepUp},
		"with a listing by another reporter":   {[]*ListingDetail{linkTo(first), second}, 2, Deny},
		"to a suspicion":                       {[]*ListingDetail{linkTo(newListing(acquirer, ownOrigin, 0))}, 1, Observe},
		"to a careless reporter's case":        {[]*ListingDetail{linkTo(careless)}, 0, Observe},
	} {
		if w := DefaultPolicy().Weigh(foundingTime, test.all); w.Origins != test.origins || w.AtMost != test.atMost || w.Authority {
			t.Errorf("%s: %s", name, w.String())
		}
	}
}

func TestLinkSharesSettlementDelayWithSourceReporter(t *testing.T) {
	first := &ListingDetail{Listing: Listing{ID: ListingID{Leaf: 1}, Reporter: acquirer.id}}
	link := &ListingDetail{Listing: Listing{ID: ListingID{Leaf: 2}, Reporter: hub.id, DelayFrom: foundingTime}, Source: first}
	secondReport := &ListingDetail{Listing: Listing{ID: ListingID{Leaf: 3}, Reporter: acquirer.id, DelayFrom: foundingTime + day}}
	for range 2 {
		for _, s := range []*ListingDetail{link, secondReport} {
			if end := DelayEnd(&s.Listing, []*ListingDetail{link, secondReport}, foundingTime+day); end != foundingTime+MaxUnconfirmedDelayMillis {
				t.Errorf("listing %s delays for %d hours", s.Listing.ID, (end-foundingTime)/hour)
			}
		}
		link.Listing.DelayFrom, secondReport.Listing.DelayFrom = secondReport.Listing.DelayFrom, link.Listing.DelayFrom
	}
}
