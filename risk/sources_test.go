package risk

import (
	"testing"
)

func newNetworkAtProtocol(t *testing.T, version uint32) *testNetwork {
	t.Helper()
	network := newTestNetwork(t)
	for to := uint32(2); to <= version; to++ {
		network.mustAccept(network.command(hub, 2, &RaiseProtocol{Version: to}), nil)
	}
	return network
}

// reportFrom returns a report from the given source. All such reports are about one phone number.
func (network *testNetwork) reportFrom(origin Origin) report {
	r := reportOn(KindPhone, 1, network.now)
	r.item.Origin = origin
	return r
}

var (
	unList = OriginNamed(OriginAuthority, "un")
	usList = OriginNamed(OriginAuthority, "us")
)

func TestEachSourceHasItsOwnListing(t *testing.T) {
	network := newNetworkAtProtocol(t, 3)
	unReport, usReport, ownReport := network.reportFrom(unList), network.reportFrom(usList), network.reportFrom(Origin{Kind: OriginOwn})
	var ids []ListingID
	for i, r := range []report{unReport, usReport, ownReport} {
		if out := network.publish(acquirer, 1, r).Outcomes[0]; out.Status != []Status{Created, CreatedAdditional, CreatedAdditional}[i] {
			t.Fatalf("source %d: %+v", i, out)
		}
		ids = append(ids, ListingID{Leaf: uint64(len(network.log) - 1)})
	}
	for i, r := range []report{unReport, usReport, ownReport} {
		if out := network.publish(acquirer, 1, r).Outcomes[0]; out != (Outcome{Status: Unchanged, Target: ids[i]}) {
			t.Errorf("source %d again: got %+v, want unchanged", i, out)
		}
	}
	if out := network.lift(acquirer, ids[0], LiftWithdrawn); out.Status != Lifted {
		t.Fatal(out)
	}
	for i, id := range ids[1:] {
		if l := network.listing(id); !l.ActiveAt(network.now) {
			t.Errorf("the listing of source %d is lifted together with the first", i+1)
		}
	}
	if out := network.publish(acquirer, 1, unReport).Outcomes[0]; out.Status != Created {
		t.Errorf("the first source lists the subject again: %+v", out)
	}
}

func TestProtocol2ReplacesTheListingOfAnotherSource(t *testing.T) {
	network := newNetworkAtProtocol(t, 2)
	network.publish(acquirer, 1, network.reportFrom(unList))
	if out := network.publish(acquirer, 1, network.reportFrom(usList)).Outcomes[0]; out.Status != Revised {
		t.Errorf("another source: %+v", out)
	}
	if out := network.publish(acquirer, 1, network.reportFrom(OriginNamed(OriginOwn, "team"))).Outcomes[0]; out != refusedWith(BadField) {
		t.Errorf("named own source: got %+v, want bad_field", out)
	}
	network.mustAccept(network.command(hub, 2, &RaiseProtocol{Version: 3}), nil)
	usReport := network.reportFrom(usList)
	usReport.body.Note = "more"
	if out := network.publish(acquirer, 1, usReport).Outcomes[0]; out.Status != Revised {
		t.Errorf("a report from the source of the older listing: %+v", out)
	}
	if out := network.publish(acquirer, 1, network.reportFrom(unList)).Outcomes[0]; out.Status != CreatedAdditional {
		t.Errorf("the other source: %+v", out)
	}
}

func TestSourcesPerSubjectAreLimited(t *testing.T) {
	network := newNetworkAtProtocol(t, 3)
	source := func(n int) report { return network.reportFrom(OriginNamed(OriginCopy, string(rune('a'+n)))) }
	for n := range MaxParallelListings + 1 {
		if out := network.publish(acquirer, 1, source(n)).Outcomes[0]; out.Status != Created && out.Status != CreatedAdditional {
			t.Fatalf("source %d: %+v", n, out)
		}
	}
	first := ListingID{Leaf: uint64(len(network.log) - 1 - MaxParallelListings)}
	// At the limit, no listing is created. The status TooManyListings points to an existing listing instead.
	if out := network.publish(acquirer, 1, source(MaxParallelListings+1)).Outcomes[0]; out != (Outcome{Status: TooManyListings, Target: first}) {
		t.Errorf("another source: %+v", out)
	}
	if out := network.publish(acquirer, 1, network.reportFrom(unList)).Outcomes[0]; out != refusedWith(TooMany) {
		t.Errorf("a report of an authority: %+v", out)
	}
	if out := network.publish(wallet, 1, source(0)).Outcomes[0]; out.Status != Created {
		t.Errorf("a report of another institution: %+v", out)
	}
	network.lift(acquirer, first, LiftWithdrawn)
	if out := network.publish(acquirer, 1, source(MaxParallelListings+1)).Outcomes[0]; out.Status != Created {
		t.Errorf("a report after the first listing was lifted: %+v", out)
	}
}

// A subject's second listing must still be found after the first listing is removed.
func TestParallelListingOutlivesPrimary(t *testing.T) {
	network := newNetworkAtProtocol(t, 3)
	usReport := network.reportFrom(usList)
	network.publish(acquirer, 1, network.reportFrom(unList))
	network.publish(acquirer, 1, usReport)
	first := uint64(len(network.log) - 2)
	network.lift(acquirer, ListingID{Leaf: first}, LiftWithdrawn)
	for range 8 {
		network.now += 25 * day
		usReport.item.Expiry, usReport.item.SourceDate = network.now+30*day, network.now
		if out := network.publish(acquirer, 1, usReport).Outcomes[0]; out != (Outcome{Status: Extended, Target: ListingID{Leaf: first + 1}}) {
			t.Fatalf("got %+v, want the second listing extended", out)
		}
	}
	if n := len(network.state.listings()); n != 1 {
		t.Errorf("got %d listings, want 1", n)
	}
}

// Older programs left a reporter's own source unnamed. The first named source that reports the
// subject again adopts that listing. Other sources get separate listings.
func TestNamedSourceAdoptsUnnamedListing(t *testing.T) {
	network := newNetworkAtProtocol(t, 3)
	unnamed, firstSource, secondSource := network.reportFrom(Origin{Kind: OriginOwn}), network.reportFrom(OriginNamed(OriginOwn, "one")), network.reportFrom(OriginNamed(OriginOwn, "other"))
	network.publish(acquirer, 1, unnamed)
	first := ListingID{Leaf: uint64(len(network.log) - 1)}
	for i, c := range []struct {
		report report
		want   Status
	}{{firstSource, Revised}, {firstSource, Unchanged}, {secondSource, CreatedAdditional}, {unnamed, CreatedAdditional}, {firstSource, Unchanged}, {secondSource, Unchanged}, {network.reportFrom(unList), CreatedAdditional}} {
		if out := network.publish(acquirer, 1, c.report).Outcomes[0]; out.Status != c.want {
			t.Errorf("%d: %+v, want %s", i, out, c.want)
		}
	}
	if l := network.listing(first); l.Item.Origin != firstSource.item.Origin {
		t.Errorf("the first listing has the source %+v", l.Item.Origin)
	}
}

// If a listing was removed as a false report, the next import of the same list must not bring it
// back.
func TestFalseReportNeedsNewEvidence(t *testing.T) {
	for _, protocol := range []uint32{2, 3} {
		network := newNetworkAtProtocol(t, protocol)
		first := network.reportFrom(Origin{Kind: OriginOwn})
		first.body.Reference, first.body.OccurredFrom = "case 1", network.now-10
		network.publish(acquirer, 1, first)
		if out := network.lift(hub, ListingID{Leaf: uint64(len(network.log) - 1)}, LiftWrongReport); out.Status != Lifted {
			t.Fatal(out)
		}
		sameEvidence, otherCase, laterFraud := first, first, first
		sameEvidence.item.SourceDate++
		otherCase.body.Reference = "case 2"
		laterFraud.body.OccurredTo = network.now - 5
		if out := network.publish(acquirer, 1, sameEvidence).Outcomes[0]; protocol == 3 && out != refusedWith(Cleared) || protocol == 2 && out.Status != Created {
			t.Errorf("protocol %d, repeated report: got %+v", protocol, out)
		}
		if protocol == 2 {
			continue
		}
		for name, r := range map[string]report{"another case": otherCase, "a later fraud": laterFraud} {
			out := network.publish(acquirer, 1, r).Outcomes[0]
			if out.Status != Created {
				t.Errorf("%s: %+v", name, out)
			}
			network.lift(hub, ListingID{Leaf: uint64(len(network.log) - 1)}, LiftWithdrawn)
			network.publish(acquirer, 1, first)
			network.lift(hub, ListingID{Leaf: uint64(len(network.log) - 1)}, LiftWrongReport)
		}
	}
}

// A wrong report from one of an institution's internal lists cannot be repeated from its other
// internal lists either.
func TestFalseReportBlocksAllOwnLists(t *testing.T) {
	network := newNetworkAtProtocol(t, 3)
	lists := []report{network.reportFrom(OriginNamed(OriginOwn, "a")), network.reportFrom(OriginNamed(OriginOwn, "b"))}
	var ids []ListingID
	for _, list := range lists {
		network.publish(acquirer, 1, list)
		ids = append(ids, ListingID{Leaf: uint64(len(network.log) - 1)})
	}
	network.lift(hub, ids[0], LiftWithdrawn)
	network.lift(hub, ids[1], LiftWrongReport)
	for _, list := range append(lists, network.reportFrom(OriginNamed(OriginOwn, "c")), network.reportFrom(Origin{Kind: OriginOwn})) {
		if out := network.publish(acquirer, 1, list).Outcomes[0]; out != refusedWith(Cleared) {
			t.Errorf("source %+v: got %+v, want cleared", list.item.Origin, out)
		}
	}
	if out := network.publish(acquirer, 1, network.reportFrom(unList)).Outcomes[0]; out.Status != Created {
		t.Errorf("an authority's list: %+v", out)
	}
}
