package risk

import (
	"fmt"
	"strings"
	"testing"

	"pgregory.net/rapid"
)

func recordsOfTestimony() map[string]record {
	id := ListingID{Leaf: 77, Item: 3}
	return map[string]record{
		"witnesses":              &witnessRecord{id, []Witness{{acquirer.id, foundingTime, foundingTime + day}}},
		"listing_with_witnesses": &Listing{ID: id, Reporter: acquirer.id, State: Active, hasWitnesses: true},
	}
}

func witnessesNamed(count int) *[]Witness {
	var list []Witness
	for i := range count {
		list = mergeWitness(list, Witness{Reporter: idNamed(fmt.Sprint("witness ", i)), Until: MaxTimeMillis})
	}
	return &list
}

func TestWitnessesOutnumberOnlyWeakReports(t *testing.T) {
	for _, c := range []struct {
		reports, witnesses int
		tier               Tier
		asks, want         Advice
	}{
		{2, 10, 1, StepUp, StepUp}, {2, 11, 1, StepUp, Observe}, {3, 20, 1, StepUp, StepUp}, {3, 21, 1, StepUp, Observe},
		{1, 99, 2, StepUp, StepUp}, {2, 99, 2, Deny, Deny}, {2, 99, 1, Deny, HoldFunds},
	} {
		var all []*ListingDetail
		for i := range c.reports {
			s := testReport{by: fmt.Sprint(i), tier: c.tier}.listingDetail()
			s.Body.Action, s.witnesses = c.asks, witnessesNamed(c.witnesses) // separate lists, as under several token keys
			all = append(all, s)
		}
		p := DefaultPolicy()
		w := p.Weigh(foundingTime, all)
		if w.AtMost != c.want || !strings.Contains(w.String(), fmt.Sprintf("against %d witnesses", c.witnesses)) {
			t.Errorf("%+v: got %s", c, &w)
		}
		if old := p.WeighUnder(10, foundingTime, all); old.AtMost < StepUp || old.Witnesses != 0 {
			t.Errorf("%+v: got %s under protocol 10", c, &old)
		}
		if n := testing.AllocsPerRun(5, func() { VisitWitnesses(foundingTime, all, func(Witness) {}) }); n != 0 {
			t.Errorf("%+v: %v allocations", c, n)
		}
	}
}

func TestAFurtherAccusationNeverReleasesAWitnessedPayee(t *testing.T) {
	origins := []Origin{{}, {}, {}, OriginNamed(OriginCopy, "list"), OriginNamed(OriginAuthority, "police")}
	rapid.Check(t, func(t *rapid.T) {
		witnesses, before := witnessesNamed(rapid.IntRange(8, 35).Draw(t, "witnesses")), Observe
		var all []*ListingDetail
		for range 6 {
			s := testReport{
				by:     rapid.SampledFrom([]string{"a", "b", "c", "witness 0", "witness 1"}).Draw(t, "by"),
				tier:   rapid.SampledFrom([]Tier{1, 1, 1, 0, 2}).Draw(t, "tier"),
				origin: rapid.SampledFrom(origins).Draw(t, "origin"),
			}.listingDetail()
			s.Body.Action, s.witnesses = rapid.SampledFrom([]Advice{StepUp, StepUp, Deny}).Draw(t, "advice"), witnesses
			all = append(all, s)
			after := PolicyOf(ProtocolVersion).Weigh(foundingTime, all).AtMost
			if after < before {
				t.Fatalf("report %d changes %s to %s", len(all), before, after)
			}
			before = after
		}
	})
}

// witnessNetwork has one payee, which acquirer has reported.
type witnessNetwork struct {
	*testNetwork
	listings []ListingID
}

func newWitnessNetwork(t *testing.T) *witnessNetwork {
	network := &witnessNetwork{testNetwork: newNetworkAtNewestProtocol(t)}
	network.accuse(acquirer, 90)
	return network
}

func (network *witnessNetwork) accuse(by actor, days int64) {
	r := reportOn(KindMerchant, 7, network.now)
	r.item.Expiry, r.body.Tier, r.body.Action = network.now+days*day, 1, StepUp
	network.publish(by, 1, r)
	network.listings = append(network.listings, ListingID{Leaf: network.lastLeaf()})
}

func (network *witnessNetwork) testify(by actor, listing int, lastPayerAt int64) Outcome {
	p := &Testimony{Statements: []WitnessStatement{{network.listings[listing], lastPayerAt}}}
	return network.mustAccept(network.command(by, 1, p), nil).Outcomes[0]
}

func (network *witnessNetwork) requireWitnesses(when string, want int) {
	network.t.Helper()
	details, all := make([]ListingDetail, len(network.listings)), []*ListingDetail{}
	for i, id := range network.listings {
		details[i] = ListingDetail{Listing: *network.listing(id), Body: ListingBody{Tier: 1, Action: StepUp}}
		all = append(all, &details[i])
	}
	err := LoadWitnesses(network.state, details)
	if got := DefaultPolicy().Weigh(network.now, all).Witnesses; got != want || err != nil {
		network.t.Fatalf("%s: got %d witnesses, %v; want %d", when, got, err, want)
	}
}

func TestTestimonyLapses28DaysAfterTheLastPayer(t *testing.T) {
	network := newWitnessNetwork(t)
	paidAt := network.now - 2*day
	network.testify(wallet, 0, paidAt)
	network.testify(wallet, 0, paidAt-day) // out of order
	network.now = paidAt + 28*day - 1
	network.requireWitnesses("just before", 1)
	network.now++
	network.requireWitnesses("after 28 days", 0)
	if out := network.testify(wallet, 0, paidAt); out.Refusal != TooOld || network.state.count(tableWitnesses) != 0 {
		t.Errorf("got %+v and %d records, want too_old and none", out, network.state.count(tableWitnesses))
	}
	network.testify(hub, 0, MaxTimeMillis)
	network.requireWitnesses("a payer in the future", 1)
	network.now += 28 * day
	network.requireWitnesses("28 days after that statement", 0)
}

func TestTestimonyCountsOncePerMemberAndPayee(t *testing.T) {
	network := newWitnessNetwork(t)
	network.accuse(hub, 7)
	network.testify(wallet, 1, network.now)
	network.testify(wallet, 0, network.now-20*day)
	network.requireWitnesses("under two listings", 1)
	network.now += 10 * day
	network.requireWitnesses("after its listing has expired", 1)
	if out := network.testify(wallet, 1, network.now); out.Status != Refused {
		t.Errorf("a statement about an expired listing: got %+v", out)
	}
}

func TestAnAccusationCancelsTestimony(t *testing.T) {
	network := newWitnessNetwork(t)
	network.testify(wallet, 0, network.now)
	network.accuse(wallet, 7)
	network.requireWitnesses("after the accusation", 0)
	network.now += 8 * day
	network.testify(acquirer, 0, network.now)
	network.requireWitnesses("after its expiry, and a statement by an accuser", 0)
	network.testify(wallet, 0, network.now)
	network.requireWitnesses("after new testimony", 1)
}

func TestOnlyLiveInstitutionsAreWitnesses(t *testing.T) {
	for _, stage := range []Stage{StageQuarantined, StageSuspended} {
		network := newWitnessNetwork(t)
		network.testify(wallet, 0, network.now)
		network.mustAccept(network.command(hub, 2, &ChangeStage{Reporter: wallet.id, To: stage}), nil)
		network.requireWitnesses(stage.String(), 0)
	}
}

func TestAnUndoKeepsTestimony(t *testing.T) {
	network := newWitnessNetwork(t)
	network.publish(acquirer, 1, reportOn(KindMerchant, 7, network.now))
	revision := int(network.lastLeaf())
	network.testify(wallet, 0, network.now)
	if got := network.sendUndo(network.undoCommand(revision, network.listings[0])); got[0] != "restored" {
		t.Fatalf("got %q", got)
	}
	network.requireWitnesses("after the undo", 1)
}

func TestAFullRecordDropsTheTestimonyThatLapsesFirst(t *testing.T) {
	record := &witnessRecord{list: *witnessesNamed(MaxWitnesses - 1)}
	record.add(Witness{Reporter: wallet.id, Until: day})
	record.add(Witness{Reporter: hub.id, Until: 2 * day})
	if _, isKept := findWitness(record.list, wallet.id); isKept || len(record.list) != MaxWitnesses {
		t.Errorf("got %d witnesses; the first to lapse is kept: %t", len(record.list), isKept)
	}
}
