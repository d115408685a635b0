package risk

import (
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"
)

// newNetworkWithCases returns a network at protocol 3, which introduced cases. A case is the group
// of listings from one report with several identifiers, such as a merchant and its phone.
func newNetworkWithCases(t rapid.TB) *testNetwork {
	network := newTestNetwork(t)
	network.raiseProtocol(3)
	return network
}

// newCaseReports returns the reports of one case, one for each kind of identifier. If change is not
// nil, it is applied to each report.
func newCaseReports(network *testNetwork, change func(*report), kinds ...Kind) []report {
	var reports []report
	for i, kind := range kinds {
		r := reportOn(kind, 1, network.now)
		if change != nil {
			change(&r)
		}
		if i > 0 {
			r.item.Op = ItemAddIdentifier
		}
		reports = append(reports, r)
	}
	return reports
}

// currentListings returns the current listings of a subject.
func (network *testNetwork) currentListings(kind Kind, subject uint64) (list []*Listing) {
	token := reportOn(kind, subject, network.now).body.Token
	for _, l := range network.state.listings() {
		content, err := DecodeListingBody(network.state.bodies[l.Rev].Data)
		if err != nil {
			network.t.Fatal(err)
		}
		if content.Token == token && l.Item.Kind == kind && !l.StateAt(network.now).Terminal() {
			list = append(list, l)
		}
	}
	return list
}

func outcomeStatuses(res Result) (list []Status) {
	for _, o := range res.Outcomes {
		list = append(list, o.Status)
	}
	return list
}

func TestCaseCountsAsOneReport(t *testing.T) {
	network := newNetworkWithCases(t)
	res := network.publish(acquirer, 1, newCaseReports(network, nil, KindMerchant, KindCompany, KindPerson, KindPhone)...)
	if got := outcomeStatuses(res); !slices.Equal(got, []Status{Created, Created, Created, Created}) {
		t.Fatalf("got %v", got)
	}
	reputation := func() Reputation {
		r, err := LoadReputation(network.state, acquirer.id)
		if err != nil {
			t.Fatal(err)
		}
		return r
	}
	if r := reputation(); r.Reported != 1 || r.Errors != 0 {
		t.Errorf("got reputation %+v, want 1 report and no false reports", r)
	}
	second := network.publish(acquirer, 1, newCaseReports(network, func(r *report) { r.item.Expiry, r.item.SourceDate = foundingTime+30*day, foundingTime-day }, KindPhone, KindMerchant, KindPerson, KindCompany)...)
	if got := outcomeStatuses(second); slices.Contains(got, Created) {
		t.Errorf("same identifiers in another order: got %v, want no new listing", got)
	}
	phone := network.currentListings(KindPhone, 1)[0]
	if out := network.lift(hub, phone.ID, LiftWrongReport); out.Status != Lifted {
		t.Fatalf("got %+v", out)
	}
	for _, l := range network.state.listings() {
		if l.State != LiftedError {
			t.Errorf("%s listing: got state %s, want lifted_error", l.Item.Kind, l.State)
		}
	}
	if r := reputation(); r.Reported != 1 || r.Errors != 1 {
		t.Errorf("got reputation %+v, want 1 report and 1 false report", r)
	}
}

// Reporting a case again with an identifier added or removed does not create a second case.
func TestRepeatedReportUpdatesCaseIdentifiers(t *testing.T) {
	sameDay := func(r *report) { r.item.SourceDate = foundingTime - 2*day }
	nextDay := func(r *report) { r.item.SourceDate = foundingTime - day }
	for _, c := range []struct {
		name          string
		first, second []Kind
		change        func(*report)
		currentKinds  []Kind
	}{
		{"an additional identifier", []Kind{KindMerchant, KindPhone}, []Kind{KindMerchant, KindPerson, KindPhone}, sameDay, []Kind{KindMerchant, KindPerson, KindPhone}},
		{"an additional identifier in front", []Kind{KindPerson, KindPhone}, []Kind{KindMerchant, KindPerson, KindPhone}, sameDay, []Kind{KindMerchant, KindPerson, KindPhone}},
		{"an additional identifier that had its own listing", []Kind{KindPhone}, []Kind{KindMerchant, KindPhone}, sameDay, []Kind{KindMerchant, KindPhone}},
		{"one identifier fewer, with a later date", []Kind{KindMerchant, KindPerson, KindPhone}, []Kind{KindMerchant, KindPhone}, nextDay, []Kind{KindMerchant, KindPhone}},
		{"one identifier fewer, with the same date", []Kind{KindMerchant, KindPerson, KindPhone}, []Kind{KindMerchant, KindPhone}, sameDay, []Kind{KindMerchant, KindPerson, KindPhone}},
		{"only one identifier", []Kind{KindMerchant, KindPerson}, []Kind{KindPerson}, nextDay, []Kind{KindMerchant, KindPerson}},
	} {
		t.Run(c.name, func(t *testing.T) {
			network := newNetworkWithCases(t)
			first := newCaseReports(network, sameDay, c.first...)
			network.publish(acquirer, 1, first...)
			second := newCaseReports(network, c.change, c.second...)
			network.publish(acquirer, 1, second...)
			var currentKinds []Kind
			for kind := range Kinds {
				if kind == 0 {
					continue
				}
				switch list := network.currentListings(kind, 1); {
				case len(list) > 1:
					t.Errorf("got %d listings of the same %s, want 1", len(list), kind)
				case len(list) == 1:
					currentKinds = append(currentKinds, kind)
					if len(list[0].members()) != len(c.currentKinds) {
						t.Errorf("%s listing: got a case of %d identifiers", kind, len(list[0].members()))
					}
				}
			}
			slices.Sort(c.currentKinds)
			if !slices.Equal(currentKinds, c.currentKinds) {
				t.Errorf("%v are listed, want %v", currentKinds, c.currentKinds)
			}
			if r, _ := LoadReputation(network.state, acquirer.id); r.Reported != 1 {
				t.Errorf("got %d reports in the reputation, want 1", r.Reported)
			}
		})
	}
}

// Two merchants with the same owner are two cases. If one case is lifted, the owner stays listed
// through the other case.
func TestCasesWithSharedIdentifierEndSeparately(t *testing.T) {
	network := newNetworkWithCases(t)
	merchant := func(n uint64) []report {
		shop, owner := reportOn(KindMerchant, n, foundingTime), reportOn(KindPerson, 1, foundingTime)
		owner.item.Op = ItemAddIdentifier
		return []report{shop, owner}
	}
	network.publish(acquirer, 1, merchant(1)...)
	if got := outcomeStatuses(network.publish(acquirer, 1, merchant(2)...)); !slices.Equal(got, []Status{Created, CreatedAdditional}) {
		t.Fatalf("got %v", got)
	}
	for n := range uint64(2) {
		if got := outcomeStatuses(network.publish(acquirer, 1, merchant(n+1)...)); !slices.Equal(got, []Status{Unchanged, Unchanged}) {
			t.Errorf("repeated report: got %v, want unchanged", got)
		}
	}
	network.lift(acquirer, network.currentListings(KindMerchant, 1)[0].ID, LiftWithdrawn)
	if remaining := network.currentListings(KindPerson, 1); len(remaining) != 1 || len(network.currentListings(KindMerchant, 2)) != 1 || len(network.currentListings(KindMerchant, 1)) != 0 {
		t.Errorf("%d listings of the person are left", len(remaining))
	}
}

// One reporter can list an identifier in several cases. The additional listings are called parallel
// listings. Their number is capped, so that a check stays fast even if many merchants share a phone
// number.
func TestParallelListingsAreCapped(t *testing.T) {
	network := newNetworkWithCases(t)
	merchantReports := func(n uint64) []report {
		merchant, phone := reportOn(KindMerchant, n, foundingTime), reportOn(KindPhone, 1, foundingTime)
		phone.item.Op = ItemAddIdentifier
		return []report{merchant, phone}
	}
	for round, want := range []Status{Created, Unchanged} {
		for n := range uint64(MaxParallelListings + 5) {
			got := outcomeStatuses(network.publish(acquirer, 1, merchantReports(n)...))
			if shared := n > MaxParallelListings; got[0] != want || shared != (got[1] == TooManyListings) {
				t.Errorf("round %d, merchant %d: %v", round, n, got)
			}
		}
	}
	if n := len(network.currentListings(KindPhone, 1)); n != MaxParallelListings+1 {
		t.Errorf("got %d listings of the phone, want MaxParallelListings+1", n)
	}
	if last := network.currentListings(KindMerchant, MaxParallelListings+3); len(last) != 1 || last[0].Case != nil {
		t.Errorf("the last merchant: %+v", last)
	}
}

func TestRevisionOfOneIdentifierAppliesToTheCase(t *testing.T) {
	network := newNetworkWithCases(t)
	network.publish(acquirer, 1, newCaseReports(network, func(r *report) { r.body.Note = "old" }, KindMerchant, KindPhone)...)
	phone := reportOn(KindPhone, 1, network.now)
	phone.body.Note, phone.item.Level = "new", 1
	network.publish(acquirer, 1, phone)
	merchant := network.currentListings(KindMerchant, 1)[0]
	body, err := (&stateMachine{State: network.state}).effectiveBody(merchant)
	if err != nil {
		t.Fatal(err)
	}
	content, err := DecodeListingBody(body.Data)
	if err != nil || content.Note != "new" || content.Token != reportOn(KindMerchant, 1, 0).body.Token || merchant.Item.Level != 1 {
		t.Errorf("the merchant's listing has the content %+v, level %d (%v)", content, merchant.Item.Level, err)
	}
}

// If a phone now belongs to somebody else, its listing ends, and the merchant stays listed.
func TestOneIdentifierCanLeaveItsCase(t *testing.T) {
	network := newNetworkWithCases(t)
	network.publish(acquirer, 1, newCaseReports(network, nil, KindMerchant, KindPerson, KindPhone)...)
	if out := network.lift(acquirer, network.currentListings(KindPhone, 1)[0].ID, LiftKeepingCase); out.Status != Lifted {
		t.Fatalf("got %+v", out)
	}
	if len(network.currentListings(KindPhone, 1)) != 0 || len(network.currentListings(KindMerchant, 1)[0].members()) != 2 {
		t.Error("the phone is still listed, or other listings of the case have ended too")
	}
	network.lift(acquirer, network.currentListings(KindPerson, 1)[0].ID, LiftKeepingCase)
	if merchant := network.currentListings(KindMerchant, 1)[0]; merchant.Case != nil {
		t.Errorf("the merchant still has a case with %v", merchant.Case.Members)
	}
	oldNetwork := newTestNetwork(t)
	oldNetwork.publish(acquirer, 1, reportOn(KindPhone, 1, oldNetwork.now))
	if out := oldNetwork.lift(acquirer, oldNetwork.currentListings(KindPhone, 1)[0].ID, LiftKeepingCase); out.Refusal != BadField {
		t.Errorf("under protocol 1: %+v", out)
	}
}

func TestCaseIsRefusedAsAWhole(t *testing.T) {
	network := newNetworkWithCases(t)
	duplicate := newCaseReports(network, nil, KindMerchant, KindPhone, KindPhone)
	largeCase := newCaseReports(network, nil, slices.Repeat([]Kind{KindPhone}, MaxCaseIdentifiers+1)...)
	for i := range largeCase {
		largeCase[i].body.Token[1] = byte(i)
	}
	withoutFirst := newCaseReports(network, nil, KindMerchant, KindPhone)[1:]
	for name, c := range map[string]struct {
		reports []report
		want    Refusal
	}{"an identifier twice": {duplicate, BadField}, "too many identifiers": {largeCase, TooMany}, "ItemAddIdentifier as the first item": {withoutFirst, BadField}} {
		for _, o := range network.publish(acquirer, 1, c.reports...).Outcomes {
			if o.Status != Refused || o.Refusal != c.want {
				t.Errorf("%s: %+v", name, o)
			}
		}
	}
	if n := len(network.state.listings()); n != 0 {
		t.Errorf("got %d listings, want 0", n)
	}
}

func TestOlderProtocolsRefuseCases(t *testing.T) {
	network := newTestNetwork(t)
	network.raiseProtocol(2)
	var items []Item
	var bodies []Body
	for _, r := range newCaseReports(network, nil, KindMerchant, KindPhone) {
		item, body := r.itemAndBody(t)
		items, bodies = append(items, item), append(bodies, body)
	}
	// Leaf reports whether the command was added to the ledger.
	if res := network.mustRefuse(network.command(acquirer, 1, &Listings{}, items...), bodies, Malformed); res.Leaf {
		t.Error("the refused command was added to the ledger; older nodes would not add it")
	}
}

// After any sequence of commands, all listings of a case have the same state and expiry, and their
// content is readable.
func TestListingsOfACaseStayConsistent(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		network := runRandomHistory(rt)
		currentCases := map[string]ListingID{}
		for _, l := range network.state.listings() {
			if l.Case == nil {
				continue
			}
			for _, m := range l.Case.Members {
				other := network.listing(m.Listing)
				if !slices.Equal(other.members(), l.Case.Members) || other.Item.Kind != m.Kind || other.Reporter != l.Reporter {
					rt.Fatalf("listing %s has a case with %v, but this member does not belong to it", l.ID, m)
				}
				if other.State != l.State || other.EndedAt != l.EndedAt || other.Item.Expiry != l.Item.Expiry || other.Item.SourceDate != l.Item.SourceDate ||
					other.Item.Level != l.Item.Level || other.Item.Origin != l.Item.Origin || other.purgeAt() != l.purgeAt() {
					rt.Fatalf("listings of one case differ:\n%+v\n%+v", l, other)
				}
			}
			if overrideID := l.ContentItem(); overrideID != (ItemID{}) && !slices.ContainsFunc(l.Case.Members, func(m CaseMember) bool { return network.listing(m.Listing).Rev == overrideID }) {
				rt.Fatalf("listing %s has the content of item %s, which belongs to no listing of its case", l.ID, overrideID)
			}
			if body, err := (&stateMachine{State: network.state}).effectiveBody(l); err != nil || body.Erased() {
				rt.Fatalf("listing %s has no content: %v", l.ID, err)
			}
			if l.StateAt(network.now).Terminal() || len(l.Case.Members) == 0 || l.Case.Members[0].Listing != l.ID {
				continue
			}
			if other, duplicate := currentCases[network.caseKey(l)]; duplicate {
				rt.Fatalf("cases %s and %s have the same identifiers", l.ID, other)
			}
			currentCases[network.caseKey(l)] = l.ID
		}
	})
}

// caseKey returns a string that is equal for cases with the same identifiers and source.
func (network *testNetwork) caseKey(l *Listing) string {
	var keys []string
	for _, m := range l.Case.Members {
		other := network.listing(m.Listing)
		content, err := DecodeListingBody(network.state.bodies[other.Rev].Data)
		if err != nil {
			network.t.Fatal(err)
		}
		key := other.indexKey(content.Token)
		key.Beside = ListingID{} // ignore the field that distinguishes parallel listings
		keys = append(keys, string(key.AppendTo(nil)))
	}
	slices.Sort(keys)
	return strings.Join(keys, "") + l.Item.Origin.Kind.String() + l.Item.Origin.Ref.String()
}

// A revision of one identifier leaves the old bodies of the others. A report that equals such a body still changes
// the case.
func TestReportRestoresTheContentThatOneIdentifierHasRevised(t *testing.T) {
	network := newNetworkWithCases(t)
	original := newCaseReports(network, func(r *report) { r.body.Note = "old" }, KindMerchant, KindPhone, KindDevice)
	network.publish(acquirer, 1, original...)
	device := original[2]
	device.item.Op, device.body.Note = ItemPublish, "new"
	network.publish(acquirer, 1, device)
	if got := outcomeStatuses(network.publish(acquirer, 1, original[:2]...)); !slices.Equal(got, []Status{Revised, Revised}) {
		t.Errorf("got the outcomes %v, want two revisions", got)
	}
	body, err := (&stateMachine{State: network.state}).effectiveBody(network.currentListings(KindMerchant, 1)[0])
	if err != nil {
		t.Fatal(err)
	}
	if content, err := DecodeListingBody(body.Data); err != nil || content.Note != "old" {
		t.Errorf("the merchant's listing has the content %+v: %v", content, err)
	}
}
