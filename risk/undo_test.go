package risk

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"
)

// visibleListings returns the data that payment checks would see, for each listing that is in force
// or suspended. It omits the expiry and the source date, because an undo does not revert
// extensions.
func (network *testNetwork) visibleListings() map[ListingID]string {
	network.t.Helper()
	data := map[ListingID]string{}
	for _, l := range network.state.listings() {
		if !l.ActiveAt(network.now) && l.State != Suspended {
			continue
		}
		body, err := (&stateMachine{State: network.state}).effectiveBody(l)
		if err != nil || body.Erased() {
			network.t.Fatalf("the body of listing %s: %v", l.ID, err)
		}
		content, err := DecodeListingBody(body.Data)
		if err != nil {
			network.t.Fatal(err)
		}
		id, isIndexed, err := network.state.Find(l.indexKey(content.Token))
		if err != nil || !isIndexed || id != l.ID {
			network.t.Fatalf("listing %s is in force, but the index returns %s, %t, %v", l.ID, id, isIndexed, err)
		}
		item := l.Item
		item.Expiry, item.SourceDate, item.Commitment = 0, 0, Hash{}
		data[l.ID] = fmt.Sprintf("%s %+v %x %v %v", l.State, item, body.Data, l.members(), l.Taken) // Taken counts the measures caused by l
	}
	return data
}

// undoCommand returns a command that undoes the acquirer's changes since ledger index from. Without
// ids, it covers all of the acquirer's listings.
func (network *testNetwork) undoCommand(from int, ids ...ListingID) *Command {
	if len(ids) == 0 {
		for _, l := range network.state.listings() {
			if l.Reporter == acquirer.id {
				ids = append(ids, l.ID)
			}
		}
	}
	return network.command(acquirer, 1, &Undo{Reporter: acquirer.id, From: uint64(from), To: uint64(len(network.log)), Listings: ids})
}

// sendUndo sends an undo and returns each listing's status or refusal.
func (network *testNetwork) sendUndo(c *Command) (results []string) {
	network.t.Helper()
	for _, out := range network.mustAccept(c, nil).Outcomes {
		if results = append(results, out.Status.String()); out.Status == Refused {
			results[len(results)-1] = out.Refusal.String()
		}
	}
	return results
}

func newNetworkAtProtocol8(t rapid.TB) *testNetwork {
	network := newTestNetwork(t)
	network.raiseProtocol(8)
	return network
}

func TestUndoRestoresTheListingsBeforeAnImport(t *testing.T) {
	network := newNetworkAtProtocol8(t)
	reports := make([]report, 6)
	for i := range reports {
		reports[i] = reportOn(KindPhone, uint64(i), network.now)
	}
	network.publish(acquirer, 1, reports[:5]...)
	leaf := uint64(len(network.log) - 1)
	id := func(i uint16) ListingID { return ListingID{Leaf: leaf, Item: i} }
	network.now += 20 * day // the listings are due for review
	before, from := network.visibleListings(), len(network.log)

	reports[0].body.Note = "revised"
	reports[1].item.SourceDate, reports[1].item.Expiry, reports[1].body.Note = network.now, network.now+60*day, "renewed"
	reports[2].item.SourceDate, reports[2].item.Expiry = network.now, network.now+60*day // extends the listing
	network.publish(acquirer, 1, reports[0], reports[1], reports[2], reports[5])
	if l := network.listing(id(1)); l.State != Renewed {
		t.Fatalf("the listing is %s", l.State)
	}
	network.lift(acquirer, id(3), LiftWithdrawn)
	reports[0].body.Note = "revised once more"
	network.publish(acquirer, 1, reports[0])

	newID := ListingID{Leaf: uint64(from)}
	newID.Item = 3
	ids := []ListingID{id(0), id(1), id(2), id(3), id(4), newID}
	want := []string{"restored", "restored", "unchanged", "restored", "unchanged", "undone"}
	if got := network.sendUndo(network.undoCommand(from, ids...)); !slices.Equal(got, want) {
		t.Errorf("the outcomes of the undo are %q, want %q", got, want)
	}
	if after := network.visibleListings(); !maps.Equal(after, before) {
		t.Errorf("after the undo: got\n%v\nwant\n%v", after, before)
	}
	if l := network.listing(id(1)); l.Item.Expiry != reports[4].item.Expiry || l.State != Active {
		t.Errorf("the renewed listing is %s until %d", l.State, l.Item.Expiry)
	}
	if l := network.listing(id(2)); l.Item.Expiry != reports[2].item.Expiry {
		t.Errorf("the undo reverted the extension")
	}
	if l, body := network.listing(newID), network.storedBody(newID); l.State != Undone || body.Tier != 0 || body.Token != reports[5].body.Token {
		t.Errorf("new listing: got state %s and body %+v, want undone with only the token", l.State, body)
	}
	if network.state.count(TableEarlierVersions) != 0 {
		t.Errorf("%d earlier versions are kept", network.state.count(TableEarlierVersions))
	}
	if got := network.sendUndo(network.undoCommand(from, ids...)); !slices.Equal(got, slices.Repeat([]string{"unchanged"}, 6)) {
		t.Errorf("second undo: got %q, want unchanged", got)
	}
	if got := resultOf(network.publishAs(acquirer, reports[5])); got != "created" {
		t.Errorf("corrected import: got %s, want created", got)
	}
	network.replay(t, true, func(int, ItemID) bool { return false })
}

// drawImport draws one command of an import: reports of single subjects and of cases, and lifts.
func drawImport(t *rapid.T, network *testNetwork) *Signed {
	var items []Item
	var bodies []Body
	for range rapid.IntRange(1, 5).Draw(t, "items") {
		item, body := drawReport(t, network)
		for item.Op == ItemLift && item.Reason == LiftWrongReport { // such a lift destroys the text for good
			item, body = drawReport(t, network)
		}
		items, bodies = append(items, item), append(bodies, body)
		for i := range rapid.IntRange(-3, 3).Draw(t, "extra identifiers") {
			item, body := drawExtraIdentifier(t, network, []Kind{KindPerson, KindMerchant, KindPhone}[i])
			items, bodies = append(items, item), append(bodies, body)
		}
	}
	return network.sign(network.command(acquirer, 1, &Listings{}, items...), bodies)
}

// After any import is undone, payment checks must see the same data as before the import.
func TestUndoRevertsRandomImports(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		network := newTestNetwork(rt)
		network.raiseProtocol(rapid.Uint32Range(8, ProtocolVersion).Draw(rt, "protocol"))
		for range rapid.IntRange(1, 5).Draw(rt, "before") {
			network.apply(drawImport(rt, network))
			network.now += rapid.SampledFrom([]int64{minute, 5 * day}).Draw(rt, "pause")
		}
		network.now += minute
		if network.state.count(TableListings) == 0 {
			return
		}
		before, from := network.visibleListings(), len(network.log)
		for range rapid.IntRange(1, 4).Draw(rt, "commands") {
			network.apply(drawImport(rt, network))
		}
		var results []string
		// A listing cannot be restored while a newer listing of its subject exists. The first
		// undo may reach the older listing before it ends the newer one, so a second undo is needed.
		for range 2 {
			results = network.sendUndo(network.undoCommand(from))
		}
		after := network.visibleListings()
		for id, wantData := range before {
			if l := network.listing(id); after[id] != wantData && l.StateAt(network.now) != Expired {
				rt.Fatalf("after the undo, the data of listing %s is\n%s, and before the import\n%s\n%v", id, after[id], wantData, results)
			}
			delete(after, id)
		}
		if len(after) > 0 {
			rt.Fatalf("listings remain after the undo: %v\n%v", after, results)
		}
	})
}

func TestUndoNeedsTheReporterOrTheHub(t *testing.T) {
	network := newNetworkAtProtocol8(t)
	network.publish(acquirer, 1, reportOn(KindPhone, 1, network.now))
	size := uint64(len(network.log))
	id := ListingID{Leaf: size - 1}
	undo := func(change func(*Undo)) *Undo {
		p := &Undo{Reporter: acquirer.id, From: size - 1, To: size, Listings: []ListingID{id}}
		change(p)
		return p
	}
	noChange := func(*Undo) {}
	for name, c := range map[string]struct {
		author actor
		keys   int
		change func(*Undo)
		want   Refusal
	}{
		"another member":                   {wallet, 1, noChange, NotPermitted},
		"the hub with one key":             {hub, 1, noChange, NeedsCosigner},
		"the reporter sets the abuse flag": {acquirer, 1, func(p *Undo) { p.IsAbuse = true }, BadField},
		"an empty ledger range":            {acquirer, 1, func(p *Undo) { p.To = p.From }, BadField},
		"a range beyond the ledger":        {acquirer, 1, func(p *Undo) { p.To = size + 99 }, BadField},
		"no listing":                       {acquirer, 1, func(p *Undo) { p.Listings = nil }, BadField},
		"another member as the reporter":   {wallet, 1, func(p *Undo) { p.Reporter = wallet.id }, Accepted},
	} {
		t.Run(name, func(t *testing.T) {
			res := network.signAndApply(network.command(c.author, c.keys, undo(c.change)), nil)
			if refusalKindOf(res) != c.want {
				t.Errorf("got %s, want %s", refusalKindOf(res), c.want)
			}
			if c.want == Accepted && resultOf(res) != "bad_field" {
				t.Errorf("the undo of another institution's listing: got %s, want bad_field", resultOf(res))
			}
		})
	}
	if l := network.listing(id); l.State != Active {
		t.Fatalf("the listing is %s", l.State)
	}
	if got := network.sendUndo(network.command(hub, 2, undo(noChange))); got[0] != "undone" {
		t.Errorf("undo by the hub: got %q, want undone", got)
	}
}

func TestHubCanMarkAnImportAsAbuse(t *testing.T) {
	for _, isImportInForce := range []bool{true, false} {
		network := newNetworkAtProtocol8(t)
		r := reportOn(KindPhone, 1, network.now)
		network.publish(acquirer, 1, r)
		from := len(network.log) - 1
		id := ListingID{Leaf: uint64(from)}
		if !isImportInForce { // the reporter has undone the import already
			network.sendUndo(network.undoCommand(from))
		}
		p := &Undo{Reporter: acquirer.id, From: uint64(from), To: uint64(len(network.log)), IsAbuse: true, Listings: []ListingID{id}}
		if got := network.sendUndo(network.command(hub, 2, p)); got[0] != "undone" || network.listing(id).State != LiftedError {
			t.Errorf("got %q and state %s, want undone and lifted_error", got, network.listing(id).State)
		}
		if got := network.sendUndo(network.command(hub, 2, p)); got[0] != "unchanged" {
			t.Errorf("second undo: got %q, want unchanged", got)
		}
		if got := resultOf(network.publishAs(acquirer, r)); got != "cleared" {
			t.Errorf("repeated report: got %s, want cleared", got)
		}
	}
}

// newNetworkWithRevision returns a network whose last command, at ledger index from, revised a
// listing of the acquirer.
func newNetworkWithRevision(t *testing.T) (network *testNetwork, id ListingID, r report, from int) {
	network = newNetworkAtProtocol8(t)
	r = reportOn(KindPhone, 1, network.now)
	r.item.Expiry = network.now + 300*day
	network.publish(acquirer, 1, r)
	id, from = ListingID{Leaf: uint64(len(network.log) - 1)}, len(network.log)
	r.body.Note = "wrong"
	network.publish(acquirer, 1, r)
	return network, id, r, from
}

func TestUndoAfterOtherEvents(t *testing.T) {
	for name, c := range map[string]struct {
		act   func(network *testNetwork, id ListingID, r report)
		want  string
		state ListingState
	}{
		"no other event": {func(*testNetwork, ListingID, report) {}, "restored", Active},
		"a complaint is open": {func(network *testNetwork, id ListingID, _ report) {
			network.fileComplaint(wallet, id, "one", WrongFacts)
		}, "restored", Disputed},
		"a complaint is conceded": {func(network *testNetwork, id ListingID, _ report) {
			network.fileComplaint(wallet, id, "one", WrongFacts)
			network.answerComplaint(acquirer, "one", Concede)
		}, "ended", LiftedError},
		"the hub has lifted it": {func(network *testNetwork, id ListingID, _ report) { network.lift(hub, id, LiftWithdrawn) }, "ended", Withdrawn},
		"the hub has suspended it": {func(network *testNetwork, id ListingID, _ report) {
			item, body := newSuspensionItem(ItemSuspend, id)
			network.mustAccept(network.command(hub, 1, &Listings{}, item), []Body{body})
		}, "restored", Suspended},
		"its reporter has lifted it as a false report": {func(network *testNetwork, id ListingID, _ report) { network.lift(acquirer, id, LiftWrongReport) }, "ended", LiftedError},
		"its reporter has withdrawn it":                {func(network *testNetwork, id ListingID, _ report) { network.lift(acquirer, id, LiftWithdrawn) }, "restored", Active},
		"it was listed again": {func(network *testNetwork, id ListingID, r report) {
			network.lift(acquirer, id, LiftWithdrawn)
			network.publish(acquirer, 1, r)
		}, "restored", Active},
		"eight days pass": {func(network *testNetwork, _ ListingID, _ report) {
			network.now += 8 * day
			network.publish(wallet, 1, reportOn(KindPhone, 9, network.now))
		}, "too_old", Active},
		"it was erased": {func(network *testNetwork, id ListingID, _ report) {
			network.lift(acquirer, id, LiftWithdrawn)
			network.mustAccept(network.command(hub, 2, &Erase{Listings: []ListingID{id}}), nil)
		}, "ended", Withdrawn},
	} {
		t.Run(name, func(t *testing.T) {
			network, id, r, from := newNetworkWithRevision(t)
			c.act(network, id, r)
			got := network.sendUndo(network.undoCommand(from))
			if got[0] != c.want || network.listing(id).StateAt(network.now) != c.state {
				t.Errorf("got %q and state %s; want %s, %s", got, network.listing(id).StateAt(network.now), c.want, c.state)
			}
			for id, body := range network.state.bodies {
				if strings.Contains(string(body.Data), "wrong") && c.want == "restored" {
					t.Errorf("body %s still has the wrong text", id)
				}
			}
			network.replay(t, true, func(int, ItemID) bool { return false })
		})
	}
}

func TestLaterChangeMustBeUndoneFirst(t *testing.T) {
	network, id, r, from := newNetworkWithRevision(t)
	to := uint64(len(network.log))
	r.body.Note = "right"
	network.publish(acquirer, 1, r)
	p := &Undo{Reporter: acquirer.id, From: uint64(from), To: to, Listings: []ListingID{id}}
	if got := network.sendUndo(network.command(acquirer, 1, p)); got[0] != "already_exists" || network.storedBody(id).Note != "right" {
		t.Errorf("undo: unexpected result %q with note %q", got, network.storedBody(id).Note)
	}
	if got := network.sendUndo(network.undoCommand(int(to), id)); got[0] != "restored" || network.storedBody(id).Note != "wrong" {
		t.Errorf("the undo of the later change: unexpected result %q with note %q", got, network.storedBody(id).Note)
	}
	if got := network.sendUndo(network.command(acquirer, 1, p)); got[0] != "restored" || network.storedBody(id).Note != "" {
		t.Errorf("then the undo of the earlier change: unexpected result %q with note %q", got, network.storedBody(id).Note)
	}
}

func TestUndoConcedesTheComplaint(t *testing.T) {
	network := newNetworkAtProtocol8(t)
	network.publish(acquirer, 1, reportOn(KindPhone, 1, network.now))
	from := len(network.log) - 1
	id := ListingID{Leaf: uint64(from)}
	network.fileComplaint(wallet, id, "one", WrongFacts)
	if got := network.sendUndo(network.undoCommand(from)); got[0] != "undone" || network.complaint("one").State != Conceded {
		t.Errorf("got %q and complaint state %s, want undone and conceded", got, network.complaint("one").State)
	}
}

// A subject on two lists has two listings. If one listing was withdrawn and then reported anew, an
// undo must not restore it as a duplicate.
func TestUndoDoesNotDuplicateListing(t *testing.T) {
	network := newNetworkAtProtocol8(t)
	firstReport, secondReport := reportOn(KindPhone, 1, network.now), reportOn(KindPhone, 1, network.now)
	firstReport.item.Origin, secondReport.item.Origin = OriginNamed(OriginAuthority, "one"), OriginNamed(OriginAuthority, "two")
	network.publish(acquirer, 1, firstReport, secondReport)
	from := len(network.log)
	id := ListingID{Leaf: uint64(from - 1), Item: 1}
	network.lift(acquirer, id, LiftWithdrawn)
	to := uint64(len(network.log))
	network.publish(acquirer, 1, secondReport)
	p := &Undo{Reporter: acquirer.id, From: uint64(from), To: to, Listings: []ListingID{id}}
	if got := network.sendUndo(network.command(acquirer, 1, p)); got[0] != "already_exists" {
		t.Errorf("undo: unexpected result %q", got)
	}
	if got := network.sendUndo(network.undoCommand(int(to), ListingID{Leaf: to})); got[0] != "undone" {
		t.Errorf("undo of the new report: got %q, want undone", got)
	}
	if got := network.sendUndo(network.command(acquirer, 1, p)); got[0] != "restored" {
		t.Errorf("undo of the withdrawal: got %q, want restored", got)
	}
}

// A quarantined institution's undo can end listings, but cannot restore any.
func TestQuarantinedReporterCanOnlyEndListings(t *testing.T) {
	network, id, _, from := newNetworkWithRevision(t)
	network.publish(acquirer, 1, reportOn(KindPhone, 2, network.now))
	newID := ListingID{Leaf: uint64(len(network.log) - 1)}
	network.mustAccept(network.command(hub, 2, &ChangeStage{Reporter: acquirer.id, To: StageQuarantined}), nil)
	if got := network.sendUndo(network.undoCommand(from, id, newID)); !slices.Equal(got, []string{"not_permitted", "undone"}) {
		t.Errorf("undo: unexpected result %q", got)
	}
}

// Undoing two changes requires the version before the first change. If that version is gone, the
// undo must not fall back to the intermediate version.
func TestUndoNeedsTheVersionBeforeTheChanges(t *testing.T) {
	network, id, r, from := newNetworkWithRevision(t)
	network.now += 5 * day
	r.body.Note = "wrong again"
	network.publish(acquirer, 1, r)
	network.now += 3 * day
	network.publish(wallet, 1, reportOn(KindPhone, 9, network.now))
	if got := network.sendUndo(network.undoCommand(from, id)); got[0] != "too_old" || network.storedBody(id).Note != "wrong again" {
		t.Errorf("undo: unexpected result %q with note %q", got, network.storedBody(id).Note)
	}
	if got := network.sendUndo(network.undoCommand(from+1, id)); got[0] != "restored" || network.storedBody(id).Note != "wrong" {
		t.Errorf("the last change: unexpected result %q with note %q", got, network.storedBody(id).Note)
	}
}

// If an import revises its listings every night, only a week of earlier versions is kept.
func TestEarlierVersionsAreRemovedAfterAWeek(t *testing.T) {
	network := newNetworkAtProtocol8(t)
	reports := make([]report, 100)
	maxKept := 0
	for night := range 30 {
		for i := range reports {
			reports[i] = reportOn(KindPhone, uint64(i), network.now)
			reports[i].body.Note = fmt.Sprint("night ", night)
		}
		network.publish(acquirer, 1, reports...)
		network.now += day
		maxKept = max(maxKept, network.state.count(TableEarlierVersions))
	}
	if want := 8 * len(reports); maxKept > want {
		t.Errorf("%d earlier versions were kept, want %d at most", maxKept, want)
	}
	network.now += 8 * day
	for range 30 {
		network.publish(wallet, 1, reportOn(KindPhone, 999, network.now))
	}
	if n := network.state.count(TableEarlierVersions); n != 0 {
		t.Errorf("got %d earlier versions, want 0", n)
	}
	if len(network.state.bodies) != network.state.count(TableListings) {
		t.Errorf("%d bodies for %d listings", len(network.state.bodies), network.state.count(TableListings))
	}
}

func TestNumberOfEarlierVersionsIsLimited(t *testing.T) {
	network := newNetworkAtProtocol8(t)
	r := reportOn(KindPhone, 1, network.now)
	from := len(network.log)
	for i := range 3 * MaxEarlierVersions {
		r.body.Note = fmt.Sprint(i)
		network.publish(acquirer, 1, r)
	}
	if n := network.state.count(TableEarlierVersions); n != MaxEarlierVersions {
		t.Errorf("got %d earlier versions, want %d", n, MaxEarlierVersions)
	}
	id := ListingID{Leaf: uint64(from)}
	if got := network.sendUndo(network.undoCommand(from+1, id)); got[0] != "too_old" {
		t.Errorf("undo of all changes: got %q, want too_old", got)
	}
	if got := network.sendUndo(network.undoCommand(len(network.log)-6, id)); got[0] != "restored" || network.storedBody(id).Note != fmt.Sprint(3*MaxEarlierVersions-6) {
		t.Errorf("the undo of the last five changes: unexpected result %q with note %q", got, network.storedBody(id).Note)
	}
}

// The third listing hides the second in the index, but not in a replay, which lacks its body.
func TestReplayRestoresAListingBehindAnUndoneOne(t *testing.T) {
	network := newTestNetwork(t)
	network.raiseProtocol(10)
	var ids []ListingID
	for range 3 {
		id := ListingID{Leaf: uint64(len(network.log))}
		network.publish(acquirer, 1, reportOn(KindPhone, 1, network.now))
		network.lift(acquirer, id, LiftWithdrawn)
		ids = append(ids, id)
	}
	got := network.sendUndo(network.undoCommand(int(ids[0].Leaf)+1, ids[0], ids[2]))
	if want := []string{"restored", "undone"}; !slices.Equal(got, want) {
		t.Fatalf("got %v, want %v", got, want)
	}
	network.replay(t, true, func(_ int, id ItemID) bool { return network.state.bodies[id].Data != nil })
}
