package risk

import "testing"

// extendByReport reports r again with a later expiry, and returns the index of the command.
func (network *testNetwork) extendByReport(t *testing.T, r report, days int64, savesDates bool) (leaf int) {
	t.Helper()
	network.now += 1000
	item, body := r.itemAndBody(t)
	item.Expiry, item.SourceDate = network.now+days*day, network.now
	result := network.mustAccept(network.command(acquirer, 1, &Listings{SavesDates: savesDates}, item), []Body{body})
	if result.Outcomes[0].Status != Extended {
		t.Fatalf("got %v, want an extension", result.Outcomes[0])
	}
	return len(network.log) - 1
}

func TestUndoRestoresSavedDatesNewestFirst(t *testing.T) {
	network, reports, ids := newNetworkWithPhones(t, 1)
	expiry := func() int64 { return network.listing(ids[0]).Item.Expiry }
	undo := func(leaf int, want Status, wantExpiry int64) {
		t.Helper()
		p := &Undo{Reporter: network.listing(ids[0]).Reporter, From: uint64(leaf), To: uint64(leaf + 1), Listings: ids}
		if got := network.mustAccept(network.command(acquirer, 1, p), nil).Outcomes[0].Status; got != want || expiry() != wantExpiry {
			t.Fatalf("undo of %d: got %v and the expiry %d, want %v and %d", leaf, got, expiry(), want, wantExpiry)
		}
	}
	unsaved := network.extendByReport(t, reports[0], 100, false)
	original := expiry()
	first := network.extendByReport(t, reports[0], 110, true)
	between := expiry()
	second := network.extendByReport(t, reports[0], 120, true)
	undo(first, Refused, expiry())
	undo(second, StatusRestored, between)
	undo(first, StatusRestored, original)
	undo(first, Unchanged, original)
	undo(unsaved, Unchanged, original)
}

func TestSavingDatesNeedsProtocol13(t *testing.T) {
	network := newTestNetwork(t)
	network.raiseProtocol(12)
	item, body := reportOn(KindPhone, 1, network.now).itemAndBody(t)
	network.mustRefuse(network.command(acquirer, 1, &Listings{SavesDates: true}, item), []Body{body}, Malformed)
}
