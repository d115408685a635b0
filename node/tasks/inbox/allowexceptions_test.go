package inbox

import (
	"testing"
	"time"

	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/risk"
)

// Four phones are blacklisted by mistake. The institution's exceptions allow three of them and deny
// the fourth. A fifth exception allows an unlisted phone.
func TestUnneededExceptionIsReportedAfterUndo(t *testing.T) {
	inbox := newTestInbox(t, acquirerID)
	ids := inbox.reportMany(inbox.Members[0], 0, 4)
	var exceptions []check.ExceptionChange
	expires := inbox.At.Add(24 * time.Hour).UnixMilli()
	for i, advice := range []risk.Advice{risk.Allow, risk.Allow, risk.Allow, risk.Deny, risk.Allow} {
		exceptions = append(exceptions, check.ExceptionChange{
			Tokens:    []risk.Token{phoneToken(i)},
			Exception: check.Exception{Kind: risk.KindPhone, Advice: advice, Expires: expires, Keep: expires, Comment: "a customer of ours"},
		})
	}
	setExceptions := func(changes []check.ExceptionChange) {
		set, _ := inbox.checker.EmptyExceptions().With(0, changes)
		inbox.checker.SetExceptions(set)
	}
	setExceptions(exceptions)
	wantEntry := func(step, want string, wantCount uint32) {
		t.Helper()
		inbox.At = inbox.At.Add(updateInterval)
		requireNoError(t, inbox.updateEntries(t.Context()))
		if got := inbox.entryState(exceptionsEntryID); got != want || inbox.Get(exceptionsEntryID).GetCount() != wantCount {
			t.Errorf("%s: %q with %d exceptions, want %q with %d", step, got, inbox.Get(exceptionsEntryID).GetCount(), want, wantCount)
		}
	}
	wantEntry("while all phones are listed", "", 0)
	inbox.undo(inbox.Members[0], ids[0].Leaf, ids[0].Leaf+1, false, ids[0], ids[3])
	wantEntry("after the listings of an allowed and a denied phone were undone", "exceptions_unneeded new", 1)
	_, err := inbox.Handle(exceptionsEntryID, StateDone, "Li", "")
	requireNoError(t, err)
	wantEntry("after the entry was closed", "exceptions_unneeded done", 1)
	inbox.Change(inbox.Members[0], risk.ItemLift, risk.LiftWrongReport, ids[1])
	wantEntry("after another listing was lifted as a false report", "exceptions_unneeded new", 2)
	setExceptions(exceptions[2:])
	wantEntry("after both exceptions were removed", "exceptions_unneeded done", 0)
}

func TestEachReportAfterAnAllowExceptionRaisesOneTask(t *testing.T) {
	inbox := newTestInbox(t, acquirerID)
	earlier := inbox.reportMany(inbox.Members[1], 0, 1)[0]
	expires := inbox.At.Add(24 * time.Hour).UnixMilli()
	allow := check.Exception{Kind: risk.KindPhone, Advice: risk.Allow, Changed: inbox.At.UnixMilli() + 1000, Expires: expires, Keep: expires}
	set, _ := inbox.checker.EmptyExceptions().With(0, []check.ExceptionChange{{Exception: allow, Tokens: []risk.Token{phoneToken(0)}}})
	inbox.checker.SetExceptions(set)
	wantState := func(id risk.ListingID, want string) {
		t.Helper()
		requireNoError(t, inbox.updateEntries(t.Context()))
		if got := inbox.entryState("allowed-" + id.String()); got != want {
			t.Errorf("listing %s: got %q, want %q", id, got, want)
		}
	}
	wantState(earlier, "")
	inbox.At = inbox.At.Add(2 * time.Second) // sooner than the regular scan
	later := listingIDAt(inbox.Report(inbox.Members[0], 2, phoneToken(0)), 0)
	wantState(later, "allowed_reported new")
	_, err := inbox.Handle("allowed-"+later.String(), StateDone, "Li", "")
	requireNoError(t, err)
	inbox.At = inbox.At.Add(updateInterval)
	wantState(later, "allowed_reported done")
}

// A subject with two tokens stands for an address and its range, or for a host and its domain.
func TestACheckRaisesTheTaskForAReportUnderAnotherToken(t *testing.T) {
	inbox := newTestInbox(t, acquirerID)
	allowed, listed := phoneToken(0), phoneToken(1)
	earlier := listingIDAt(inbox.Report(inbox.Members[1], 2, listed), 0)
	expires := inbox.At.Add(24 * time.Hour).UnixMilli()
	allow := check.Exception{Kind: risk.KindPhone, Advice: risk.Allow, Changed: inbox.At.UnixMilli() + 1000, Expires: expires, Keep: expires}
	set, _ := inbox.checker.EmptyExceptions().With(0, []check.ExceptionChange{{Exception: allow, Tokens: []risk.Token{allowed}}})
	inbox.checker.SetExceptions(set)
	inbox.At = inbox.At.Add(2 * time.Second)
	later := listingIDAt(inbox.Report(inbox.Members[0], 2, listed), 0)

	asked := []risk.TokenLookup{{Kind: risk.KindPhone, Epoch: 1, Token: allowed}, {Kind: risk.KindPhone, Epoch: 1, Token: listed}}
	query := &check.Query{Subjects: []check.Subject{{Kind: risk.KindPhone, Role: risk.RolePayee, Asked: asked}}}
	requireNoError(t, inbox.checker.Check(query, &risk.Verdict{}))
	requireNoError(t, inbox.updateEntries(t.Context()))
	for id, want := range map[risk.ListingID]string{earlier: "", later: "allowed_reported new"} {
		if got := inbox.entryState("allowed-" + id.String()); got != want {
			t.Errorf("listing %s: got %q, want %q", id, got, want)
		}
	}
}
