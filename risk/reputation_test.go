package risk

import (
	"fmt"
	"os"
	"strings"
	"testing"
)

func (network *testNetwork) reputation(reporter actor) Reputation {
	network.t.Helper()
	r, err := LoadReputation(network.state, reporter.id)
	if err != nil {
		network.t.Fatal(err)
	}
	return r
}

// reportWeight returns the weight that a report with medium-strength evidence (tier 2) would have
// if this reporter made it. The weight is scaled by Precision, which rates the reporter's
// reliability from 0 to 1000.
func (network *testNetwork) reportWeight(reporter actor) int {
	p := PolicyOf(ProtocolVersion)
	return int(p.Tiers[2]) * int(p.Precision(network.reputation(reporter))) / 1000
}

// reportMany reports the merchants numbered [from, to), and returns the first listing of each
// command. It records no history, because that would hash the whole state after each command.
func (network *testNetwork) reportMany(reporter actor, from, to uint64) (firstIDs []ListingID) {
	network.t.Helper()
	for from < to {
		var items []Item
		var bodies []Body
		for ; from < to && len(items) < MaxItems; from++ {
			r := reportOn(KindMerchant, from, network.now)
			r.item.Expiry = network.now + 1000*day
			item, body := r.itemAndBody(network.t)
			items, bodies = append(items, item), append(bodies, body)
		}
		e := network.entry(network.sign(network.command(reporter, 1, &Listings{}, items...), bodies))
		res, err := Step(network.state, e, uint64(len(network.log)), nil)
		if err != nil || res.Refusal != nil || res.Outcomes[0].Status != Created {
			network.t.Fatalf("%v, %v", res.Refusal, err)
		}
		firstIDs = append(firstIDs, ListingID{Leaf: uint64(len(network.log))}) // Leaf is the command's index in the log
		network.log = append(network.log, appliedLeaf{})
	}
	return firstIDs
}

// confirmAll confirms the listings on behalf of author.
func (network *testNetwork) confirmAll(author actor, ids ...ListingID) {
	network.t.Helper()
	p := &Findings{}
	for _, id := range ids {
		p.List = append(p.List, Finding{Target: id, Result: FoundCorrect})
	}
	network.mustAccept(network.command(author, 1, p), nil)
}

func newNetworkAtNewestProtocol(t *testing.T) *testNetwork {
	network := newTestNetwork(t)
	network.raiseProtocol(ProtocolVersion)
	return network
}

// waysToLoseComplaint are the ways in which a reporter loses a complaint.
var waysToLoseComplaint = map[string]func(network *testNetwork, name string){
	"conceded": func(network *testNetwork, name string) { network.answerComplaint(acquirer, name, Concede) },
	"conceded late": func(network *testNetwork, name string) {
		network.now += 10 * day
		network.answerComplaint(acquirer, name, Concede)
	},
	"lifted as a false report": func(network *testNetwork, name string) {
		liftAsError(network, acquirer, network.complaint(name).Listing, report{})
	},
	"withdrawn": func(network *testNetwork, name string) {
		network.lift(acquirer, network.complaint(name).Listing, LiftWithdrawn)
	},
	"never answered": func(network *testNetwork, name string) {
		network.now += 30 * day
		network.reportMany(wallet, uint64(network.now), uint64(network.now)+1)
	},
	"overturned by the hub": func(network *testNetwork, name string) {
		network.answerComplaint(acquirer, name, ConfirmListing)
		network.answerComplaint(hub, name, Overturn)
	},
}

// After one lost complaint, a small institution's reports still weigh enough to trigger extra
// authentication (step_up). After two lost complaints within a year, they no longer do.
func TestWeightAfterLostComplaints(t *testing.T) {
	stepUp := int(PolicyOf(ProtocolVersion).StepUp)
	for scenario, lose := range waysToLoseComplaint {
		for goodCount := uint64(0); goodCount <= 20; goodCount++ {
			t.Run(fmt.Sprintf("%s with %d good reports", scenario, goodCount), func(t *testing.T) {
				network := newNetworkAtNewestProtocol(t)
				for n := uint64(0); n < goodCount; n += GoodReportsPerConfirmation {
					network.confirmAll(wallet, network.reportMany(acquirer, n, min(goodCount, n+GoodReportsPerConfirmation))...)
				}
				if r := network.reputation(acquirer); r.GoodReports() != goodCount {
					t.Fatalf("got %d good reports, want %d: %+v", r.GoodReports(), goodCount, r)
				}
				loseNextComplaint := func(n uint64) int {
					id, name := network.reportMany(acquirer, 100+n, 101+n)[0], fmt.Sprint("complaint ", n)
					if got := network.fileComplaint(wallet, id, name, WrongFacts); got != "noted" {
						t.Fatalf("complaint %d: got %s, want noted", n, got)
					}
					lose(network, name)
					return network.reportWeight(acquirer)
				}
				first := loseNextComplaint(1)
				network.now += 200 * day
				if second := loseNextComplaint(2); first <= stepUp || second >= stepUp {
					t.Errorf("after one lost complaint a report weighs %d, after the second %d; step_up needs %d: %+v", first, second, stepUp, network.reputation(acquirer))
				}
			})
		}
	}
}

func TestSingleLostComplaintExpiresAfterAYear(t *testing.T) {
	network := newNetworkAtNewestProtocol(t)
	for n := range uint64(4) {
		id, name := network.reportMany(acquirer, n, n+1)[0], fmt.Sprint("complaint ", n)
		network.fileComplaint(wallet, id, name, WrongFacts)
		network.answerComplaint(acquirer, name, ConfirmListing)
		network.answerComplaint(hub, name, Overturn)
		if got := network.reportWeight(acquirer); got <= 350 {
			t.Errorf("year %d: got weight %d, want more than 350", n+1, got)
		}
		network.now += 366 * day
	}
}

// Nobody complains about a subject that does not exist. If unconfirmed reports counted as good, a
// reporter could therefore raise its weight by reporting made-up subjects.
func TestUnconfirmedReportsDoNotRaiseTheWeight(t *testing.T) {
	honest, liar := newNetworkAtNewestProtocol(t), newNetworkAtNewestProtocol(t)
	precision := func(network *testNetwork) uint16 {
		return PolicyOf(ProtocolVersion).Precision(network.reputation(acquirer))
	}
	for _, network := range []*testNetwork{honest, liar} {
		network.confirmAll(wallet, network.reportMany(acquirer, 0, 5)...)
	}
	liar.reportMany(acquirer, 1000, 51_000)
	for _, network := range []*testNetwork{honest, liar} {
		id := network.reportMany(acquirer, 100, 101)[0]
		network.fileComplaint(wallet, id, "one", WrongFacts)
		network.answerComplaint(acquirer, "one", Concede)
	}
	want := precision(honest)
	if got := precision(liar); want == 1000 || got != want {
		t.Errorf("with 50,000 more reports before a lost complaint: got precision %d, want %d", got, want)
	}
	liar.reportMany(acquirer, 51_000, 101_000)
	if got := precision(liar); got != want {
		t.Errorf("with 50,000 more reports after the lost complaint: got precision %d, want %d", got, want)
	}
}

// liftAsFalseReports lifts (removes) all listings that some commands created. firstIDs holds
// the first listing of each command, and perCommand is the number of listings per command.
func (network *testNetwork) liftAsFalseReports(author actor, perCommand int, firstIDs ...ListingID) {
	network.t.Helper()
	for _, id := range firstIDs {
		var items []Item
		var bodies []Body
		for n := range perCommand {
			item, body := newLiftItem(ListingID{Leaf: id.Leaf, Item: uint16(n)}, LiftWrongReport)
			items, bodies = append(items, item), append(bodies, body)
		}
		network.mustAccept(network.command(author, 1, &Listings{}, items...), bodies)
	}
}

func TestLiftedImportsUnderProtocol8(t *testing.T) {
	network := newNetworkAtProtocol8(t)
	network.confirmAll(wallet, network.reportMany(acquirer, 0, 10)...)
	wrongIDs := network.reportMany(acquirer, 100, 100+4*MaxItems)
	network.confirmAll(wallet, wrongIDs[0]) // somebody has confirmed one of the wrong reports
	network.now += 60 * hour
	network.liftAsFalseReports(acquirer, MaxItems, wrongIDs[0], wrongIDs[2])
	network.now += 30 * hour // a pause before the remaining lifts
	network.liftAsFalseReports(acquirer, MaxItems, wrongIDs[1], wrongIDs[3])
	if r := network.reputation(acquirer); r.Reported != 10 || r.Errors != 1 || r.GoodReports() != 9 {
		t.Errorf("got %+v with %d good reports, want 10 reports, 1 false report and 9 good", r, r.GoodReports())
	}
	network.now += 80 * day
	network.liftAsFalseReports(acquirer, 100, network.reportMany(acquirer, 10_000, 10_100)...)
	if r := network.reputation(acquirer); r.Errors != 101 || r.WeightLoss.Reason != LostByError {
		t.Errorf("a second lifted import within 90 days: %+v", r)
	}
	network.now += 91 * day
	network.liftAsFalseReports(acquirer, 100, network.reportMany(acquirer, 20_000, 20_100)...)
	if r := network.reputation(acquirer); r.Errors != 102 || r.Reported != 10 {
		t.Errorf("another lifted import after 90 days: %+v", r)
	}
}

func TestReportsOfDifferentMonthsAreSeparateImports(t *testing.T) {
	r := Reputation{}
	for month := range int64(12) {
		for range 100 {
			r.Errors += r.UndoneImport.countReport(foundingTime+month*30*day, foundingTime+400*day)
		}
	}
	if r.Errors != 12 {
		t.Errorf("twelve monthly imports undone together: got %d false reports, want 12", r.Errors)
	}
	r.Errors += r.UndoneImport.countReport(foundingTime+370*day, foundingTime+402*day)
	r.Errors += r.UndoneImport.countReport(foundingTime+370*day, foundingTime+402*day)
	if r.Errors != 14 {
		t.Errorf("two reports undone two days later: got %d false reports, want 2", r.Errors-12)
	}
}

func TestWeeklyWithdrawalsCostWeight(t *testing.T) {
	for _, reason := range []LiftReason{LiftWrongReport, LiftWithdrawn} {
		testWeeklyReportAndLift(t, reason)
	}
}

func TestWithdrawnImportCountsAsOneFalseReport(t *testing.T) {
	network := newNetworkAtNewestProtocol(t)
	id := network.reportMany(acquirer, 0, 100)[0]
	for n := range uint16(100) {
		network.lift(acquirer, ListingID{Leaf: id.Leaf, Item: n}, LiftWithdrawn)
	}
	if r := network.reputation(acquirer); r.Reported != 0 || r.Errors != 1 {
		t.Errorf("got %+v, want no reports and 1 false report", r)
	}
}

func testWeeklyReportAndLift(t *testing.T, reason LiftReason) {
	network := newNetworkAtNewestProtocol(t)
	for week := range 8 {
		r := reportOn(KindMerchant, 7, network.now)
		r.body.OccurredFrom = network.now // new evidence, or the report is refused
		network.publish(acquirer, 1, r)
		id := ListingID{Leaf: uint64(len(network.log) - 1)}
		network.now += 3 * day
		network.lift(acquirer, id, reason)
		network.now += 4 * day
		if got := network.reportWeight(acquirer); week >= 3 && got >= 350 {
			t.Errorf("%s, week %d: got weight %d, want less than 350", reason, week+1, got)
		}
	}
}

// undoAll undoes all listings that some commands created, with one Undo per command. perCommand and
// firstIDs are as in liftAsFalseReports.
func (network *testNetwork) undoAll(author actor, keyCount, perCommand int, abuse bool, firstIDs ...ListingID) {
	network.t.Helper()
	for _, id := range firstIDs {
		p := &Undo{Reporter: acquirer.id, From: firstIDs[0].Leaf, To: firstIDs[len(firstIDs)-1].Leaf + 1, IsAbuse: abuse}
		for n := range uint16(perCommand) {
			p.Listings = append(p.Listings, ListingID{Leaf: id.Leaf, Item: n})
		}
		network.mustAccept(network.command(author, keyCount, p), nil)
	}
}

func TestUndoneDisputedImportCountsAsOneFalseReport(t *testing.T) {
	network := newNetworkAtNewestProtocol(t)
	network.confirmAll(wallet, network.reportMany(acquirer, 0, 20)...)
	wrongIDs := network.reportMany(acquirer, 1000, 1000+2*MaxItems)
	for n := range uint16(3) {
		if got := network.fileComplaint(wallet, ListingID{Leaf: wrongIDs[0].Leaf, Item: 5 + n}, fmt.Sprint("complaint ", n), WrongFacts); got != "noted" {
			t.Fatalf("complaint %d: got %s, want noted", n, got)
		}
	}
	network.now += 2 * day
	for range 2 { // the user runs the undo twice
		network.undoAll(acquirer, 1, MaxItems, false, wrongIDs...)
	}
	if r := network.reputation(acquirer); r.Reported != 20 || r.Errors != 1 || r.GoodReports() != 19 || r.WeightLoss.Reason != LostByUndo {
		t.Errorf("after the undo: got %d good reports, want 19: %+v", r.GoodReports(), r)
	}
	for range 2 {
		network.undoAll(hub, 2, MaxItems, true, wrongIDs...)
	}
	before, _, lost := PolicyOf(ProtocolVersion).LostWeight(network.reputation(acquirer))
	const lostComplaint = 1
	if r := network.reputation(acquirer); r.Errors != 2*MaxItems+lostComplaint || r.WeightLoss.Reason != LostByAbuse || !lost || before != 1000 {
		t.Errorf("after the hub flagged abuse: got earlier weight %d and reputation %+v", before, r)
	}
}

func TestAbuseCountsEachReportAsFalse(t *testing.T) {
	network := newNetworkAtNewestProtocol(t)
	network.undoAll(hub, 2, 100, true, network.reportMany(acquirer, 0, 100)...)
	before, _, _ := PolicyOf(ProtocolVersion).LostWeight(network.reputation(acquirer))
	if r := network.reputation(acquirer); r.Errors != 100 || r.Reported != 0 || r.WeightLoss.Reason != LostByAbuse || before != 1000 {
		t.Errorf("got earlier weight %d and reputation %+v", before, r)
	}
}

// One confirmation makes up to [GoodReportsPerConfirmation] reports count as good. A second
// confirmation of the same report changes nothing.
func TestSecondConfirmationOfAReportHasNoEffect(t *testing.T) {
	network := newNetworkAtNewestProtocol(t)
	ids := network.reportMany(acquirer, 0, 30)
	network.confirmAll(wallet, ids[0])
	network.confirmAll(hub, ids[0])
	if r := network.reputation(acquirer); r.Reported != 30 || r.GoodReports() != GoodReportsPerConfirmation {
		t.Errorf("got %d good reports, want GoodReportsPerConfirmation: %+v", r.GoodReports(), r)
	}
	network.lift(hub, ids[0], LiftWrongReport)
	if r := network.reputation(acquirer); r.GoodReports() != 0 || r.Errors != 1 {
		t.Errorf("after the lift: got %d good reports, want no good reports and one false report: %+v", r.GoodReports(), r)
	}
	id := ListingID{Leaf: ids[0].Leaf, Item: 1}
	network.fileComplaint(wallet, id, "one", WrongFacts)
	network.answerComplaint(acquirer, "one", ConfirmListing)
	network.answerComplaint(hub, "one", Uphold)
	if r := network.reputation(acquirer); r.GoodReports() != GoodReportsPerConfirmation-1 {
		t.Errorf("after an upheld listing: got %d good reports, want GoodReportsPerConfirmation-1: %+v", r.GoodReports(), r)
	}
}

// A nightly import often drops a few recent records. Withdrawing their listings must not lower the
// reporter's weight.
func TestOccasionalWithdrawalsAreNotPenalised(t *testing.T) {
	network := newNetworkAtNewestProtocol(t)
	for n := range uint64(6) {
		id := network.reportMany(acquirer, n, n+1)[0]
		network.now += day
		if network.lift(acquirer, id, LiftWithdrawn); n == 2 {
			network.now += 91 * day
		}
	}
	if r := network.reputation(acquirer); r.Reported != 0 || r.Errors != 0 {
		t.Errorf("three reports that were withdrawn within three days, and three after a quarter: %+v", r)
	}
	id := network.reportMany(acquirer, 100, 101)[0]
	network.now += (RetractionGraceDays + 1) * day
	network.lift(acquirer, id, LiftWithdrawn)
	if r := network.reputation(acquirer); r.Reported != 1 || r.Errors != 0 {
		t.Errorf("a report that was withdrawn after %d days: %+v", RetractionGraceDays+1, r)
	}
}

// Upgrading the network to protocol 8 preserves a reporter's counts of good and false reports, and
// therefore its weight.
func TestRaiseProtocolKeepsWeights(t *testing.T) {
	network := newTestNetwork(t)
	network.raiseProtocol(firstProtocolWithConfirmations - 1)
	ids := network.reportMany(acquirer, 0, 100)
	for n := range uint16(10) {
		network.lift(hub, ListingID{Leaf: ids[0].Leaf, Item: n}, LiftWrongReport)
	}
	weightBefore := network.reportWeight(acquirer)
	network.mustAccept(network.command(hub, 2, &RaiseProtocol{Version: firstProtocolWithConfirmations}), nil)
	network.reportMany(acquirer, 1000, 1100)
	if got := network.reportWeight(acquirer); weightBefore != 366 || got != weightBefore {
		t.Errorf("got weight %d before and %d after the raise, want 366: %+v", weightBefore, got, network.reputation(acquirer))
	}
}

func TestReputationRecordsLossReason(t *testing.T) {
	network := newNetworkAtNewestProtocol(t)
	p := PolicyOf(ProtocolVersion)
	if _, _, lost := p.LostWeight(network.reputation(acquirer)); lost {
		t.Error("a reporter without reports has lost weight")
	}
	ids := network.reportMany(acquirer, 0, 4)
	leaf := uint64(len(network.log))
	network.lift(hub, ids[0], LiftWrongReport)
	network.lift(hub, ListingID{Leaf: ids[0].Leaf, Item: 1}, LiftWrongReport)
	r := network.reputation(acquirer)
	if before, after, lost := p.LostWeight(r); !lost || before != 1000 || after != 714 || r.WeightLoss.Reason != LostByError || r.WeightLoss.Leaf != leaf {
		t.Errorf("unexpected LostWeight %d, %d, %t: %+v", before, after, lost, r.WeightLoss)
	}
	network.now += 2 * hour
	leaf = uint64(len(network.log)) + 1
	network.fileComplaint(wallet, ListingID{Leaf: ids[0].Leaf, Item: 2}, "one", WrongFacts)
	network.answerComplaint(acquirer, "one", Concede)
	r = network.reputation(acquirer)
	if before, after, lost := p.LostWeight(r); !lost || before != 714 || after != 625 || r.WeightLoss.Reason != LostByComplaint || r.WeightLoss.Leaf != leaf {
		t.Errorf("unexpected LostWeight %d, %d, %t: %+v", before, after, lost, r.WeightLoss)
	}
}

// The numbers in the three examples of docs/hub/policy.md must match the code.
func TestSharingDocExamples(t *testing.T) {
	text, err := os.ReadFile("../docs/hub/policy.md")
	if err != nil {
		t.Fatal(err)
	}
	network, p := newNetworkAtNewestProtocol(t), InitialPolicy()
	checkExample := func(title string) {
		t.Helper()
		r := network.reputation(acquirer)
		report := testReport{by: "acquirer", tier: 2, kind: KindMerchant, change: func(s *ListingDetail) { s.Reputation = r }}.listingDetail()
		weight := p.Weigh(foundingTime, []*ListingDetail{report})
		goodCount := uint64(p.Trust) + r.GoodReports()
		row := fmt.Sprintf("| %s | %d / (%d + 4 × %d) = %d ‰ | %d | `%s` |", title, goodCount, goodCount, r.Errors, p.Precision(r), weight.Confidence, weight.AtMost)
		if !strings.Contains(string(text), "\n"+row+"\n") {
			t.Errorf("the page lacks this row:\n%s", row)
		}
	}
	for n := range 2 {
		id, name := network.reportMany(acquirer, uint64(n), uint64(n)+1)[0], fmt.Sprint("complaint ", n)
		network.fileComplaint(wallet, id, name, WrongFacts)
		network.answerComplaint(acquirer, name, ConfirmListing)
		network.answerComplaint(hub, name, Overturn)
	}
	checkExample("A new institution loses two complaints within a year")
	for n := uint64(2); n < 100 && network.reputation(acquirer).Errors < 22; n++ {
		liftAsError(network, hub, network.reportMany(acquirer, n, n+1)[0], report{})
	}
	checkExample("It reaches 22 errors")
	network = newNetworkAtNewestProtocol(t)
	for n := range uint64(20) {
		network.confirmAll(wallet, network.reportMany(acquirer, 20*n, 20*n+20)[0])
	}
	wrongIDs := network.reportMany(acquirer, 1000, 1000+6*MaxItems)
	network.now += 2 * day
	network.liftAsFalseReports(acquirer, MaxItems, wrongIDs...)
	checkExample("An institution with 400 good reports undoes an import of 3,000 merchants")
}
