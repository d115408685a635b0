package risk

import "testing"

// A cause is a free text that explains why a listing was suspended, resumed or ended. It is stored
// separately, and Listing.Cause is its ID.

// addCause returns item with a body that contains the text of a cause.
func addCause(item Item, text string) (Item, Body) {
	body := bodyOf([]byte(text))
	item.Commitment = body.Commit()
	return item, body
}

// lastLeaf returns the index of the newest ledger entry.
func (network *testNetwork) lastLeaf() uint64 { return uint64(len(network.log) - 1) }

func (network *testNetwork) causeText(l *Listing) string {
	body, err := network.state.Body(l.Cause)
	if err != nil {
		network.t.Fatal(err)
	}
	return string(body.Data)
}

func TestCauseIsStoredAndExpires(t *testing.T) {
	network := newTestNetwork(t)
	network.raiseProtocol(3)
	network.publish(acquirer, 1, reportOn(KindIP, 1, network.now), reportOn(KindIP, 2, network.now))
	firstID, secondID := ListingID{Leaf: network.lastLeaf(), Item: 0}, ListingID{Leaf: network.lastLeaf(), Item: 1}
	changeListings := func(op ItemOp, text string, ids ...ListingID) {
		var items []Item
		var bodies []Body
		for _, id := range ids {
			item, body := addCause(Item{Op: op, Target: id, Reason: LiftWithdrawn}, text)
			if op != ItemLift { // only a lift has a reason code
				item.Reason = 0
			}
			items, bodies = append(items, item), append(bodies, body)
		}
		network.mustAccept(network.command(hub, 1, &Listings{}, items...), bodies)
	}
	changeListings(ItemSuspend, "looked at", ListingID{Leaf: 99}, firstID, secondID) // the first item is refused
	if a, b := network.listing(firstID), network.listing(secondID); network.causeText(a) != "looked at" || a.Cause != b.Cause || network.state.count(TableTextRecords) != 1 {
		t.Fatalf("got causes %q and %q in %d records, want one shared cause", network.causeText(a), network.causeText(b), network.state.count(TableTextRecords))
	}
	changeListings(ItemResume, "cleared", firstID)
	if causes := network.causeText(network.listing(firstID)) + ", " + network.causeText(network.listing(secondID)); causes != "cleared, looked at" {
		t.Error(causes)
	}
	changeListings(ItemLift, "acquitted", firstID, secondID)
	if network.state.count(TableTextRecords) != 3 {
		t.Errorf("got %d stored causes, want 3", network.state.count(TableTextRecords))
	}
	network.now = network.listing(firstID).Item.Expiry + RetentionMillis
	for range 3 {
		network.publish(acquirer, 1, reportOn(KindIP, 3, network.now))
	}
	if network.state.count(TableTextRecords) != 0 || len(network.state.bodies) != network.state.count(TableListings) {
		t.Errorf("%d texts and %d bodies are left after the listings were removed", network.state.count(TableTextRecords), len(network.state.bodies))
	}
}

func TestOlderProtocolsStoreNoCause(t *testing.T) {
	network := newTestNetwork(t)
	network.raiseProtocol(2)
	network.publish(acquirer, 1, reportOn(KindIP, 1, network.now))
	id := ListingID{Leaf: network.lastLeaf()}
	network.lift(acquirer, id, LiftWithdrawn)
	if l := network.listing(id); l.Cause != (ItemID{}) || network.state.count(TableTextRecords) != 0 {
		t.Errorf("got cause %s, want none", l.Cause)
	}
}
