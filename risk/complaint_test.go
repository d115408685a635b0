package risk

import (
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"
)

// emptyTexts returns items with an empty text.
func emptyTexts(n int) []Item {
	empty := bodyOf(nil)
	return slices.Repeat([]Item{{Op: ItemSealedText, Commitment: empty.Commit()}}, n)
}

func newComplaint(id ListingID, name string, ground Ground) (*Complain, []Item, []Body) {
	return &Complain{Filings: []Filing{{Listing: id, Complaint: idNamed(name), Ground: ground}}}, emptyTexts(1), []Body{bodyOf(nil)}
}

// fileComplaint opens a complaint and returns the status or the refusal.
func (network *testNetwork) fileComplaint(author actor, id ListingID, name string, ground Ground) string {
	network.t.Helper()
	params, items, bodies := newComplaint(id, name, ground)
	return resultOf(network.signAndApply(network.command(author, 1, params, items...), bodies))
}

// sendAnswers sends an AnswerComplaints command and returns the status or the refusal.
func (network *testNetwork) sendAnswers(c *Command) string {
	network.t.Helper()
	c.Items = emptyTexts(len(c.Params.(*AnswerComplaints).Answers))
	return resultOf(network.signAndApply(c, slices.Repeat([]Body{bodyOf(nil)}, len(c.Items))))
}

func (network *testNetwork) answerComplaint(author actor, name string, act ComplaintAct) string {
	network.t.Helper()
	a := ComplaintAnswer{Complaint: idNamed(name), Act: act}
	if act == ConfirmListing {
		a.Basis = FactsChecked
	}
	if act == Amend {
		a.AtMost = Observe
	}
	return network.sendAnswers(network.command(author, 1, &AnswerComplaints{Answers: []ComplaintAnswer{a}}))
}

func (network *testNetwork) complaint(name string) *Complaint {
	network.t.Helper()
	c, err := LoadComplaint(network.state, idNamed(name))
	if err != nil || c == nil {
		network.t.Fatalf("no complaint %s: %v", name, err)
	}
	return c
}

// newNetworkWithListing returns a network at the newest protocol version, in which the acquirer has
// reported one phone number.
func newNetworkWithListing(t rapid.TB) (*testNetwork, ListingID, report) {
	network := newTestNetwork(t)
	network.raiseProtocol(ProtocolVersion)
	r := reportOn(KindPhone, 1, network.now)
	r.item.Expiry = network.now + 300*day
	network.publish(acquirer, 1, r)
	return network, ListingID{Leaf: uint64(len(network.log) - 1)}, r
}

func (network *testNetwork) countPenaltyPoints(reporter actor) uint64 {
	r, err := LoadReputation(network.state, reporter.id)
	if err != nil {
		network.t.Fatal(err)
	}
	return r.Errors
}

// complaintParties lists the institutions that attempt each action. The auditor must always be
// refused.
var complaintParties = map[string]actor{"reporter": acquirer, "filer": wallet, "hub": hub, "auditor": auditor}

// tryShareKeys sends a ShareKeys action, which gives another reader access to the complaint's
// encrypted texts. It sends the action as the given role, and verifies that the complaint's state
// does not change. The prepare function first moves the complaint into the given state.
func tryShareKeys(t *testing.T, state ComplaintState, role string, prepare func(network *testNetwork)) {
	t.Helper()
	network, id, _ := newNetworkWithListing(t)
	network.fileComplaint(wallet, id, "one", WrongFacts)
	prepare(network)
	before, want := network.complaint("one"), "noted"
	if role == "auditor" || role == "reporter" && state == Referred { // the reporter is in quarantine
		want = "not_permitted"
	}
	got, after := network.answerComplaint(complaintParties[role], "one", ShareKeys), network.complaint("one")
	if got != want || after.StateAt(network.now) != before.StateAt(network.now) || after.Due(network.now) != before.Due(network.now) {
		t.Errorf("share: got %s, want %s; the complaint went from %+v to %+v", got, want, before, after)
	}
}

// This test tries every action by every party in every state. Each string in nextStates lists the
// resulting states, in the order of acts. A "-" means that the action must be refused.
func TestComplaintTransitions(t *testing.T) {
	// With AskPapers, the reporter requests supporting documents. With SendPapers, the filer sends them.
	acts := []ComplaintAct{Concede, ConfirmListing, AskPapers, SendPapers, Cancel, Uphold, Amend, Overturn}
	runSteps := func(network *testNetwork, steps ...func()) {
		for _, step := range steps {
			step()
		}
	}
	table := []struct {
		state      ComplaintState
		prepare    func(network *testNetwork)
		nextStates map[string]string
	}{
		{Open, func(*testNetwork) {}, map[string]string{"reporter": "conceded confirmed more_papers - - - - -", "filer": "- - - - cancelled - - -"}},
		{Open, func(network *testNetwork) { network.now += 8 * day }, map[string]string{"reporter": "conceded confirmed - - - - - -", "filer": "- - - - cancelled - - -"}},
		{AwaitingDocuments, func(network *testNetwork) { network.answerComplaint(acquirer, "one", AskPapers) }, map[string]string{"reporter": "conceded confirmed - - - - - -", "filer": "- - - open cancelled - - -"}},
		{Confirmed, func(network *testNetwork) { network.answerComplaint(acquirer, "one", ConfirmListing) }, map[string]string{"reporter": "conceded - - - - - - -", "filer": "- - - - cancelled - - -", "hub": "- - - - - upheld amended overturned"}},
		{Referred, func(network *testNetwork) {
			network.mustAccept(network.command(hub, 2, &ChangeStage{Reporter: acquirer.id, To: StageQuarantined}), nil)
		}, map[string]string{"reporter": "- - - - - - - -", "filer": "- - - - cancelled - - -", "hub": "- - - - - upheld amended overturned"}},
		{Conceded, func(network *testNetwork) { network.answerComplaint(acquirer, "one", Concede) }, nil},
		{Upheld, func(network *testNetwork) {
			runSteps(network, func() { network.answerComplaint(acquirer, "one", ConfirmListing) }, func() { network.answerComplaint(hub, "one", Uphold) })
		}, nil},
		{Mitigated, func(network *testNetwork) { // printed as "amended"
			runSteps(network, func() { network.answerComplaint(acquirer, "one", ConfirmListing) }, func() { network.answerComplaint(hub, "one", Amend) })
		}, nil},
		{Overturned, func(network *testNetwork) {
			runSteps(network, func() { network.answerComplaint(acquirer, "one", ConfirmListing) }, func() { network.answerComplaint(hub, "one", Overturn) })
		}, nil},
		{Cancelled, func(network *testNetwork) { network.answerComplaint(wallet, "one", Cancel) }, nil},
		{Lapsed, func(network *testNetwork) { network.now += 22 * day }, nil},
		{Void, func(network *testNetwork) { liftAsError(network, hub, network.complaint("one").Listing, report{}) }, nil},
	}
	testedStates := map[ComplaintState]bool{}
	for _, row := range table {
		testedStates[row.state] = true
		for role, author := range complaintParties {
			want := strings.Fields(row.nextStates[role])
			t.Run(row.state.String()+": "+role+" tries to share", func(t *testing.T) { tryShareKeys(t, row.state, role, row.prepare) })
			for i, act := range acts {
				t.Run(row.state.String()+": "+role+" tries to "+act.String(), func(t *testing.T) {
					network, id, _ := newNetworkWithListing(t)
					if got := network.fileComplaint(wallet, id, "one", WrongFacts); got != "noted" {
						t.Fatalf("filing: got %s, want noted", got)
					}
					row.prepare(network)
					before := network.complaint("one").StateAt(network.now)
					got := network.answerComplaint(author, "one", act)
					after := network.complaint("one").StateAt(network.now)
					if refused := "-"; len(want) > 0 && want[i] != refused {
						if got != "noted" && got != "erased" || after.String() != want[i] {
							t.Fatalf("got result %s and state %s, want state %s", got, after, want[i])
						}
					} else if got == "noted" || got == "erased" || after != before && !after.Closed() {
						t.Fatalf("got result %s and a change from %s to %s, want a refusal", got, before, after)
					}
				})
			}
		}
	}
	for state := Open; int(state) < len(complaintStateNames); state++ {
		if !testedStates[state] {
			t.Errorf("the table lacks %s", state)
		}
	}
}

// If the reporter does not answer a complaint, the advice of the listing becomes milder, and later
// the listing ends.
func TestUnansweredComplaintWeakensListing(t *testing.T) {
	network, id, r := newNetworkWithListing(t)
	openedAt := network.now
	network.fileComplaint(wallet, id, "one", WrongFacts)
	for _, c := range []struct {
		day         int64
		state       ListingState
		wantLimited bool
	}{{1, Disputed, false}, {6, Disputed, false}, {8, Disputed, true}, {20, Disputed, true}, {22, Expired, true}} {
		l := network.listing(id)
		if checkTime := openedAt + c.day*day; l.StateAt(checkTime) != c.state || l.IsLimitedToStepUpAt(checkTime) != c.wantLimited {
			t.Errorf("day %d: got state %s, limited to step-up = %t", c.day, l.StateAt(checkTime), l.IsLimitedToStepUpAt(checkTime))
		}
	}
	r.item.SourceDate, r.item.Expiry = network.now, network.now+300*day // the next import of the same list
	network.publish(acquirer, 1, r)
	if l := network.listing(id); l.StateAt(openedAt+22*day) != Expired || l.reporterExpiry() != r.item.Expiry {
		t.Errorf("after an import: got state %s and expiry %d, want expired and the import's expiry", l.StateAt(openedAt+22*day), l.reporterExpiry())
	}
	network.now = openedAt + 22*day
	r.item.SourceDate = network.now
	if got := resultOf(network.publishAs(acquirer, r)); got != "cleared" {
		t.Errorf("next import of the same list: got %s, want cleared", got)
	}
	if c := network.complaint("one"); c.State != Lapsed || network.countPenaltyPoints(acquirer) != 2 {
		t.Errorf("got state %s and %d penalty points, want lapsed and 2", c.State, network.countPenaltyPoints(acquirer))
	}
}

func (network *testNetwork) publishAs(author actor, r report) Result {
	network.t.Helper()
	item, body := r.itemAndBody(network.t)
	return network.signAndApply(network.command(author, 1, &Listings{}, item), []Body{body})
}

func TestClosedComplaintRestoresExpiry(t *testing.T) {
	for _, c := range []struct {
		name          string
		endComplaint  func(network *testNetwork)
		state         ListingState
		penaltyPoints uint64
		atMost        Advice
	}{
		{"upheld", func(network *testNetwork) {
			network.answerComplaint(acquirer, "one", ConfirmListing)
			network.answerComplaint(hub, "one", Uphold)
		}, Active, 0, 0},
		{"confirmed late and upheld", func(network *testNetwork) {
			network.now += 12 * day
			network.answerComplaint(acquirer, "one", ConfirmListing)
			network.answerComplaint(hub, "one", Uphold)
		}, Active, 0, 0},
		{"cancelled", func(network *testNetwork) { network.answerComplaint(wallet, "one", Cancel) }, Active, 0, 0},
		{"made milder", func(network *testNetwork) {
			network.answerComplaint(acquirer, "one", ConfirmListing)
			network.answerComplaint(hub, "one", Amend)
		}, Active, 1, Observe},
		{"conceded", func(network *testNetwork) { network.answerComplaint(acquirer, "one", Concede) }, LiftedError, 1, 0},
		{"conceded late", func(network *testNetwork) { network.now += 12 * day; network.answerComplaint(acquirer, "one", Concede) }, LiftedError, 2, 0},
		{"lifted by its reporter", func(network *testNetwork) { liftAsError(network, acquirer, network.complaint("one").Listing, report{}) }, LiftedError, 1, 0},
		{"overturned", func(network *testNetwork) {
			network.answerComplaint(acquirer, "one", ConfirmListing)
			network.answerComplaint(hub, "one", Overturn)
		}, LiftedError, 2, 0},
	} {
		t.Run(c.name, func(t *testing.T) {
			network, id, r := newNetworkWithListing(t)
			network.fileComplaint(wallet, id, "one", WrongFacts)
			c.endComplaint(network)
			l := network.listing(id)
			if l.StateAt(network.now) != c.state || l.Item.Expiry != r.item.Expiry || l.Disputed() || l.Dispute.AtMost != c.atMost || network.countPenaltyPoints(acquirer) != c.penaltyPoints {
				t.Errorf("got state %s, expiry %d, dispute %+v and %d penalty points", l.StateAt(network.now), l.Item.Expiry, l.Dispute, network.countPenaltyPoints(acquirer))
			}
		})
	}
}

// The ground NoLongerApplies means that the report was true, but the subject has since fixed the problem.
func TestReporterIsNotPenalisedIfProblemWasCured(t *testing.T) {
	network, id, _ := newNetworkWithListing(t)
	network.fileComplaint(wallet, id, "one", NoLongerApplies)
	network.answerComplaint(acquirer, "one", Concede)
	if l := network.listing(id); l.State != Withdrawn || network.countPenaltyPoints(acquirer) != 0 {
		t.Errorf("got state %s and %d penalty points, want withdrawn and 0", l.State, network.countPenaltyPoints(acquirer))
	}
}

func TestAskPapersPostponesDeadline(t *testing.T) {
	network, id, _ := newNetworkWithListing(t)
	network.fileComplaint(wallet, id, "one", WrongFacts)
	deadline := network.complaint("one").By
	network.now += 2 * day
	network.answerComplaint(acquirer, "one", AskPapers)
	if c := network.complaint("one"); c.By < deadline+7*day-hour || c.By > deadline+7*day+hour {
		t.Errorf("after AskPapers: the deadline moved by %d h, want 7 days", (c.By-deadline)/hour)
	}
	network.now += 3 * day
	network.answerComplaint(wallet, "one", SendPapers)
	// The listing keeps a copy of the deadline in Dispute.Late.
	if c := network.complaint("one"); c.By < deadline+3*day-hour || c.By > deadline+3*day+hour || network.listing(id).Dispute.Late != c.By {
		t.Errorf("after SendPapers: the deadline moved by %d h, want 3 days", (c.By-deadline)/hour)
	}
	if got := network.answerComplaint(acquirer, "one", AskPapers); got != "too_many" {
		t.Errorf("second request for papers: got %s, want too_many", got)
	}
}

func TestOverdueHubDecisionWeakensListing(t *testing.T) {
	network, id, r := newNetworkWithListing(t)
	network.fileComplaint(wallet, id, "one", WrongFacts)
	network.answerComplaint(acquirer, "one", ConfirmListing)
	l := network.listing(id)
	if l.IsLimitedToStepUpAt(network.now+43*day) || !l.IsLimitedToStepUpAt(network.now+45*day) || l.isUnansweredAt(network.now+45*day) || l.Item.Expiry != r.item.Expiry {
		t.Errorf("got dispute %+v and expiry %d", l.Dispute, l.Item.Expiry)
	}
}

func TestHubDecisionOnOwnListingNeedsAuditor(t *testing.T) {
	network := newTestNetwork(t)
	network.raiseProtocol(ProtocolVersion)
	network.publish(hub, 1, reportOn(KindPhone, 1, network.now))
	id := ListingID{Leaf: uint64(len(network.log) - 1)}
	network.fileComplaint(wallet, id, "one", WrongFacts)
	network.answerComplaint(hub, "one", ConfirmListing)
	if got := network.answerComplaint(hub, "one", Uphold); got != "needs_cosigner" {
		t.Errorf("decision without an auditor: got %s, want needs_cosigner", got)
	}
	c := network.command(hub, 1, &AnswerComplaints{Answers: []ComplaintAnswer{{Complaint: idNamed("one"), Act: Uphold}}})
	c.Signers = append(c.Signers, auditor.signers(1)...)
	if got := network.sendAnswers(c); got != "noted" || network.complaint("one").State != Upheld {
		t.Errorf("decision with an auditor: got %s, want noted", got)
	}
}

func TestInvalidComplaintsAreRefused(t *testing.T) {
	network, id, _ := newNetworkWithListing(t)
	authority := reportOn(KindPhone, 2, network.now)
	authority.item.Origin = OriginNamed(OriginAuthority, "police")
	network.publish(hub, 1, authority)
	authorityListing := ListingID{Leaf: uint64(len(network.log) - 1)}
	for name, got := range map[string]string{
		"its own listing":               network.fileComplaint(acquirer, id, "own", WrongFacts),
		"a listing of an authority":     network.fileComplaint(wallet, authorityListing, "authority", WrongFacts),
		"a listing that does not exist": network.fileComplaint(wallet, ListingID{Leaf: 1}, "nothing", WrongFacts),
		"an unknown ground":             network.fileComplaint(wallet, id, "ground", Ground(99)),
		"the first complaint":           network.fileComplaint(wallet, id, "one", WrongFacts),
		"a second complaint":            network.fileComplaint(hub, id, "two", WrongFacts),
	} {
		want := map[string]string{"its own listing": "not_permitted", "a listing of an authority": "not_permitted", "a listing that does not exist": "not_found",
			"an unknown ground": "bad_field", "the first complaint": "noted", "a second complaint": "already_exists"}[name]
		// The test accepts either of the two valid complaints as the first.
		if got != want && (name != "a second complaint" && name != "the first complaint" || got != "noted" && got != "already_exists") {
			t.Errorf("%s: %s, want %s", name, got, want)
		}
	}
}

func TestSecondComplaintNeeds90DaysOrRevision(t *testing.T) {
	network, id, r := newNetworkWithListing(t)
	network.fileComplaint(wallet, id, "one", WrongFacts)
	network.answerComplaint(wallet, "one", Cancel)
	if got := network.fileComplaint(hub, id, "two", NotMe); got != "too_many" {
		t.Errorf("right after the first complaint: got %s, want too_many", got)
	}
	closedAt := network.now
	network.now += 91 * day
	if got := network.fileComplaint(hub, id, "two", NotMe); got != "noted" {
		t.Errorf("after 91 days: got %s, want noted", got)
	}
	network.answerComplaint(hub, "two", Cancel)
	network.now = max(network.now, closedAt)
	r.body.Note = "more"
	network.publish(acquirer, 1, r)
	if got := network.fileComplaint(hub, id, "three", NotMe); got != "noted" {
		t.Errorf("after a revision: got %s, want noted", got)
	}
}

func TestTextsCanBeSharedUntilTheyAreDestroyed(t *testing.T) {
	network, id, _ := newNetworkWithListing(t)
	network.fileComplaint(wallet, id, "one", WrongFacts)
	// A complaint allows a limited number of ShareKeys actions. Only the hub may use the last few.
	for n := range MaxKeyShares - KeySharesReservedForHub {
		if got := network.answerComplaint(acquirer, "one", ShareKeys); got != "noted" {
			t.Fatalf("share %d: got %s, want noted", n+1, got)
		}
	}
	if got := network.answerComplaint(wallet, "one", ShareKeys); got != "too_many" {
		t.Errorf("Share by the filer: got %s, want too_many", got)
	}
	network.answerComplaint(acquirer, "one", ConfirmListing)
	network.answerComplaint(hub, "one", Uphold)
	network.now += (SealedTextDays - 1) * day
	if got := network.answerComplaint(hub, "one", ShareKeys); got != "noted" {
		t.Errorf("Share by the hub in time: got %s, want noted", got)
	}
	network.now += 2 * day
	if got := network.answerComplaint(hub, "one", ShareKeys); got != "ended" {
		t.Errorf("Share by the hub after %d days: got %s, want ended", SealedTextDays, got)
	}
	network.now += day
	network.publish(acquirer, 1, reportOn(KindPhone, 7, network.now)) // any command removes expired texts
	for i, step := range network.complaint("one").Steps {
		if _, kept := network.state.bodies[step.Words]; kept {
			t.Errorf("the text of step %d is still stored", i)
		}
	}
}

func TestOpenComplaintsAreLimited(t *testing.T) {
	network := newTestNetwork(t)
	network.raiseProtocol(ProtocolVersion)
	var ids []ListingID
	for n := range MaxOpenComplaints + 1 {
		network.publish(acquirer, 1, reportOn(KindPhone, uint64(n), network.now))
		ids = append(ids, ListingID{Leaf: uint64(len(network.log) - 1)})
	}
	for n, id := range ids {
		want := "noted"
		if n == MaxOpenComplaints {
			want = "too_many"
		}
		if got := network.fileComplaint(wallet, id, string(rune('A'+n)), WrongFacts); got != want {
			t.Fatalf("complaint %d: got %s", n+1, got)
		}
	}
	network.answerComplaint(wallet, "A", Cancel)
	if got := network.fileComplaint(wallet, ids[MaxOpenComplaints], "last", WrongFacts); got != "noted" {
		t.Errorf("filing after a complaint ended: got %s, want noted", got)
	}
}

func TestHolidaysDoNotCountForDeadlines(t *testing.T) {
	festival := Holidays{Periods: []Holiday{{foundingTime + 3*day, foundingTime + 10*day}, {foundingTime + 30*day, foundingTime + 31*day}}}
	for _, c := range []struct{ from, days, want int64 }{{0, 2, 2}, {0, 3, 3}, {0, 7, 14}, {5, 7, 17}, {10, 7, 17}, {0, 24, 32}, {40, 7, 47}} {
		if got := festival.AddDays(foundingTime+c.from*day, int(c.days)); got != foundingTime+c.want*day {
			t.Errorf("%d days after day %d is day %.2f, want %d", c.days, c.from, float64(got-foundingTime)/float64(day), c.want)
		}
	}
}

// After any sequence of actions and idle periods, the count of open complaints must be correct. A
// replay without the encrypted texts must produce the same records.
func TestRandomComplaintActsKeepStateConsistent(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		network, id, r := newNetworkWithListing(t)
		names := []string{"a", "b", "c"}
		authors := []actor{acquirer, wallet, hub}
		for range rapid.IntRange(1, 25).Draw(t, "steps") {
			author, name := rapid.SampledFrom(authors).Draw(t, "author"), rapid.SampledFrom(names).Draw(t, "complaint")
			switch rapid.IntRange(0, 5).Draw(t, "action") {
			case 0:
				network.fileComplaint(author, id, name, Ground(rapid.IntRange(1, 5).Draw(t, "ground")))
			case 1, 2:
				network.answerComplaint(author, name, ComplaintAct(rapid.IntRange(1, 9).Draw(t, "act")))
			case 3:
				network.now += rapid.Int64Range(0, 40*day).Draw(t, "idle time")
			case 4:
				r.item.SourceDate, r.item.Expiry = network.now, network.now+300*day
				network.publishAs(acquirer, r)
			case 5:
				sendSuspensionItem(rapid.SampledFrom([]ItemOp{ItemSuspend, ItemResume}).Draw(t, "op"))(network, hub, id, r)
			}
		}
		wantOpen := 0
		for _, name := range names {
			if c, err := LoadComplaint(network.state, idNamed(name)); err != nil {
				t.Fatal(err)
			} else if c != nil && !c.State.Closed() && c.Filer == wallet.id {
				wantOpen++
			}
		}
		f := &OpenComplaintCount{Filer: wallet.id}
		if _, err := (&stateMachine{State: network.state}).load(f.key(), f.read); err != nil || int(f.Open) != wantOpen {
			t.Fatalf("%d complaints of the wallet are open, and %d are counted (%v)", wantOpen, f.Open, err)
		}
		network.replay(t, true, func(_ int, id ItemID) bool { _, kept := network.state.bodies[id]; return kept })
		network.replay(t, true, func(int, ItemID) bool { return false })
	})
}

// A payment check reads the record of every listing it finds, so a complaint must not slow that
// read down.
func TestComplaintAddsNoAllocations(t *testing.T) {
	network, id, _ := newNetworkWithListing(t)
	countAllocations := func() float64 {
		raw := network.listing(id).appendTo(nil)
		return testing.AllocsPerRun(100, func() {
			if _, err := ReadListing(id, raw); err != nil {
				t.Fatal(err)
			}
		})
	}
	before := countAllocations()
	network.fileComplaint(wallet, id, "one", WrongFacts)
	if after := countAllocations(); after > before {
		t.Errorf("got %.0f allocations, want at most %.0f", after, before)
	}
}
