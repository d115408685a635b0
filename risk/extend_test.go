package risk

import (
	"slices"
	"testing"

	"pgregory.net/rapid"
)

func drawExtendParams(t *rapid.T) *Extend {
	p := &Extend{Size: rapid.Uint64().Draw(t, "size"), Time: rapid.Int64().Draw(t, "time"), Expiry: rapid.Int64().Draw(t, "expiry"),
		SourceDate: rapid.Int64().Draw(t, "source date"), Listings: []ListingID{}}
	position := uint64(0)
	for _, gap := range rapid.SliceOfN(rapid.Uint64Range(1, 700), 0, 8).Draw(t, "gaps") {
		position += gap
		p.Listings = append(p.Listings, ListingID{Leaf: position / MaxItems, Item: uint16(position % MaxItems)})
	}
	return p
}

// drawExtend draws an Extend command for random listings.
//
// Before it sends an Extend, a reporter compares its reports with the stored listings to find the
// unchanged ones. Extend.Size is the size of the ledger at that comparison. Here the comparison may
// be up to two ledger entries old.
func drawExtend(t *rapid.T, network *testNetwork) *Command {
	p := network.newExtend()
	p.Size -= rapid.Uint64Range(0, 2).Draw(t, "age")
	p.Expiry = network.now + rapid.SampledFrom([]int64{0, day, 60 * day}).Draw(t, "lifetime")
	for _, l := range network.state.listings() {
		if rapid.IntRange(0, 3).Draw(t, "include") > 0 {
			p.Listings = append(p.Listings, l.ID)
		}
	}
	return network.command(rapid.SampledFrom([]actor{acquirer, wallet, hub}).Draw(t, "author"), 1, p)
}

// newExtend returns a 60-day extension based on the current state.
func (network *testNetwork) newExtend(ids ...ListingID) *Extend {
	return &Extend{Size: uint64(len(network.log)), Time: network.now, Expiry: network.now + 60*day, SourceDate: network.now, Listings: ids}
}

// newNetworkWithPhones returns a network in which the acquirer has listed count phones. It also
// returns the reports and the listing ids.
func newNetworkWithPhones(t *testing.T, count int) (network *testNetwork, reports []report, ids []ListingID) {
	network = newTestNetwork(t)
	network.raiseProtocol(ProtocolVersion)
	for i := range count {
		reports = append(reports, reportOn(KindPhone, uint64(i), network.now))
		ids = append(ids, ListingID{Leaf: uint64(len(network.log)), Item: uint16(i)})
	}
	network.publish(acquirer, 1, reports...)
	return network, reports, ids
}

func TestExtendOmitsRepeatedOutcomes(t *testing.T) {
	network, _, ids := newNetworkWithPhones(t, MaxItems)
	network.lift(acquirer, ids[1], LiftWithdrawn)
	p := network.newExtend(ids...)
	recorded := network.mustAccept(network.command(acquirer, 1, p), nil).Outcomes
	if want := []Outcome{{Status: Extended, Target: ids[0]}, {Status: Refused, Refusal: Ended}, {Status: Extended, Target: ids[2]}}; !slices.Equal(recorded, want) {
		t.Fatalf("got recorded outcomes %v, want %v", recorded, want)
	}
	all := AllOutcomes(p, recorded)
	for i, id := range ids[2:] {
		if l := network.listing(id); all[i+2] != (Outcome{Status: Extended, Target: id}) || l.Item.Expiry != p.Expiry || l.Item.SourceDate != p.SourceDate {
			t.Fatalf("listing %s was not extended: got outcome %v and listing %+v", id, all[i+2], l)
		}
	}
}

func TestExtendLeavesIneligibleListingsUnchanged(t *testing.T) {
	revise := func(network *testNetwork, r report) {
		r.item.Level = 1
		network.publish(acquirer, 1, r)
	}
	for name, c := range map[string]struct {
		author actor
		change func(*testNetwork, report, *Extend)
		want   string
	}{
		"another reporter's listing":   {hub, func(*testNetwork, report, *Extend) {}, "not_permitted"},
		"unknown listing":              {acquirer, func(_ *testNetwork, _ report, p *Extend) { p.Listings = []ListingID{{Leaf: 1}} }, "not_found"},
		"same source date":             {acquirer, func(_ *testNetwork, r report, p *Extend) { p.SourceDate = r.item.SourceDate }, "unchanged"},
		"same expiry":                  {acquirer, func(_ *testNetwork, r report, p *Extend) { p.Expiry = r.item.Expiry }, "unchanged"},
		"source date in the future":    {acquirer, func(_ *testNetwork, _ report, p *Extend) { p.SourceDate += day }, "bad_field"},
		"expired after the comparison": {acquirer, func(network *testNetwork, _ report, _ *Extend) { network.now += 31 * day }, "ended"},
		"revised after the comparison": {acquirer, func(network *testNetwork, r report, _ *Extend) { revise(network, r) }, "too_old"},
		"created after the comparison": {acquirer, func(_ *testNetwork, _ report, p *Extend) { p.Size-- }, "too_old"},
		"restored after the comparison": {acquirer, func(network *testNetwork, r report, p *Extend) {
			from := len(network.log)
			revise(network, r)
			network.now += minute
			*p = *network.newExtend(p.Listings...)
			network.sendUndo(network.undoCommand(from))
		}, "too_old"},
		"beyond the code's maximum lifetime": {acquirer, func(network *testNetwork, r report, _ *Extend) {
			network.mustAccept(network.command(hub, 2, &SetMaxLifetimes{Lives: []MaxLifetime{{Code: r.item.Code, Days: 40}}}), nil)
		}, "bad_expiry"},
		"hashed with the key of a closed epoch": {acquirer, func(network *testNetwork, _ report, _ *Extend) {
			network.mustAccept(network.command(hub, 2, &OpenEpoch{Epoch: 2, Commitment: Hash{2}}), nil)
			network.mustAccept(network.command(hub, 2, &CloseEpoch{Epoch: 1}), nil)
		}, "epoch_closed"},
	} {
		t.Run(name, func(t *testing.T) {
			network, reports, ids := newNetworkWithPhones(t, 1)
			p := network.newExtend(ids...)
			c.change(network, reports[0], p)
			out := network.mustAccept(network.command(c.author, 1, p), nil).Outcomes[0]
			got := out.Status.String()
			if out.Status == Refused {
				got = out.Refusal.String()
			}
			if l := network.listing(ids[0]); got != c.want || l.Item.Expiry != reports[0].item.Expiry {
				t.Errorf("got outcome %s, want %s; listing: %+v", got, c.want, l)
			}
			// The ledger must also be replayable after the listings' contents (their bodies) were
			// erased.
			if replayed := network.replay(t, true, func(int, ItemID) bool { return false }); replayed.digest() != network.state.digest() {
				t.Error("a replay without bodies produced a different state")
			}
		})
	}
}

func TestExtendRejectsEmptyOrFutureComparison(t *testing.T) {
	network, _, ids := newNetworkWithPhones(t, 1)
	network.mustRefuse(network.command(acquirer, 1, network.newExtend()), nil, BadField)
	later := network.newExtend(ids...)
	later.Size++
	network.mustRefuse(network.command(acquirer, 1, later), nil, BadField)
}

func TestExtendRejectsNonCanonicalEncoding(t *testing.T) {
	var tooMany []ListingID
	for i := range uint64(MaxItems + 1) {
		tooMany = append(tooMany, ListingID{Leaf: i / 2, Item: uint16(i % 2)})
	}
	network := newTestNetwork(t)
	for name, ids := range map[string][]ListingID{
		"descending leaves": {{Leaf: 2}, {Leaf: 1}}, "descending items": {{Leaf: 1, Item: 1}, {Leaf: 1}}, "an id twice": {{Leaf: 1}, {Leaf: 1}},
		"an item number out of range": {{Leaf: 1, Item: MaxItems}}, "too many listings": tooMany,
	} {
		if _, err := network.command(acquirer, 1, network.newExtend(ids...)).Encode(); err == nil {
			t.Errorf("a command with %s was encoded", name)
		}
	}
}

func FuzzComparison(f *testing.F) {
	network := newTestNetwork(f)
	network.raiseProtocol(ProtocolVersion)
	r := reportOn(KindPhone, 1, network.now)
	network.publish(acquirer, 1, r)
	item, body := r.itemAndBody(f)
	f.Add((&Comparison{Reporter: acquirer.id, Items: []Item{item}, Bodies: []Body{body}}).Encode())
	f.Add((&Comparison{Reporter: acquirer.id, Items: []Item{{Op: ItemAddIdentifier}, item, {Op: ItemAddIdentifier, Kind: KindCard}}, Bodies: []Body{body, body, {}}}).Encode())
	before := network.state.digest()
	f.Fuzz(func(t *testing.T, data []byte) {
		c, err := DecodeComparison(data)
		if err != nil {
			return
		}
		if _, err := c.Run(network.state, uint64(len(network.log)), network.now); err != nil || network.state.digest() != before || !slices.Equal(c.Encode(), data) {
			t.Errorf("the comparison failed, changed the state, or did not round-trip: %v", err)
		}
	})
}
