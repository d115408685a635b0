package inbox

import (
	"fmt"
	"strings"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
)

// addStoppedPayments adds an unrelated entry that a large import must not bury.
func (inbox *testInbox) addStoppedPayments() {
	inbox.t.Helper()
	requireNoError(inbox.t, inbox.Put("stopped", func(e *apiv1.InboxEntry) bool { e.What = "payments_stopped"; return true }))
}

// openEntries formats What, State, Reason and Count of each open entry, in cursor order.
func (inbox *testInbox) openEntries() (summaries []string) {
	entries, _ := inbox.After(0, MaxEntries, []string{StateNew, StateClaimed})
	for _, e := range entries {
		summaries = append(summaries, fmt.Sprint(inbox.entryState(e.Id), " ", e.Count))
	}
	return summaries
}

func (inbox *testInbox) wantOpenEntries(step string, want ...string) {
	inbox.t.Helper()
	if got := inbox.openEntries(); fmt.Sprint(got) != fmt.Sprint(want) {
		inbox.t.Errorf("%s: %d entries are open: %q, want %q", step, len(got), got[:min(len(got), 5)], want)
	}
}

// An import of three commands blacklists 800 of the institution's customers. The first command
// covers only ten customers, so each of them has a separate entry at first.
func TestWatchedSubjectsOfImportShareEntry(t *testing.T) {
	inbox := newTestInbox(t, acquirerID)
	inbox.watchPhones(900)
	inbox.reportMany(inbox.Members[0], 850, 1)
	requireNoError(t, inbox.updateEntries(t.Context()))
	ids := inbox.reportMany(inbox.Members[0], 0, 10)
	requireNoError(t, inbox.updateEntries(t.Context()))
	if got := inbox.openEntries(); len(got) != 11 {
		t.Fatalf("%d entries after the first command", len(got))
	}
	inbox.handleSubject(3, StateClaimed, "")
	for first := 10; first < 800; first += 395 {
		firstID := inbox.Report(inbox.Members[0], 2, phoneTokens(first, 395)...)
		for i := range 395 {
			ids = append(ids, listingIDAt(firstID, i))
		}
		requireNoError(t, inbox.updateEntries(t.Context()))
	}
	inbox.addStoppedPayments()
	inbox.wantOpenEntries("after the import", "subject_listed new 0", "subject_listed taken 0", "subject_listed new 800", "payments_stopped new 0")

	from, to := ids[0].Leaf, ids[len(ids)-1].Leaf+1
	e := inbox.Get(fmt.Sprint("subjects-", from))
	if e == nil || e.UndoFrom != from || e.UndoTo != to || e.Kind != "phone" || e.Reporter != inbox.Members[0].ID.String() {
		t.Fatalf("the entry of the import: %v", e)
	}
	inbox.Report(inbox.Members[1], 2, phoneToken(5)) // another institution lists one of the phones, too
	requireNoError(t, inbox.updateEntries(t.Context()))
	if got := inbox.entryState(phoneEntryID(5)); got != "subject_listed new" {
		t.Errorf("a subject that two institutions have listed: %q", got)
	}
	inbox.undo(inbox.Members[0], from, to, false, ids[:400]...)
	if got := inbox.entryState(e.Id); got != "subject_listed new" {
		t.Errorf("after half of the undo: %q", got)
	}
	inbox.undo(inbox.Members[0], from, to, false, ids[400:]...)
	for id, want := range map[string]string{e.Id: "subject_cleared done undone", phoneEntryID(3): "subject_cleared new undone", phoneEntryID(5): "subject_listed new", phoneEntryID(850): "subject_listed new", "stopped": "payments_stopped new"} {
		if got := inbox.entryState(id); got != want {
			t.Errorf("after the undo, %s: %q, want %q", id, got, want)
		}
	}
}

// When an import is undone, its entry is closed. If somebody has acted on the import, the entry is reopened instead.
func TestImportEntryIsClosedByUndo(t *testing.T) {
	for name, c := range map[string]struct {
		handle func(inbox *testInbox, id string, ids []risk.ListingID)
		want   string
	}{
		"nobody has acted": {func(*testInbox, string, []risk.ListingID) {}, "subject_cleared done undone"},
		"Li has taken the entry": {func(inbox *testInbox, id string, _ []risk.ListingID) {
			_, err := inbox.Handle(id, StateClaimed, "Li", "")
			requireNoError(inbox.t, err)
		}, "subject_cleared new undone"},
		"the institution has held the money of one subject": {func(inbox *testInbox, _ string, ids []risk.ListingID) {
			inbox.Apply(inbox.Members[1], &risk.Feedback{Acts: []risk.Act{{Target: ids[7], Action: risk.HoldFunds}}}, nil, nil)
		}, "subject_cleared new undone"},
	} {
		t.Run(name, func(t *testing.T) {
			inbox := newTestInbox(t, acquirerID)
			inbox.watchPhones(30)
			ids := inbox.reportMany(inbox.Members[0], 0, 30)
			requireNoError(t, inbox.updateEntries(t.Context()))
			id := fmt.Sprint("subjects-", ids[0].Leaf)
			c.handle(inbox, id, ids)
			inbox.undo(inbox.Members[0], ids[0].Leaf, ids[0].Leaf+1, false, ids...)
			if got := inbox.entryState(id); got != c.want {
				t.Errorf("got %q, want %q", got, c.want)
			}
			inbox.wantUndoneBy(id, inbox.Members[0], inbox.Members[0])
			if action := inbox.Get(id).Action; (action == "hold_funds") != strings.HasPrefix(name, "the institution") {
				t.Errorf("got unexpected Action %q", action)
			}
		})
	}
}

// The hub suspends and resumes the import, and later its listings expire. Each step reopens the same entry.
func TestImportEntryTracksListingState(t *testing.T) {
	inbox := newTestInbox(t, acquirerID)
	inbox.watchPhones(30)
	ids := inbox.reportMany(inbox.Members[0], 0, 30)
	requireNoError(t, inbox.updateEntries(t.Context()))
	inbox.wantOpenEntries("after the import", "subject_listed new 30")
	inbox.applyHubOp(risk.ItemSuspend, ids[:10]...)
	inbox.wantOpenEntries("with 10 of 30 listings suspended", "subject_listed new 30")
	inbox.applyHubOp(risk.ItemSuspend, ids[10:]...)
	inbox.wantOpenEntries("with all listings suspended", "subject_suspended new 30")
	inbox.applyHubOp(risk.ItemResume, ids...)
	inbox.wantOpenEntries("with all listings resumed", "subject_listed new 30")
	inbox.At = inbox.At.Add(48 * time.Hour)
	requireNoError(t, inbox.updateEntries(t.Context()))
	inbox.wantOpenEntries("after all listings have expired", "subject_cleared new 30")
}

// A restart clears the import cache, so the node must recount the subjects of the shared entry.
func TestImportEntrySurvivesRestart(t *testing.T) {
	inbox := newTestInbox(t, acquirerID)
	inbox.watchPhones(60)
	ids := inbox.reportMany(inbox.Members[0], 0, 30)
	requireNoError(t, inbox.updateEntries(t.Context()))
	clear(inbox.imports) // as after a restart
	first := inbox.Report(inbox.Members[0], 2, phoneTokens(30, 25)...)
	requireNoError(t, inbox.updateEntries(t.Context()))
	inbox.wantOpenEntries("after the second command", "subject_listed new 55")
	clear(inbox.imports)
	requireNoError(t, inbox.updateEntries(t.Context()))
	inbox.wantOpenEntries("after another restart", "subject_listed new 55")
	for i := range 25 {
		ids = append(ids, listingIDAt(first, i))
	}
	inbox.undo(inbox.Members[0], ids[0].Leaf, first.Leaf+1, false, ids...)
	inbox.wantOpenEntries("after the undo")
}
