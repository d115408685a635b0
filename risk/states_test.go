package risk

import (
	"bytes"
	"math"
	"slices"
	"strings"
	"testing"
)

// attempt is an action that an institution tries on a listing. For each role it has the outcomes
// while the listing is in force, while it is suspended, and after it has ended. A single word
// applies to all three.
type attempt struct {
	name           string
	isReviewDue    bool // the action happens after the listing's review date
	do             func(*testNetwork, actor, ListingID, report) Result
	outcomesByRole map[string]string
	state          map[string]ListingState // the new state after an outcome; all other outcomes change nothing
}

func reportNewEvidence(network *testNetwork, by actor, _ ListingID, r report) Result {
	r.item.SourceDate, r.item.Expiry, r.body.Note = network.now, network.now+300*day, "new evidence"
	item, body := r.itemAndBody(network.t)
	return network.signAndApply(network.command(by, 1, &Listings{}, item), []Body{body})
}

func sendSuspensionItem(op ItemOp) func(*testNetwork, actor, ListingID, report) Result {
	return func(network *testNetwork, by actor, id ListingID, _ report) Result {
		item, body := newSuspensionItem(op, id)
		return network.signAndApply(network.command(by, 1, &Listings{}, item), []Body{body})
	}
}

func liftAsError(network *testNetwork, by actor, id ListingID, _ report) Result {
	item, body := newLiftItem(id, LiftWrongReport)
	return network.signAndApply(network.command(by, 1, &Listings{}, item), []Body{body})
}

func reportHold(network *testNetwork, by actor, id ListingID, _ report) Result {
	return network.signAndApply(network.command(by, 1, &Feedback{Acts: []Act{{Target: id, Action: HoldFunds}}}), nil)
}

var attempts = []attempt{
	{"report new evidence", false, reportNewEvidence, map[string]string{
		"reporter": "revised revised created", "hub": "created", "another member": "created", "auditor": "not_permitted"}, nil},
	{"report new evidence after the review", true, reportNewEvidence, map[string]string{
		"reporter": "renewed revised created", "hub": "created", "another member": "created", "auditor": "not_permitted"},
		map[string]ListingState{"renewed": Renewed}},
	{"lift", false, liftAsError, map[string]string{
		"reporter": "lifted lifted ended", "hub": "lifted lifted ended", "another member": "not_permitted", "auditor": "not_permitted"},
		map[string]ListingState{"lifted": LiftedError}},
	{"suspend", false, sendSuspensionItem(ItemSuspend), map[string]string{
		"reporter": "not_permitted", "hub": "suspended nothing_to_do ended", "another member": "not_permitted", "auditor": "not_permitted"},
		map[string]ListingState{"suspended": Suspended}},
	{"resume", false, sendSuspensionItem(ItemResume), map[string]string{
		"reporter": "not_permitted", "hub": "nothing_to_do resumed ended", "another member": "not_permitted", "auditor": "not_permitted"},
		map[string]ListingState{"resumed": Active}},
	{"report a measure", false, reportHold, map[string]string{
		"reporter": "noted noted ended", "hub": "noted noted ended", "another member": "noted noted ended", "auditor": "not_permitted"}, nil},
}

var attemptRoles = map[string]actor{"reporter": acquirer, "hub": hub, "another member": wallet, "auditor": auditor}

// The test tries every action of every role in every state, under protocol 2.
func TestActionsByStateAndRole(t *testing.T) {
	for state := Submitted; state < listingStateCount; state++ {
		for _, d := range attempts {
			for role := range attemptRoles {
				for _, expired := range []bool{false, true} {
					name := state.String() + ": " + role + " would " + d.name
					if expired {
						name += ", and it has expired"
					}
					t.Run(name, func(t *testing.T) { testAttempt(t, state, d, role, expired) })
				}
			}
		}
	}
}

func testAttempt(t *testing.T, state ListingState, d attempt, role string, expired bool) {
	network, id, r := newNetworkWithListingInState(t, state)
	network.mustAccept(network.command(hub, 2, &RaiseProtocol{Version: 2}), nil)
	previous := network.listing(id)
	switch {
	case expired:
		network.now = previous.Item.Expiry
	case d.isReviewDue:
		network.now = previous.Item.Expiry - day
	}
	outcomes, column := strings.Fields(d.outcomesByRole[role]), 0
	switch {
	case expired || state.Terminal():
		column = 2
	case state == Suspended:
		column = 1
	}
	want := outcomes[min(column, len(outcomes)-1)]
	if want == "renewed" && state != Active && state != Renewed {
		want = "revised" // no protocol leads to such a state yet
	}
	res := d.do(network, attemptRoles[role], id, r)
	if got := resultOf(res); got != want {
		t.Fatalf("got outcome %s, want %s", got, want)
	}
	updated := network.listing(id)
	if column == 2 && !bytes.Equal(updated.appendTo(nil), previous.appendTo(nil)) {
		t.Fatalf("a listing that had ended changed from %+v to %+v", previous, updated)
	}
	wantState := state
	if to, changes := d.state[want]; changes {
		wantState = to
	}
	if updated.State != wantState {
		t.Fatalf("got state %s, want %s", updated.State, wantState)
	}
	if inForce := column != 2 && !updated.State.Terminal() && updated.State != Suspended; updated.ActiveAt(network.now) != inForce {
		t.Fatalf("in force: %t, want %t", !inForce, inForce)
	}
}

// resultOf returns the name of the refusal, or the outcome of the only item.
func resultOf(res Result) string {
	switch {
	case res.Refusal != nil:
		return res.Refusal.Kind.String()
	case res.Outcomes[0].Status == Refused:
		return res.Outcomes[0].Refusal.String()
	default:
		return res.Outcomes[0].Status.String()
	}
}

func TestSuspendedListingExpires(t *testing.T) {
	network := newProtocol2Network(t)
	r := reportOn(KindPhone, 1, network.now)
	network.publish(acquirer, 1, r)
	id := ListingID{Leaf: uint64(len(network.log) - 1)}
	if got := resultOf(sendSuspensionItem(ItemSuspend)(network, hub, id, r)); got != "suspended" || network.listing(id).ActiveAt(network.now) {
		t.Fatalf("suspension: got outcome %s, in force %t", got, network.listing(id).ActiveAt(network.now))
	}
	if got := network.publish(acquirer, 1, r, reportOn(KindPhone, 2, network.now), r); !slices.Equal(got.Suspended, []uint16{0, 2}) || network.listing(id).ActiveAt(network.now) {
		t.Fatalf("got suspended items %v, want the two reports about the suspended listing", got.Suspended)
	}
	network.now = r.item.Expiry
	if got := resultOf(sendSuspensionItem(ItemResume)(network, hub, id, r)); got != "ended" || network.listing(id).StateAt(network.now) != Expired {
		t.Fatalf("resuming an expired listing: got %s, want ended", got)
	}
}

// A listing is due for review on the date that its report names, or else halfway to its expiry.
// After that, a report with new content and a newer date renews the listing and postpones the
// review.
func TestOnlyNewEvidenceAfterTheReviewRenews(t *testing.T) {
	news := func(r *report, network *testNetwork) { r.item.SourceDate, r.body.Note = network.now, "more" }
	for name, c := range map[string]struct {
		review, at int64 // days after the report; the listing expires after 30 days
		due        bool
		change     func(*report, *testNetwork)
		want       Status
	}{
		"in the first half of the lifetime": {0, 14 * day, false, news, Revised},
		"in the second half":                {0, 16 * day, true, news, WasRenewed},
		"without a newer date":              {0, 16 * day, true, func(r *report, _ *testNetwork) { r.body.Note = "more" }, Revised},
		"the same again": {0, 16 * day, true, func(r *report, network *testNetwork) {
			r.item.SourceDate, r.item.Expiry = network.now, network.now+30*day
		}, Extended},
		"before the named date": {20 * day, 16 * day, false, news, Revised},
		"after the named date":  {3 * day, 4 * day, true, news, WasRenewed},
	} {
		t.Run(name, func(t *testing.T) {
			network := newProtocol2Network(t)
			r := reportOn(KindPhone, 1, network.now)
			began := network.now
			if c.review != 0 {
				r.body.Review = began + c.review
			}
			network.publish(acquirer, 1, r)
			id := ListingID{Leaf: uint64(len(network.log) - 1)}
			network.now = began + c.at
			before := ListingDetail{Listing: *network.listing(id), Body: r.body}
			if due := before.StateAt(network.now) == ReviewDue; due != c.due || !before.ActiveAt(network.now) {
				t.Errorf("the review is due: %t; in force: %t", due, before.ActiveAt(network.now))
			}
			c.change(&r, network)
			if out := network.publish(acquirer, 1, r).Outcomes[0]; out != (Outcome{Status: c.want, Target: id}) {
				t.Fatalf("unexpected outcome %s", out.Status)
			}
			if l := network.listing(id); (l.State == Renewed) != (c.want == WasRenewed) || !l.ActiveAt(network.now) {
				t.Errorf("the listing is %s", l.State)
			}
		})
	}
}

func TestRenewalMovesTheReview(t *testing.T) {
	l := Listing{State: Active, ReportedAt: 100, Item: Item{SourceDate: 50, Expiry: 300}}
	if at := l.reviewAt(&ListingBody{}); at != 200 {
		t.Errorf("the review of a report at 100 that ends at 300 is at %d", at)
	}
	l.State, l.Item.SourceDate = Renewed, 260
	s := ListingDetail{Listing: l}
	for at, want := range map[int64]ListingState{279: Renewed, 280: ReviewDue, 300: Expired} {
		if got := s.StateAt(at); got != want {
			t.Errorf("renewed at 260, it is %s at %d, want %s", got, at, want)
		}
	}
}

func TestOnlyLatestMeasureOfAnInstitutionCounts(t *testing.T) {
	network := newProtocol2Network(t)
	network.publish(acquirer, 1, reportOn(KindPhone, 1, network.now))
	id := ListingID{Leaf: uint64(len(network.log) - 1)}
	for i, c := range []struct {
		by     actor
		action Advice
		want   string
		taken  CountsByMeasure
	}{
		{acquirer, HoldFunds, "noted", CountsByMeasure{HoldFunds: 1}},
		{wallet, HoldFunds, "noted", CountsByMeasure{HoldFunds: 2}},
		{wallet, HoldFunds, "unchanged", CountsByMeasure{HoldFunds: 2}},
		{wallet, Deny, "noted", CountsByMeasure{HoldFunds: 1, Deny: 1}},
		{wallet, 0, "bad_field", CountsByMeasure{HoldFunds: 1, Deny: 1}},
		{wallet, adviceCount, "bad_field", CountsByMeasure{HoldFunds: 1, Deny: 1}},
	} {
		res := network.signAndApply(network.command(c.by, 1, &Feedback{Acts: []Act{{Target: id, Action: c.action}}}), nil)
		if l := network.listing(id); resultOf(res) != c.want || l.Taken != c.taken {
			t.Fatalf("%d: %s, taken %v", i, resultOf(res), l.Taken)
		}
	}
	network.mustRefuse(network.command(acquirer, 1, &Feedback{}), nil, BadField)
	res := network.mustAccept(network.command(acquirer, 1, &Feedback{Acts: []Act{{ListingID{Leaf: 999}, Deny}, {id, Limit}}}), nil)
	if res.Outcomes[0] != refusedWith(NotFound) || res.Outcomes[1] != (Outcome{Status: Noted, Target: id}) {
		t.Fatalf("acts are not judged one by one: %+v", res.Outcomes)
	}
}

// One command deletes a limited number of records, even if very many institutions have acted on a
// listing.
func TestListingIsDeletedWithItsActs(t *testing.T) {
	network := newProtocol2Network(t)
	network.publish(acquirer, 1, reportOn(KindPhone, 1, network.now), reportOn(KindPhone, 2, network.now))
	leaf := uint64(len(network.log) - 1)
	const many = 2*MaxActRemovals + 5
	l := network.listing(ListingID{Leaf: leaf})
	for i := range many {
		raw := l.appendTo(nil)
		one := &MeasureRecord{Target: l.ID, Reporter: ID{7, byte(i), byte(i >> 8)}, Action: Advice(1 + i%7)}
		l.Taken[one.Action]++
		for _, change := range []Change{{Key: one.key(), New: one.appendTo(nil)},
			{Key: l.key(), Old: raw, New: l.appendTo(nil), OldDue: l.purgeAt(), NewDue: l.purgeAt()}} {
			if err := network.state.Put(change); err != nil {
				t.Fatal(err)
			}
		}
	}
	network.now = l.purgeAt() + 1
	for i, left := range []int{many - MaxActRemovals, many - 2*MaxActRemovals, 0} {
		network.mustAccept(network.command(hub, 1, &RevokeCertificate{Fingerprint: Hash{1, byte(i)}}), nil)
		if n := network.state.count(TableActs); n != left {
			t.Fatalf("command %d leaves %d acts, want %d", i, n, left)
		}
	}
	if n := network.state.count(TableListings); n != 0 {
		t.Errorf("%d listings are left", n)
	}
}

func TestMaxLifetimePerRiskCode(t *testing.T) {
	network := newProtocol2Network(t)
	network.mustAccept(network.command(hub, 2, &SetMaxLifetimes{Lives: []MaxLifetime{{3, 20}, {4, 40}}}), nil)
	r := reportOn(KindPhone, 1, network.now)
	for _, c := range []struct {
		code uint16
		days int64
		want string
	}{{3, 20, "created"}, {3, 21, "bad_expiry"}, {4, 40, "created"}, {5, 1830, "created"}, {5, 1831, "bad_expiry"}} {
		r.item.Code, r.item.Expiry = c.code, network.now+1+c.days*day
		if got := resultOf(network.publish(acquirer, 1, r)); got != c.want {
			t.Errorf("code %d for %d days: %s, want %s", c.code, c.days, got, c.want)
		}
	}
	lives, err := LoadMaxLifetimes(network.state)
	if err != nil {
		t.Fatal(err)
	}
	far := &Item{Code: 3, Expiry: network.now + 21*day}
	if err := lives.Check(far, network.now); err == nil || !strings.Contains(err.Error(), "20 days") {
		t.Errorf("the refusal does not name the maximum lifetime: %v", err)
	}
	for _, bad := range [][]MaxLifetime{{{4, 1}, {3, 1}}, {{3, 1}, {3, 2}}, {{3, 0}}, {{3, math.MaxUint16}}} {
		network.mustRefuse(network.command(hub, 2, &SetMaxLifetimes{Lives: bad}), nil, BadField)
	}
	network.mustRefuse(network.command(hub, 2, &SetMaxLifetimes{Lives: lives.Longest}), nil, NothingToDo)
	network.mustAccept(network.command(hub, 2, &SetMaxLifetimes{}), nil)
}

// Under protocol 1, operations of later protocols are malformed and get no ledger entry.
func TestProtocol1IgnoresLaterItems(t *testing.T) {
	network := newTestNetwork(t)
	network.publish(acquirer, 1, reportOn(KindPhone, 1, network.now))
	id := ListingID{Leaf: uint64(len(network.log) - 1)}
	for _, d := range []func(*testNetwork, actor, ListingID, report) Result{sendSuspensionItem(ItemSuspend), sendSuspensionItem(ItemResume), reportHold} {
		if res := d(network, hub, id, report{}); refusalKindOf(res) != Malformed || res.Leaf {
			t.Errorf("got %s, added to the ledger: %t; want malformed, false", refusalKindOf(res), res.Leaf)
		}
	}
	r := reportOn(KindPhone, 1, network.now)
	network.now += 29 * day
	if got := resultOf(reportNewEvidence(network, acquirer, id, r)); got != "revised" {
		t.Errorf("new evidence under protocol 1: got %s, want revised", got)
	}
}
