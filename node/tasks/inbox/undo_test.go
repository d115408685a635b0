package inbox

import (
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/node/base/shared"
	"github.com/risknet/risknet/node/serving"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
	"github.com/risknet/risknet/store/ledgertest"
)

// testInbox combines an inbox with a ledger to which the test applies commands. The inbox sees the
// new commands when the test calls updateEntries.
type testInbox struct {
	*ledgertest.Ledger
	*Keeper
	t      *testing.T
	alerts []store.Alert
}

func (inbox *testInbox) Alerts(after uint64, _ int) (entries []store.Alert, lost uint64, err error) {
	return inbox.alerts[min(after, uint64(len(inbox.alerts))):], 0, nil
}

func (inbox *testInbox) MoreAlerts() <-chan struct{} { return nil }

// newTestInbox returns the inbox of the institution selected by ownID.
func newTestInbox(t *testing.T, ownID func(*ledgertest.Ledger) risk.ID) *testInbox {
	t.Helper()
	return newTestInboxUnder(t, risk.ProtocolVersion, ownID)
}

func newTestInboxUnder(t *testing.T, protocol uint32, ownID func(*ledgertest.Ledger) risk.ID) *testInbox {
	t.Helper()
	inbox := &testInbox{t: t, Ledger: ledgertest.New(t)}
	inbox.Protocol = protocol
	now := func() time.Time { return inbox.At }
	checker, err := check.New(check.Config{Now: now})
	requireNoError(t, err)
	inbox.Store, err = store.Open(t.TempDir(), store.Options{Logger: slog.New(slog.DiscardHandler), OnCut: func(cut store.TransactionChanges) {
		batch := serving.BatchOf(cut)
		if cut.PolicyChanged {
			policy, err := inbox.Store.Policy()
			requireNoError(t, err)
			batch.Policy = policy
		}
		checker.ApplyBatch(batch)
		inbox.HandleTransaction(&cut)
	}})
	requireNoError(t, err)
	view, err := serving.WholeState(inbox.Store)
	requireNoError(t, err)
	checker.Begin(serving.Source(inbox.Store.Reader()), view)
	environment := &env.Env{Config: &config.Config{Data: t.TempDir()}, ID: risk.ID{1}, Log: slog.New(slog.DiscardHandler), Now: now, Nodes: func() ([]*risk.NodeRecord, error) { return nil, nil }}
	records := shared.New(environment)
	inbox.Keeper, err = OpenKeeper(environment, records, inbox.Store, checker, inbox, func() risk.ID { return ownID(inbox.Ledger) })
	requireNoError(t, err)
	t.Cleanup(func() {
		requireNoError(t, inbox.Close())
		requireNoError(t, records.Close())
		requireNoError(t, inbox.Store.Close())
	})
	inbox.CreateNetwork([32]byte{1})
	requireNoError(t, inbox.updateEntries(t.Context()))
	return inbox
}

func requireNoError(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func acquirerID(l *ledgertest.Ledger) risk.ID { return l.Members[1].ID }
func reporterID(l *ledgertest.Ledger) risk.ID { return l.Members[0].ID }

func phoneToken(i int) risk.Token { return risk.Token{1, byte(i >> 8), byte(i)} }

func (inbox *testInbox) watchPhones(phones int) {
	inbox.t.Helper()
	var tokens []*apiv1.AskedToken
	for i := range phones {
		token := phoneToken(i)
		tokens = append(tokens, &apiv1.AskedToken{Epoch: 1, Token: token[:]})
	}
	_, err := inbox.watch(&apiv1.WatchSubjectsRequest{Anew: true, Tokens: tokens}, risk.KindPhone)
	requireNoError(inbox.t, err)
}

// undo reverts listings that were made by the ledger commands [from, to), and updates the inbox.
func (inbox *testInbox) undo(author ledgertest.Author, from, to uint64, isAbuse bool, ids ...risk.ListingID) {
	inbox.t.Helper()
	inbox.Apply(author, &risk.Undo{Reporter: inbox.Members[0].ID, From: from, To: to, IsAbuse: isAbuse, Listings: ids}, nil, nil)
	requireNoError(inbox.t, inbox.updateEntries(inbox.t.Context()))
}

// entryState formats What, State and Reason of an entry, separated by spaces.
func (inbox *testInbox) entryState(id string) string {
	e := inbox.Get(id)
	return strings.Join(strings.Fields(fmt.Sprint(e.GetWhat(), " ", e.GetState(), " ", e.GetReason())), " ")
}

func phoneEntryID(i int) string {
	token := phoneToken(i)
	return fmt.Sprintf("subject-phone-%x", token[:])
}

func listingIDAt(id risk.ListingID, i int) risk.ListingID {
	return risk.ListingID{Leaf: id.Leaf, Item: uint16(i)}
}

func TestUndoReopensEntryOnlyIfSomebodyHasActed(t *testing.T) {
	const closed, reopened = "subject_cleared done undone", "subject_cleared new undone"
	cases := []struct {
		name   string
		handle func(inbox *testInbox, id risk.ListingID)
		want   string
	}{
		{"nobody has acted", func(*testInbox, risk.ListingID) {}, closed},
		{"Li has taken the entry", func(inbox *testInbox, _ risk.ListingID) { inbox.handleSubject(0, StateClaimed, "") }, reopened},
		{"Li has closed the entry", func(inbox *testInbox, _ risk.ListingID) { inbox.handleSubject(0, StateDone, "confirmed") }, reopened},
		{"Li has closed the entry, and the listing was revised", func(inbox *testInbox, _ risk.ListingID) {
			inbox.handleSubject(0, StateDone, "confirmed")
			inbox.Report(inbox.Members[0], 1, phoneToken(0))
			requireNoError(inbox.t, inbox.updateEntries(inbox.t.Context()))
		}, reopened},
		{"the institution has published that it held funds", func(inbox *testInbox, id risk.ListingID) {
			inbox.Apply(inbox.Members[1], &risk.Feedback{Acts: []risk.Act{{Target: id, Action: risk.HoldFunds}}}, nil, nil)
		}, reopened},
		{"the institution has published that it took no action", func(inbox *testInbox, id risk.ListingID) {
			inbox.Apply(inbox.Members[1], &risk.Feedback{Acts: []risk.Act{{Target: id, Action: risk.Allow}}}, nil, nil)
		}, closed},
	}
	for _, c := range cases {
		for _, isAbuse := range []bool{false, true} {
			t.Run(fmt.Sprint(c.name, ", abuse ", isAbuse), func(t *testing.T) {
				inbox := newTestInbox(t, acquirerID)
				inbox.watchPhones(1)
				id := inbox.Report(inbox.Members[0], 2, phoneToken(0))
				requireNoError(t, inbox.updateEntries(t.Context()))
				if got := inbox.entryState(phoneEntryID(0)); got != "subject_listed new" {
					t.Fatalf("got %q", got)
				}
				c.handle(inbox, id)
				var ids []risk.ListingID
				for leaf := id.Leaf; leaf < inbox.Store.Head().Size; leaf++ {
					if reporter, err := inbox.Store.ReporterOf(risk.ListingID{Leaf: leaf}); err == nil && reporter != "" {
						ids = append(ids, risk.ListingID{Leaf: leaf})
					}
				}
				author := inbox.Members[0]
				if isAbuse {
					author = inbox.Hub
				}
				inbox.undo(author, id.Leaf, inbox.Store.Head().Size, isAbuse, ids...)
				if got := inbox.entryState(phoneEntryID(0)); got != c.want {
					t.Errorf("got %q, want %q", got, c.want)
				}
				inbox.undo(author, id.Leaf, inbox.Store.Head().Size-1, isAbuse, ids...) // a repeated undo changes nothing
				if got := inbox.entryState(phoneEntryID(0)); got != c.want {
					t.Errorf("after a repeated undo: %q", got)
				}
				inbox.wantUndoneBy(phoneEntryID(0), inbox.Members[0], author)
				inbox.Report(inbox.Members[1], 2, phoneToken(0))
				requireNoError(t, inbox.updateEntries(t.Context()))
				if got := inbox.entryState(phoneEntryID(0)); got != "subject_listed new" || inbox.Get(phoneEntryID(0)).UndoneBy != "" {
					t.Errorf("after another institution has listed the phone: %q", got)
				}
			})
		}
	}
}

// wantUndoneBy verifies the Reporter and UndoneBy fields of an entry.
func (inbox *testInbox) wantUndoneBy(id string, reporter, author ledgertest.Author) {
	inbox.t.Helper()
	want := "reporter"
	if author.ID != reporter.ID {
		want = "hub"
	}
	if e := inbox.Get(id); e.UndoneBy != want || e.Reporter != reporter.ID.String() {
		inbox.t.Errorf("undone by %q, reported by %q; want %q and %s", e.UndoneBy, e.Reporter, want, reporter.ID)
	}
}

// handleSubject sets the state and result of a phone's entry on behalf of Li, a member of staff.
func (inbox *testInbox) handleSubject(i int, state, result string) {
	inbox.t.Helper()
	_, err := inbox.Handle(phoneEntryID(i), state, "Li", result)
	requireNoError(inbox.t, err)
}

// Li, a member of staff, freezes money because of a false listing, which is then undone. Before Li
// releases the money, the listing is made and undone a second time. Each undo must reopen the entry
// until Li closes it.
func TestUndoReopensEntryUntilActionIsReversed(t *testing.T) {
	inbox := newTestInbox(t, acquirerID)
	inbox.watchPhones(1)
	for i := range 2 {
		id := inbox.Report(inbox.Members[0], 2, phoneToken(0))
		requireNoError(t, inbox.updateEntries(t.Context()))
		if i == 0 {
			inbox.handleSubject(0, StateDone, "confirmed")
		}
		inbox.undo(inbox.Members[0], id.Leaf, id.Leaf+1, false, id)
		if got := inbox.entryState(phoneEntryID(0)); got != "subject_cleared new undone" {
			t.Errorf("undo %d: got %q, want a reopened entry", i+1, got)
		}
	}
	inbox.handleSubject(0, StateDone, "") // Li has released the money
	id := inbox.Report(inbox.Members[0], 2, phoneToken(0))
	requireNoError(t, inbox.updateEntries(t.Context()))
	inbox.undo(inbox.Members[0], id.Leaf, id.Leaf+1, false, id)
	if got := inbox.entryState(phoneEntryID(0)); got != "subject_cleared done undone" {
		t.Errorf("after the money was released: %q", got)
	}
}

// A subject with two listings stays listed when one is undone. The undo reopens the entry if
// someone has acted on it.
func TestSubjectListedByOthersStaysListedAfterUndo(t *testing.T) {
	for _, hasActed := range []bool{false, true} {
		inbox := newTestInbox(t, acquirerID)
		inbox.watchPhones(1)
		inbox.Report(inbox.Hub, 3, phoneToken(0))
		id := inbox.Report(inbox.Members[0], 1, phoneToken(0))
		requireNoError(t, inbox.updateEntries(t.Context()))
		want := "subject_listed new"
		if hasActed {
			inbox.handleSubject(0, StateDone, "")
			want += " undone"
		}
		inbox.undo(inbox.Members[0], id.Leaf, id.Leaf+1, false, id)
		if got := inbox.entryState(phoneEntryID(0)); got != want {
			t.Errorf("acted %v: %q, want %q", hasActed, got, want)
		}
	}
}

// Undoing a payee's listing closes the entry for earlier payments, unless someone has taken it.
func TestUndoClosesPaymentEntries(t *testing.T) {
	inbox := newTestInbox(t, acquirerID)
	id := inbox.Report(inbox.Members[0], 2, phoneToken(0), phoneToken(1))
	for i := range 2 {
		inbox.alerts = append(inbox.alerts, store.Alert{Cursor: uint64(i + 1), Kind: risk.KindPhone, Listing: listingIDAt(id, i), Now: risk.Deny})
	}
	requireNoError(t, inbox.updateEntries(t.Context()))
	_, err := inbox.Handle("payments-"+id.String(), StateClaimed, "Li", "")
	requireNoError(t, err)
	inbox.undo(inbox.Members[0], id.Leaf, id.Leaf+1, false, id, listingIDAt(id, 1))
	if got := inbox.entryState("payments-" + id.String()); got != "payments_cleared new undone" {
		t.Errorf("taken by Li: %q", got)
	}
	if got := inbox.entryState("payments-" + listingIDAt(id, 1).String()); got != "payments_cleared done undone" {
		t.Errorf("not taken: %q", got)
	}
	inbox.alerts = append(inbox.alerts, store.Alert{Cursor: 3, Kind: risk.KindPhone, Listing: listingIDAt(id, 1), Now: risk.Deny})
	requireNoError(t, inbox.updateEntries(t.Context()))
	if got := inbox.entryState("payments-" + listingIDAt(id, 1).String()); got != "payments_cleared done undone" {
		t.Errorf("after a late alert: %q", got)
	}
}

// If the hub undoes many listings of an institution, this institution gets one entry. If the institution undoes its
// listings itself, it gets no entry.
func TestReporterHasOneEntryForUndoneImport(t *testing.T) {
	inbox := newTestInbox(t, reporterID)
	var ids []risk.ListingID
	for i := range 2 {
		first := inbox.Report(inbox.Members[0], 2, phoneToken(100*i), phoneToken(100*i+1), phoneToken(100*i+2))
		for j := range 3 {
			ids = append(ids, listingIDAt(first, j))
		}
	}
	from, to := ids[0].Leaf, ids[5].Leaf+1
	inbox.Change(inbox.Hub, risk.ItemSuspend, 0, ids[0])
	inbox.undo(inbox.Hub, from, to, false, ids[:3]...)
	inbox.undo(inbox.Hub, from, to, false, ids...)
	if got := inbox.entryState("report-" + ids[0].String()); got != "report_suspended done undone" {
		t.Errorf("the entry of a suspended listing: %q", got)
	}
	entries, _ := inbox.After(0, MaxEntries, []string{StateNew})
	if len(entries) != 2 { // the second entry says that the institution lost credibility
		t.Errorf("open entries: %v", entries)
	}
	e := inbox.Get(fmt.Sprintf("reports-undone-%d-%d", from, to))
	if e == nil || e.Count != 6 || e.State != StateNew {
		t.Fatalf("got %v", e)
	}

	second := inbox.Report(inbox.Members[0], 2, phoneToken(7), phoneToken(8))
	inbox.Report(inbox.Members[0], 2, phoneToken(9))
	requireNoError(t, inbox.Put("import-7", func(e *apiv1.InboxEntry) bool {
		e.What, e.UndoFrom, e.UndoTo = "import_hits_payees", second.Leaf, second.Leaf+2
		return true
	}))
	inbox.undo(inbox.Members[0], second.Leaf, second.Leaf+2, false, second, listingIDAt(second, 1))
	if got := inbox.entryState("import-7"); got != "import_hits_payees new" {
		t.Errorf("the warning about a partly undone import: %q", got)
	}
	inbox.undo(inbox.Members[0], second.Leaf, second.Leaf+2, false, risk.ListingID{Leaf: second.Leaf + 1})
	if got := inbox.entryState("import-7"); got != "import_hits_payees done undone" {
		t.Errorf("the warning about an undone import: %q", got)
	}
}

// An undone import lowers the institution's credibility, so its reports count less in checks. The
// entry "word_lost_weight" announces this once, not once per listing.
func TestLossOfCredibilityIsAnnouncedOncePerImport(t *testing.T) {
	inbox := newTestInbox(t, reporterID)
	first := inbox.Report(inbox.Members[0], 2, phoneToken(0), phoneToken(1))
	inbox.undo(inbox.Members[0], first.Leaf, first.Leaf+1, false, first)
	e := inbox.Get("weight")
	if e == nil || e.What != "word_lost_weight" || e.Reason != risk.LostByUndo.String() || e.Share >= e.UsualShare {
		t.Fatalf("got %v", e)
	}
	_, err := inbox.Handle("weight", StateDone, "Li", "")
	requireNoError(t, err)
	inbox.undo(inbox.Members[0], first.Leaf, first.Leaf+1, false, listingIDAt(first, 1))
	if e := inbox.Get("weight"); e.State != StateDone {
		t.Errorf("after another listing of the import was undone: %v", e)
	}
}

// The imports are small enough that every subject gets a separate entry.
func TestUndoClosesThousandsOfEntries(t *testing.T) {
	inbox := newTestInbox(t, acquirerID)
	const imports, phonesPerImport = 100, maxSeparateEntries
	inbox.watchPhones(imports * phonesPerImport)
	var ids []risk.ListingID
	for i := range imports {
		ids = append(ids, inbox.reportMany(inbox.Members[0], i*phonesPerImport, phonesPerImport)...)
	}
	requireNoError(t, inbox.updateEntries(t.Context()))
	if openEntries, _ := inbox.After(0, MaxEntries, []string{StateNew}); len(openEntries) != len(ids) {
		t.Fatalf("%d entries", len(openEntries))
	}
	for part := range slices.Chunk(ids, 500) {
		inbox.undo(inbox.Members[0], ids[0].Leaf, ids[len(ids)-1].Leaf+1, false, part...)
	}
	if openEntries, _ := inbox.After(0, MaxEntries, []string{StateNew, StateClaimed}); len(openEntries) != 0 {
		t.Errorf("%d entries are open, such as %v", len(openEntries), openEntries[0])
	}
}

// reportWithTier makes the first member blacklist a phone. The tier is the strength of the
// evidence.
func (inbox *testInbox) reportWithTier(tier risk.Tier) risk.ListingID {
	inbox.t.Helper()
	data, err := (&risk.ListingBody{Token: phoneToken(0), Epoch: 1, Part: risk.CaseRoleSuspect, Action: risk.Deny, Purposes: risk.AllPurposes, Tier: tier}).Encode()
	requireNoError(inbox.t, err)
	body := risk.NewBody(data)
	inbox.Apply(inbox.Members[0], &risk.Listings{}, []risk.Item{{Op: risk.ItemPublish, Kind: risk.KindPhone, Code: 12, Level: 2, List: risk.ListBlack,
		Expiry: inbox.At.Add(24 * time.Hour).UnixMilli(), Origin: risk.Origin{Kind: risk.OriginOwn}, Commitment: body.Commit()}}, []risk.Body{body})
	return risk.ListingID{Leaf: inbox.Store.Head().Size - 1}
}

// A revision makes the advice stricter and is then undone. The undo reopens the entry if someone
// has acted on it.
func TestUndoneRevisionReopensEntryOnlyIfSomebodyHasActed(t *testing.T) {
	for _, hasActed := range []bool{false, true} {
		inbox := newTestInbox(t, acquirerID)
		inbox.watchPhones(1)
		id := inbox.reportWithTier(1)
		requireNoError(t, inbox.updateEntries(t.Context()))
		earlierAdvice := inbox.Get(phoneEntryID(0)).Advice
		revision := inbox.reportWithTier(3)
		requireNoError(t, inbox.updateEntries(t.Context()))
		revisedAdvice := inbox.Get(phoneEntryID(0)).Advice
		want := "subject_listed new"
		if hasActed {
			inbox.handleSubject(0, StateClaimed, "")
			want += " undone"
		}
		inbox.undo(inbox.Members[0], revision.Leaf, revision.Leaf+1, false, id)
		if got := inbox.entryState(phoneEntryID(0)); got != want || inbox.Get(phoneEntryID(0)).Advice != earlierAdvice || earlierAdvice == revisedAdvice {
			t.Errorf("acted %v: %q, and checks advise %s, then %s, then %s; want %q", hasActed, got, earlierAdvice, revisedAdvice, inbox.Get(phoneEntryID(0)).Advice, want)
		}
	}
}

// The hub suspends the listings of an import with three commands, and resumes them with three commands.
func TestManySuspendedListingsShareEntry(t *testing.T) {
	inbox := newTestInbox(t, reporterID)
	var phones []risk.Token
	for i := range 3 * (maxSeparateEntries + 1) {
		phones = append(phones, phoneToken(i))
	}
	first := inbox.Report(inbox.Members[0], 2, phones...)
	for _, op := range []risk.ItemOp{risk.ItemSuspend, risk.ItemResume} {
		for command := range 3 {
			var items []risk.Item
			var bodies []risk.Body
			for i := range maxSeparateEntries + 1 {
				body := risk.NewBody(nil)
				items, bodies = append(items, risk.Item{Op: op, Target: listingIDAt(first, command*(maxSeparateEntries+1)+i), Commitment: body.Commit()}), append(bodies, body)
			}
			inbox.Apply(inbox.Hub, &risk.Listings{}, items, bodies)
		}
		requireNoError(t, inbox.updateEntries(t.Context()))
		entries, _ := inbox.After(0, MaxEntries, []string{StateNew})
		if entryKind := map[risk.ItemOp]string{risk.ItemSuspend: "report_suspended", risk.ItemResume: "report_resumed"}[op]; len(entries) != 1 || entries[0].What != entryKind || entries[0].Count != uint32(len(phones)) {
			t.Errorf("%s: %v", entryKind, entries)
		}
	}
	var ids []risk.ListingID
	for i := range phones {
		ids = append(ids, listingIDAt(first, i))
	}
	inbox.undo(inbox.Members[0], first.Leaf, first.Leaf+1, false, ids...)
	if openEntries, _ := inbox.After(0, MaxEntries, []string{StateNew}); len(openEntries) != 1 || openEntries[0].What != "word_lost_weight" {
		t.Errorf("after the reporter has undone the import: %v", openEntries)
	}
}

// An import blacklists the payees of 60 recent payments. The payments share one entry, even though
// their alerts arrive in two batches. The entry that Li has already taken stays separate.
func TestPaymentsOfImportShareEntry(t *testing.T) {
	inbox := newTestInbox(t, acquirerID)
	correctListing := inbox.Report(inbox.Members[0], 2, phoneToken(1_000))
	var phones []risk.Token
	for i := range 60 {
		phones = append(phones, phoneToken(i))
	}
	first := inbox.Report(inbox.Members[0], 2, phones...)
	addAlerts := func(ids ...risk.ListingID) {
		for _, id := range ids {
			inbox.alerts = append(inbox.alerts, store.Alert{Cursor: uint64(len(inbox.alerts) + 1), Kind: risk.KindPhone, Listing: id, Now: risk.Deny})
		}
		requireNoError(t, inbox.updateEntries(t.Context()))
	}
	addAlerts(correctListing, listingIDAt(first, 0), listingIDAt(first, 1))
	_, err := inbox.Handle("payments-"+first.String(), StateClaimed, "Li", "")
	requireNoError(t, err)
	var remainingIDs []risk.ListingID
	for i := 1; i < 60; i++ {
		remainingIDs = append(remainingIDs, listingIDAt(first, i))
	}
	addAlerts(remainingIDs...)
	id := importPaymentsEntryID(inbox.Members[0].ID.String(), inbox.At.UnixMilli())
	openEntries, _ := inbox.After(0, MaxEntries, []string{StateNew, StateClaimed})
	if e := inbox.Get(id); len(openEntries) != 3 || e == nil || e.Payments != 60 || e.UndoFrom != first.Leaf || e.UndoTo != first.Leaf+1 {
		t.Fatalf("%d open entries; the entry of the import is %v", len(openEntries), e)
	}
	inbox.undo(inbox.Members[0], first.Leaf, first.Leaf+1, false, append(remainingIDs, first)...)
	for entry, want := range map[string]string{id: "payments_cleared done undone", "payments-" + first.String(): "payments_cleared new undone", "payments-" + correctListing.String(): "payments_passed new"} {
		if got := inbox.entryState(entry); got != want {
			t.Errorf("%s: %q, want %q", entry, got, want)
		}
	}

	second := inbox.Report(inbox.Members[0], 2, phones...) // the corrected list
	addAlerts(listingIDAt(second, 0))
	if e := inbox.Get(id); inbox.entryState(id) != "payments_passed new" || e.Payments != 1 || e.UndoFrom != second.Leaf {
		t.Errorf("after the next import: %v", e)
	}
}

func TestUndoDuringUpdateRecordsAuthor(t *testing.T) {
	inbox := newTestInbox(t, acquirerID)
	inbox.watchPhones(1)
	id := inbox.Report(inbox.Members[0], 2, phoneToken(0))
	requireNoError(t, inbox.updateEntries(t.Context()))

	// Run the steps of updateEntries by hand, and apply the undo between takeChangedSubjects and
	// readLedger.
	size, alertCursor := inbox.ReadPosition()
	changes := inbox.takeChangedSubjects()
	inbox.Apply(inbox.Members[0], &risk.Undo{Reporter: inbox.Members[0].ID, From: id.Leaf, To: id.Leaf + 1, Listings: []risk.ListingID{id}}, nil, nil)
	size, view, err := inbox.readLedger(t.Context(), size)
	requireNoError(t, err)
	requireNoError(t, inbox.updateWatched(view, changes))
	requireNoError(t, inbox.SaveReadPosition(size, alertCursor))

	requireNoError(t, inbox.updateEntries(t.Context()))
	if entry := inbox.Get(phoneEntryID(0)); entry.What != "subject_cleared" || entry.UndoneBy != "reporter" {
		t.Errorf("the entry is %s, undone by %q; want subject_cleared, undone by the reporter", entry.What, entry.UndoneBy)
	}
}
