package inbox

import (
	"testing"
	"time"

	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store/ledgertest"
)

// phoneTokens returns count consecutive phone tokens, starting at from.
func phoneTokens(from, count int) (tokens []risk.Token) {
	for i := range count {
		tokens = append(tokens, phoneToken(from+i))
	}
	return tokens
}

// reportMany blacklists count phones in one command, at risk level 2. It first advances the clock
// by a minute, so that each call is a separate import.
func (inbox *testInbox) reportMany(author ledgertest.Author, from, count int) (ids []risk.ListingID) {
	inbox.t.Helper()
	inbox.At = inbox.At.Add(time.Minute)
	first := inbox.Report(author, 2, phoneTokens(from, count)...)
	for i := range count {
		ids = append(ids, listingIDAt(first, i))
	}
	return ids
}

// applyHubOp makes the hub apply op (suspend or resume) to the listings, and updates the inbox.
func (inbox *testInbox) applyHubOp(op risk.ItemOp, ids ...risk.ListingID) {
	inbox.t.Helper()
	var items []risk.Item
	var bodies []risk.Body
	for _, id := range ids {
		body := risk.NewBody(nil)
		items, bodies = append(items, risk.Item{Op: op, Target: id, Commitment: body.Commit()}), append(bodies, body)
	}
	inbox.Apply(inbox.Hub, &risk.Listings{}, items, bodies)
	requireNoError(inbox.t, inbox.updateEntries(inbox.t.Context()))
}

// The hub suspends the first and third of three imports. Each suspended import must get an entry
// that offers an undo command. Neither command may cover the second import.
func TestEachSuspendedImportOffersSeparateUndo(t *testing.T) {
	inbox := newTestInbox(t, reporterID)
	var imports [3][]risk.ListingID
	for i := range imports {
		imports[i] = inbox.reportMany(inbox.Members[0], 100*i, 30)
	}
	inbox.applyHubOp(risk.ItemSuspend, append(imports[0][:30:30], imports[2]...)...)
	entries, _ := inbox.After(0, MaxEntries, []string{StateNew})
	if len(entries) != 2 {
		t.Fatalf("got %v", entries)
	}
	for i, e := range entries {
		if leaf := imports[2*i][0].Leaf; e.Count != 30 || e.UndoFrom != leaf || e.UndoTo != leaf+1 {
			t.Errorf("import %d: %v", 2*i, e)
		}
	}
	inbox.undo(inbox.Members[0], imports[0][0].Leaf, imports[0][0].Leaf+1, false, imports[0]...)
	if first, third := inbox.entryState(entries[0].Id), inbox.entryState(entries[1].Id); first != "report_suspended done undone" || third != "report_suspended new" {
		t.Errorf("after the first import was undone: %q and %q", first, third)
	}
}

// The hub suspends 30 of an import's 40 listings. A command that undoes the import would end the other ten too, so the
// entry must not offer it.
func TestPartlySuspendedImportOffersNoUndo(t *testing.T) {
	inbox := newTestInbox(t, reporterID)
	listings := inbox.reportMany(inbox.Members[0], 0, 40)
	inbox.applyHubOp(risk.ItemSuspend, listings[:30]...)
	entries, _ := inbox.After(0, MaxEntries, []string{StateNew})
	if len(entries) != 1 || entries[0].Count != 30 || entries[0].UndoTo != 0 {
		t.Fatalf("got %v", entries)
	}
	inbox.applyHubOp(risk.ItemSuspend, listings[30:]...) // ten more listings change the same entry
	if e := inbox.Get(entries[0].Id); e.Count != 40 || e.UndoFrom != listings[0].Leaf {
		t.Errorf("after all listings were suspended: %v", e)
	}
	inbox.applyHubOp(risk.ItemResume, listings...)
	if e := inbox.Get(entries[0].Id); e.What != "report_resumed" || e.Count != 40 || e.UndoTo != 0 {
		t.Errorf("after all listings were resumed: %v", e)
	}
	inbox.undo(inbox.Members[0], listings[0].Leaf, listings[0].Leaf+1, false, listings...)
	if got := inbox.entryState(entries[0].Id); got != "report_resumed done undone" {
		t.Errorf("after the import was undone: %q", got)
	}
}

// An import can revise the listings of an older import. If the hub suspends those listings, the
// entry must offer to undo only the newer import.
func TestUndoOfRevisionExcludesOlderImport(t *testing.T) {
	inbox := newTestInbox(t, reporterID)
	olderListings := inbox.reportMany(inbox.Members[0], 0, 30)
	inbox.At = inbox.At.Add(time.Minute)
	inbox.Report(inbox.Members[0], 1, phoneTokens(0, 30)...) // changes the risk level from 2 to 1
	revision := inbox.Store.Head().Size - 1
	inbox.applyHubOp(risk.ItemSuspend, olderListings...)
	entries, _ := inbox.After(0, MaxEntries, []string{StateNew})
	if len(entries) != 1 || entries[0].UndoFrom != revision || entries[0].UndoTo != revision+1 {
		t.Errorf("got %v, want an offer to undo only leaf %d", entries, revision)
	}
}
