package risk

import "testing"

func (network *testNetwork) errorsNow(reporter actor) uint64 {
	return network.reputation(reporter).At(network.now).Errors
}

// adviceOfTrueListing returns the strictest advice that a new report of the acquirer with proof T2 gives.
func (network *testNetwork) adviceOfTrueListing() Advice {
	report := testReport{by: "acquirer", tier: 2, kind: KindMerchant, change: func(s *ListingDetail) {
		s.Reputation = network.reputation(acquirer)
		s.Listing.ReportedAt, s.Listing.ChangedAt, s.Listing.Item.Expiry = network.now, network.now, network.now+day
		s.Listing.Item.SourceDate, s.Body.OccurredFrom, s.Body.OccurredTo = network.now, network.now, network.now
	}}.listingDetail()
	return PolicyOf(ProtocolVersion).Weigh(network.now, []*ListingDetail{report}).AtMost
}

var waysToTakeBack = map[string]func(network *testNetwork, first ListingID){
	"undo":            func(network *testNetwork, first ListingID) { network.undoAll(acquirer, 1, 100, false, first) },
	"undo by the hub": func(network *testNetwork, first ListingID) { network.undoAll(hub, 2, 100, false, first) },
	"lift as errors":  func(network *testNetwork, first ListingID) { network.liftAsFalseReports(acquirer, 100, first) },
}

func TestTakenBackImportIsOneErrorFor90Days(t *testing.T) {
	for name, takeBack := range waysToTakeBack {
		t.Run(name, func(t *testing.T) {
			network := newNetworkAtNewestProtocol(t)
			for n := range uint64(2) {
				first := network.reportMany(acquirer, 100*n, 100*n+100)[0]
				network.now += 10 * day // the age of the import does not matter
				takeBack(network, first)
			}
			imports, _ := network.reputation(acquirer).TakenBackImports(network.now)
			if errors, advice := network.errorsNow(acquirer), network.adviceOfTrueListing(); errors != 2 || imports != 2 || advice != StepUp {
				t.Errorf("after two imports: %d errors for %d imports, and a true listing advises %s", errors, imports, advice)
			}
			for _, step := range []struct {
				wait int64
				want uint64
			}{{79 * day, 2}, {2 * day, 1}, {10 * day, 0}} {
				if network.now += step.wait; network.errorsNow(acquirer) != step.want {
					t.Errorf("got %d errors, want %d", network.errorsNow(acquirer), step.want)
				}
			}
		})
	}
}

func TestFindingsOfTheHubCountForEachReportAndForAYear(t *testing.T) {
	for name, act := range map[string]func(network *testNetwork, first ListingID){
		"lifted as errors": func(network *testNetwork, first ListingID) { network.liftAsFalseReports(hub, 100, first) },
		"abuse":            func(network *testNetwork, first ListingID) { network.undoAll(hub, 2, 100, true, first) },
		"abuse after the reporter's undo": func(network *testNetwork, first ListingID) {
			network.undoAll(acquirer, 1, 100, false, first)
			network.undoAll(hub, 2, 100, true, first)
		},
	} {
		t.Run(name, func(t *testing.T) {
			network := newNetworkAtNewestProtocol(t)
			act(network, network.reportMany(acquirer, 0, 100)[0])
			network.now += 364 * day
			if errors, advice := network.errorsNow(acquirer), network.adviceOfTrueListing(); errors != 100 || advice != Observe {
				t.Errorf("after 364 days: %d errors, and a true listing advises %s", errors, advice)
			}
			network.now += 2 * day // no command is needed
			if errors, advice := network.errorsNow(acquirer), network.adviceOfTrueListing(); errors != 0 || advice != StepUp {
				t.Errorf("after 366 days: %d errors, and a true listing advises %s", errors, advice)
			}
		})
	}
}

func TestOlderErrorsCountForAYearAfterTheRaise(t *testing.T) {
	for _, writesInBetween := range []bool{false, true} {
		network := newNetworkAtProtocol8(t)
		network.liftAsFalseReports(hub, 100, network.reportMany(acquirer, 0, 100)...)
		network.now += 400 * day
		if got := network.errorsNow(acquirer); got != 100 {
			t.Fatalf("under protocol 8: got %d errors, want 100", got)
		}
		network.mustAccept(network.command(hub, 2, &RaiseProtocol{Version: 9}), nil)
		network.now += 364 * day
		if writesInBetween {
			network.reportMany(acquirer, 1000, 1001)
		}
		before := network.errorsNow(acquirer)
		network.now += 2 * day
		if after := network.errorsNow(acquirer); before != 100 || after != 0 {
			t.Errorf("got %d errors just before the end of the year and %d after it, want 100 and 0", before, after)
		}
	}
}

func TestHubStrikesOutErrors(t *testing.T) {
	network := newNetworkAtProtocol8(t)
	network.liftAsFalseReports(hub, 100, network.reportMany(acquirer, 0, 100)...)
	network.mustAccept(network.command(hub, 2, &RaiseProtocol{Version: 9}), nil)
	network.undoAll(acquirer, 1, 1, false, network.reportMany(acquirer, 100, 101)...)
	strike := func(count uint64) *Command {
		return network.command(hub, 2, &StrikeErrors{Reporter: acquirer.id, Count: count})
	}
	network.mustRefuse(strike(0), nil, BadField)
	network.mustRefuse(strike(102), nil, BadField)
	network.mustAccept(strike(100), nil)
	if errors, advice := network.errorsNow(acquirer), network.adviceOfTrueListing(); errors != 1 || advice != StepUp {
		t.Errorf("%d errors are left, and a true listing advises %s", errors, advice)
	}
	network.now += 91 * day // the error that was left is the one that expires first
	network.mustRefuse(strike(1), nil, NothingToDo)
}

// A sync with a wrong file both adds and withdraws listings.
func TestWrongSyncAndItsUndoAreOneError(t *testing.T) {
	network := newNetworkAtNewestProtocol(t)
	older := network.reportMany(acquirer, 0, 30)[0]
	network.now += 2 * day
	from := len(network.log)
	network.reportMany(acquirer, 100, 130)
	for n := range uint16(30) {
		network.lift(acquirer, ListingID{Leaf: older.Leaf, Item: n}, LiftWithdrawn)
	}
	network.sendUndo(network.undoCommand(from))
	if got := network.errorsNow(acquirer); got != 1 {
		t.Errorf("got %d errors, want 1", got)
	}
}

func TestAbuseDoesNotReplaceTheErrorOfWithdrawals(t *testing.T) {
	network := newNetworkAtNewestProtocol(t)
	first := network.reportMany(acquirer, 0, 30)[0]
	for n := range uint16(30) {
		network.lift(acquirer, ListingID{Leaf: first.Leaf, Item: n}, LiftWithdrawn)
	}
	network.undoAll(hub, 2, 10, true, network.reportMany(acquirer, 100, 110)...)
	if got := network.errorsNow(acquirer); got != 11 {
		t.Errorf("got %d errors, want 11", got)
	}
}

// The lookup of a false report's mark is skipped for reporters without errors.
func TestFalseReportStaysRefusedAfterItsErrorHasExpired(t *testing.T) {
	network := newNetworkAtNewestProtocol(t)
	r := reportOn(KindMerchant, 1, network.now)
	network.publish(acquirer, 1, r)
	network.lift(acquirer, ListingID{Leaf: uint64(len(network.log) - 1)}, LiftWrongReport)
	network.now += 400 * day
	network.publish(acquirer, 1, reportOn(KindMerchant, 2, network.now)) // destroys the token, and saves the reputation
	r.item.Expiry = network.now + day
	if got := resultOf(network.publishAs(acquirer, r)); network.reputation(acquirer).Errors != 0 || got != "cleared" {
		t.Errorf("got %s, want cleared: %+v", got, network.reputation(acquirer))
	}
}

func TestWeighingErrorsThatExpireDoesNotAllocate(t *testing.T) {
	network, policy := newNetworkAtNewestProtocol(t), PolicyOf(ProtocolVersion)
	network.liftAsFalseReports(hub, 3, network.reportMany(acquirer, 0, 3)...)
	r := network.reputation(acquirer)
	if n := testing.AllocsPerRun(10, func() { policy.precisionAt(&r, network.now+400*day) }); n != 0 {
		t.Errorf("got %v allocations", n)
	}
}

// Reports from before protocol 8 count as good without a confirmation.
func TestUndoOfADisputedReportCostsTheSameAsLiftingIt(t *testing.T) {
	goodReportsAfter := func(takeBack func(network *testNetwork, id ListingID)) uint64 {
		network := newTestNetwork(t)
		network.raiseProtocol(7)
		id := network.reportMany(acquirer, 0, 10)[0]
		for version := uint32(8); version <= ProtocolVersion; version++ {
			network.mustAccept(network.command(hub, 2, &RaiseProtocol{Version: version}), nil)
		}
		network.fileComplaint(hub, id, "wrong", WrongFacts)
		takeBack(network, id)
		reputation := network.reputation(acquirer)
		return reputation.GoodReports()
	}
	undone := goodReportsAfter(func(network *testNetwork, id ListingID) {
		network.sendUndo(network.undoCommand(int(id.Leaf), id))
	})
	lifted := goodReportsAfter(func(network *testNetwork, id ListingID) { network.lift(acquirer, id, LiftWrongReport) })
	if undone != 8 || lifted != 8 {
		t.Errorf("got %d good reports after the undo and %d after the lift, want 8", undone, lifted)
	}
}
