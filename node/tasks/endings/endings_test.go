package endings

import (
	"fmt"
	"log/slog"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/node/tasks/inbox"
	"github.com/risknet/risknet/risk"
)

const day = 24 * time.Hour

var reporter = risk.ID{1}

// testNode has exceptions, an inbox and a fake clock. Each token has a listing, unless it is in lifted.
type testNode struct {
	*Keeper
	t      *testing.T
	now    time.Time
	set    *check.Exceptions
	lifted map[risk.Token]bool
}

func newTestNode(t *testing.T) *testNode {
	t.Helper()
	n := &testNode{t: t, now: time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC), lifted: map[risk.Token]bool{}}
	e := &env.Env{Log: slog.New(slog.DiscardHandler), Now: func() time.Time { return n.now }}
	box, err := inbox.Open(filepath.Join(t.TempDir(), "inbox"), e.Now)
	n.must(err)
	t.Cleanup(func() { n.must(box.Close()) })
	checker, err := check.New(check.Config{Now: e.Now})
	n.must(err)
	n.set = checker.EmptyExceptions()
	n.Keeper = New(e, box, checker, noLists{}, n.listingsOf)
	return n
}

type noLists struct{}

func (noLists) Parts() []Part                                 { return nil }
func (noLists) IsImportedAgain(int64, string, check.Key) bool { return false }

func (n *testNode) must(err error) {
	n.t.Helper()
	if err != nil {
		n.t.Fatal(err)
	}
}

func (n *testNode) listingsOf(_ uint64, _ risk.Kind, token risk.Token, _ int64) ([]risk.ListingDetail, uint16, error) {
	listing := risk.Listing{Reporter: reporter, State: risk.Active}
	if n.lifted[token] {
		listing.State, listing.EndedAt = risk.Withdrawn, 1
	}
	return []risk.ListingDetail{{Listing: listing}}, 0, nil
}

// put gives the tokens an exception. An advice of zero removes it.
func (n *testNode) put(e check.Exception, life time.Duration, tokens ...byte) {
	n.now = n.now.Add(time.Millisecond)
	e.Kind, e.Changed, e.Expires = risk.KindPhone, n.now.UnixMilli(), n.now.Add(life).UnixMilli()
	e.Keep = e.Expires
	change := check.ExceptionChange{Exception: e}
	for _, token := range tokens {
		change.Tokens = append(change.Tokens, risk.Token{token})
	}
	n.set, _ = n.set.With(e.Changed, []check.ExceptionChange{change})
	n.checker.SetExceptions(n.set)
}

// restart deletes the ended exceptions.
func (n *testNode) restart() {
	n.set = n.set.Pruned(n.now.UnixMilli())
	n.checker.SetExceptions(n.set)
	n.Keeper = New(n.Env, n.box, n.checker, n.lists, n.listings)
}

// after lets time pass, and compares the open entries and their counts.
func (n *testNode) after(d time.Duration, want string) {
	n.t.Helper()
	n.now = n.now.Add(d)
	_, err := n.update(n.t.Context())
	n.must(err)
	entries, _ := n.box.After(0, inbox.MaxEntries, []string{inbox.StateNew})
	var open []string
	for _, e := range entries {
		open = append(open, fmt.Sprint(strings.TrimPrefix(e.What, "own_control_"), " ", e.Count))
	}
	slices.Sort(open)
	if got := strings.Join(open, ", "); got != want {
		n.t.Fatalf("open entries: %q, want %q", got, want)
	}
}

func (n *testNode) closeAll() {
	entries, _ := n.box.After(0, inbox.MaxEntries, nil)
	for _, e := range entries {
		_, err := n.box.Handle(e.Id, inbox.StateDone, "Li", "")
		n.must(err)
	}
}

var deny = check.Exception{Advice: risk.Deny}

func TestEndIsAnnouncedAndReportedUntilRenewal(t *testing.T) {
	n := newTestNode(t)
	imported := check.Exception{Advice: risk.Deny, Reporter: reporter}
	n.put(imported, 30*day, 1, 2)
	n.put(check.Exception{Advice: risk.Allow}, 30*day, 3)
	n.after(22*day, "")
	n.after(2*day, "ending 2")
	n.after(7*day, "ended 2")
	n.restart()
	n.after(day, "ended 2")
	n.put(deny, 30*day, 4)
	n.after(0, "ended 2")
	n.put(imported, 30*day, 1, 2)
	n.after(0, "")
}

func TestRenewalOfOneExceptionDoesNotHideTheEndOfAnother(t *testing.T) {
	n := newTestNode(t)
	n.put(deny, 10*day, 1)
	n.put(deny, 30*day, 2)
	n.after(31*day, "ended 2")
	n.restart()
	n.put(deny, 30*day, 2)
	n.after(0, "ended 2")
}

func TestRenewalOfASingleExceptionClosesItsEntry(t *testing.T) {
	n := newTestNode(t)
	n.put(deny, 30*day, 1)
	n.after(31*day, "ended 1")
	n.restart()
	n.put(deny, 30*day, 1)
	n.after(0, "")
}

func TestRenewalAndRemovalCloseTheAnnouncement(t *testing.T) {
	n := newTestNode(t)
	n.put(deny, 30*day, 1, 2)
	n.after(24*day, "ending 2")
	n.put(deny, 30*day, 1)
	n.after(0, "ending 1")
	n.put(check.Exception{}, 180*day, 2)
	n.after(0, "")
	n.after(7*day, "")
}

func TestClosedEntriesStayClosed(t *testing.T) {
	n := newTestNode(t)
	n.put(deny, 30*day, 1)
	n.after(24*day, "ending 1")
	n.closeAll()
	n.restart()
	n.after(day, "")
	n.after(6*day, "ended 1")
	n.closeAll()
	n.after(day, "")
	n.after(40*day, "") // the inbox has deleted the entries
}

func TestEndIsReportedAfterALongStop(t *testing.T) {
	n := newTestNode(t)
	n.put(deny, 30*day, 1)
	n.after(100*day, "ended 1")
}

func TestAnnouncedEndIsReportedWithoutItsRecord(t *testing.T) {
	n := newTestNode(t)
	n.put(deny, 30*day, 1)
	n.after(24*day, "ending 1")
	n.now = n.now.Add(7 * day)
	n.restart()
	n.after(0, "ended 1")
}

func TestShortExceptionsOfADayShareOneEntryAfterwards(t *testing.T) {
	n := newTestNode(t)
	for token := range byte(100) {
		n.put(deny, time.Hour, token)
	}
	n.after(time.Minute, "")
	n.after(time.Hour, "ended 100")
}

func TestExceptionCountsOnceInTwoEpochs(t *testing.T) {
	n := newTestNode(t)
	n.put(check.Exception{Advice: risk.Deny, Epoch: 1}, 30*day, 1)
	n.now = n.now.Add(-time.Millisecond)
	n.put(check.Exception{Advice: risk.Deny, Epoch: 2}, 30*day, 2)
	n.after(24*day, "ending 1")
}

func TestAdviceOfALiftedListingIsNotAnnounced(t *testing.T) {
	n := newTestNode(t)
	n.put(check.Exception{Advice: risk.Deny, Reporter: reporter}, 30*day, 1, 2)
	n.lifted[risk.Token{1}] = true
	n.after(24*day, "ending 1")
	n.lifted[risk.Token{2}] = true
	n.after(0, "")
	n.lifted[risk.Token{2}] = false // by an undo
	n.after(0, "ending 1")
	n.after(7*day, "ended 1")
}

func TestEntryOfAWrongClockDoesNotHideTheRealEnd(t *testing.T) {
	n := newTestNode(t)
	n.put(deny, 30*day, 1)
	n.after(31*day, "ended 1")
	n.after(-31*day, "")
	n.after(24*day, "ending 1")
	n.after(7*day, "ended 1")
}
