package risk

import (
	"slices"
	"testing"
)

// replayFixture is a network with listings that a false outcome can point to. All are of phones, except the first of
// the case.
type replayFixture struct {
	*testNetwork
	caseMerchant, casePhone                              ListingID
	single, suspended, ended, foreign, otherCode, copied ListingID
	otherList                                            ListingID
}

func newReplayFixture(t *testing.T) *replayFixture {
	f := &replayFixture{testNetwork: newTestNetwork(t)}
	f.raiseProtocol(firstProtocolWithSources)
	list := func(a actor, subject uint64, change func(*report)) ListingID {
		r := reportOn(KindPhone, subject, foundingTime)
		change(&r)
		f.publish(a, 1, r)
		return ListingID{Leaf: uint64(len(f.log) - 1)}
	}
	asIs := func(*report) {}
	f.publish(acquirer, 1, f.caseReports(asIs)...)
	f.caseMerchant = ListingID{Leaf: uint64(len(f.log) - 1)}
	f.casePhone = ListingID{Leaf: f.caseMerchant.Leaf, Item: 1}
	f.single, f.suspended, f.ended, f.foreign = list(acquirer, 2, asIs), list(acquirer, 3, asIs), list(acquirer, 4, asIs), list(wallet, 2, asIs)
	f.otherCode = list(acquirer, 2, func(r *report) { r.item.Code = 9 })
	f.otherList = list(acquirer, 2, func(r *report) { r.item.List = ListWatch; r.body.Action = Observe })
	f.copied = list(acquirer, 5, func(r *report) { r.item.Origin = Origin{Kind: OriginCopy, Ref: idNamed("feed")} })
	f.lift(acquirer, f.ended, LiftWithdrawn)
	item, body := newSuspensionItem(ItemSuspend, f.suspended)
	f.mustAccept(f.command(hub, 1, &Listings{}, item), []Body{body})
	return f
}

func (f *replayFixture) caseReports(change func(*report)) []report {
	reports := []report{reportOn(KindMerchant, 1, foundingTime), reportOn(KindPhone, 1, foundingTime)}
	change(&reports[0])
	change(&reports[1])
	reports[1].item.Op = ItemAddIdentifier
	return reports
}

// accepts reports whether a replay without bodies gives the recorded outcomes, and refuses the items otherwise.
func (f *replayFixture) accepts(t *testing.T, reports []report, recorded ...Outcome) bool {
	t.Helper()
	var items []Item
	var bodies []Body
	for _, r := range reports {
		item, body := r.itemAndBody(t)
		items, bodies = append(items, item), append(bodies, body)
	}
	e := f.entry(f.sign(f.command(acquirer, 1, &Listings{}, items...), bodies))
	e.Signed.Bodies = make([]Body, len(bodies))
	result, err := stepWithFaults(t, f.state.clone(), e, uint64(len(f.log)), recorded)
	if err != nil || len(result.Outcomes) != len(reports) {
		t.Fatalf("got %+v, %v", result, err)
	}
	if slices.Equal(result.Outcomes, recorded) {
		return true
	}
	if slices.ContainsFunc(result.Outcomes, func(o Outcome) bool { return o.Status != Refused }) {
		t.Errorf("the false outcomes %+v gave %+v instead of a refusal", recorded, result.Outcomes)
	}
	return false
}

var (
	unchangedReport = func(*report) {}
	laterExpiry     = func(r *report) { r.item.Expiry += day; r.item.SourceDate++ }
	higherLevel     = func(r *report) { r.item.Level = 1 }
	newerEvidence   = func(r *report) { r.item.Level = 1; r.item.SourceDate++ }
	pastExpiry      = func(r *report) { r.item.Expiry = foundingTime }
)

// Nodes that agree on a false outcome can forge the state's digest too. So the replay itself must refuse an outcome
// that the readable part of an erased item contradicts.
func TestReplayRefusesImpossibleOutcomesOfAListing(t *testing.T) {
	f := newReplayFixture(t)
	for name, c := range map[string]struct {
		change     func(*report)
		recorded   Outcome
		isPossible bool
	}{
		"unchanged":                            {unchangedReport, Outcome{Status: Unchanged, Target: f.single}, true},
		"extended":                             {laterExpiry, Outcome{Status: Extended, Target: f.single}, true},
		"revised":                              {higherLevel, Outcome{Status: Revised, Target: f.single}, true},
		"renewed":                              {newerEvidence, Outcome{Status: WasRenewed, Target: f.single}, true},
		"beside too many of other sources":     {unchangedReport, Outcome{Status: TooManyListings, Target: f.copied}, true},
		"unchanged despite a later expiry":     {laterExpiry, Outcome{Status: Unchanged, Target: f.single}, false},
		"renewed without newer evidence":       {higherLevel, Outcome{Status: WasRenewed, Target: f.single}, false},
		"renewed while suspended":              {newerEvidence, Outcome{Status: WasRenewed, Target: f.suspended}, false},
		"revised although it has expired":      {pastExpiry, Outcome{Status: Revised, Target: f.single}, false},
		"revises another kind":                 {higherLevel, Outcome{Status: Revised, Target: f.caseMerchant}, false},
		"revises another list":                 {higherLevel, Outcome{Status: Revised, Target: f.otherList}, false},
		"revises another source":               {higherLevel, Outcome{Status: Revised, Target: f.copied}, false},
		"too many beside its own listing":      {unchangedReport, Outcome{Status: TooManyListings, Target: f.single}, false},
		"too many beside an ended listing":     {unchangedReport, Outcome{Status: TooManyListings, Target: f.ended}, false},
		"too many although it has expired":     {pastExpiry, Outcome{Status: TooManyListings, Target: f.copied}, false},
		"too many beside another risk type":    {func(r *report) { r.item.Code = 9 }, Outcome{Status: TooManyListings, Target: f.copied}, false},
		"too many although it names the list":  {func(r *report) { r.item.Origin.Ref = idNamed("list") }, Outcome{Status: TooManyListings, Target: f.single}, false},
		"created additionally, though expired": {pastExpiry, Outcome{Status: CreatedAdditional}, false},
	} {
		r := reportOn(KindPhone, 2, foundingTime)
		c.change(&r)
		if got := f.accepts(t, []report{r}, c.recorded); got != c.isPossible {
			t.Errorf("%s: accepted is %v", name, got)
		}
	}
}

func TestReplayRefusesImpossibleOutcomesOfACase(t *testing.T) {
	f := newReplayFixture(t)
	for name, c := range map[string]struct {
		change                      func(*report)
		merchantStatus, phoneStatus Status
		phone                       ListingID
		isPossible                  bool
	}{
		"unchanged":                        {unchangedReport, Unchanged, Unchanged, f.casePhone, true},
		"extended":                         {laterExpiry, Extended, Extended, f.casePhone, true},
		"revised":                          {higherLevel, Revised, Revised, f.casePhone, true},
		"renewed":                          {newerEvidence, WasRenewed, WasRenewed, f.casePhone, true},
		"extended to the same expiry":      {unchangedReport, Extended, Extended, f.casePhone, false},
		"only one identifier extended":     {unchangedReport, Unchanged, Extended, f.casePhone, false},
		"unchanged despite a later expiry": {laterExpiry, Unchanged, Unchanged, f.casePhone, false},
		"renewed without newer evidence":   {higherLevel, WasRenewed, WasRenewed, f.casePhone, false},
		"revised although it has expired":  {pastExpiry, Revised, Revised, f.casePhone, false},
		"lifts":                            {higherLevel, Revised, Lifted, f.casePhone, false},
		"revises an ended listing":         {higherLevel, Revised, Revised, f.ended, false},
		"revises a missing listing":        {higherLevel, Revised, Revised, ListingID{Leaf: 999}, false},
		"revises another's listing":        {higherLevel, Revised, Revised, f.foreign, false},
		"revises another risk type":        {higherLevel, Revised, Revised, f.otherCode, false},
		"revises another source":           {higherLevel, Revised, Revised, f.copied, false},
	} {
		recorded := []Outcome{{Status: c.merchantStatus, Target: f.caseMerchant}, {Status: c.phoneStatus, Target: c.phone}}
		if got := f.accepts(t, f.caseReports(c.change), recorded...); got != c.isPossible {
			t.Errorf("%s: accepted is %v", name, got)
		}
	}
}
