package inbox

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/node/base/recordfile"
	"github.com/risknet/risknet/node/base/shared"
)

type testBox struct {
	*testing.T
	*Box
	path string
	now  time.Time
}

func openTestBox(t *testing.T) *testBox {
	b := &testBox{T: t, path: filepath.Join(t.TempDir(), "inbox"), now: time.Unix(1_790_000_000, 0)}
	b.reopen()
	return b
}

// reopen opens the file as a restarted process does.
func (b *testBox) reopen() {
	b.Helper()
	if err := b.Close(); err != nil {
		b.Fatal(err)
	}
	box, err := Open(b.path, func() time.Time { return b.now })
	if err != nil {
		b.Fatal(err)
	}
	b.Box = box
}

// recordsPath returns the path of the file that contains the entries.
func (b *testBox) recordsPath() string { return filepath.Join(filepath.Dir(b.path), "shared", "inbox") }

func (b *testBox) putEntry(id, entryKind string) {
	b.Helper()
	if err := b.Put(id, func(e *apiv1.InboxEntry) bool { e.What = entryKind; return true }); err != nil {
		b.Fatal(err)
	}
}

// wantEntries verifies the entries after a cursor and returns the last entry's cursor. Each want is
// formatted like "m1 subject_listed takenLi": id, What, and State followed by the assignee.
func (b *testBox) wantEntries(after uint64, want ...string) (last uint64) {
	b.Helper()
	entries, _ := b.After(after, 100, nil)
	var got []string
	for _, e := range entries {
		got, last = append(got, fmt.Sprint(e.Id, " ", e.What, " ", e.State, e.By)), e.Cursor
	}
	if fmt.Sprint(got) != fmt.Sprint(want) {
		b.Errorf("after cursor %d: got %q, want %q", after, got, want)
	}
	return last
}

func TestChangedEntryBecomesNewAgain(t *testing.T) {
	b := openTestBox(t)
	b.putEntry("m1", "subject_listed")
	b.putEntry("m2", "subject_listed")
	last := b.wantEntries(0, "m1 subject_listed new", "m2 subject_listed new")
	if _, err := b.Handle("m1", StateClaimed, "Li", ""); err != nil {
		t.Fatal(err)
	}
	last = b.wantEntries(last, "m1 subject_listed takenLi")
	b.putEntry("m1", "subject_cleared")
	b.reopen()
	b.wantEntries(last, "m1 subject_cleared new")
	if _, err := b.Handle("m3", StateDone, "", ""); err == nil {
		t.Error("got no error for an unknown entry")
	}
}

func TestMinorChangeLeavesEntryDone(t *testing.T) {
	b := openTestBox(t)
	b.putEntry("m1", "subject_listed")
	if _, err := b.Handle("m1", StateDone, "Li", "3"); err != nil {
		t.Fatal(err)
	}
	cursor := b.Get("m1").Cursor
	for _, advice := range []string{"step_up", "step_up"} {
		if err := b.Put("m1", func(e *apiv1.InboxEntry) bool { e.Advice = advice; return false }); err != nil {
			t.Fatal(err)
		}
	}
	if e := b.Get("m1"); e.State != StateDone || e.Result != "3" || e.Advice != "step_up" || e.Cursor != cursor+1 {
		t.Errorf("got %v after cursor %d", e, cursor)
	}
}

func TestKilledProcessLosesOnlyLastChange(t *testing.T) {
	b := openTestBox(t)
	b.putEntry("m1", "subject_listed")
	b.putEntry("m2", "subject_listed")
	intactData, err := os.ReadFile(b.recordsPath())
	if err != nil {
		t.Fatal(err)
	}
	for missingBytes := 1; missingBytes < 10; missingBytes++ {
		if err := os.WriteFile(b.recordsPath(), intactData[:len(intactData)-missingBytes], 0o600); err != nil {
			t.Fatal(err)
		}
		b.reopen()
		b.wantEntries(0, "m1 subject_listed new")
	}
	b.putEntry("m2", "subject_cleared")
	b.reopen()
	b.wantEntries(0, "m1 subject_listed new", "m2 subject_cleared new")
}

func TestFileDoesNotGrowWithEachChange(t *testing.T) {
	b := openTestBox(t)
	for i := range 5_000 {
		b.putEntry("m1", fmt.Sprint(i))
	}
	info, err := os.Stat(b.recordsPath())
	if err != nil || info.Size() > 100<<10 {
		t.Errorf("the file has %d bytes for one entry, %v", info.Size(), err)
	}
	b.reopen()
	b.wantEntries(0, "m1 4999 new")
}

func TestDoneEntryIsRemovedAfterMonth(t *testing.T) {
	b := openTestBox(t)
	b.putEntry("m1", "subject_listed")
	b.putEntry("m2", "subject_listed")
	if _, err := b.Handle("m1", StateDone, "", "confirmed"); err != nil {
		t.Fatal(err)
	}
	b.now = b.now.Add(31 * 24 * time.Hour)
	if err := b.SaveReadPosition(7, 0); err != nil {
		t.Fatal(err)
	}
	b.wantEntries(0, "m2 subject_listed new")
	b.reopen()
	if size, _ := b.ReadPosition(); size != 7 {
		t.Errorf("the ledger was read up to %d, want 7", size)
	}
	b.wantEntries(0, "m2 subject_listed new")
}

func TestHandleRequestDetectsConflicts(t *testing.T) {
	type request = apiv1.HandleEntryRequest
	for name, c := range map[string]struct {
		earlier []*request
		req     *request
		want    string // "state assignee result", or a prefix of the error
	}{
		"Wang takes Li's entry":               {[]*request{{State: StateClaimed, By: "Li"}}, &request{State: StateClaimed, By: "Wang"}, "id: the entry is assigned to Li"},
		"Wang takes Li's entry, anyway":       {[]*request{{State: StateClaimed, By: "Li"}}, &request{State: StateClaimed, By: "Wang", Anyway: true}, "taken Wang "},
		"Li takes the same entry twice":       {[]*request{{State: StateClaimed, By: "Li"}}, &request{State: StateClaimed, By: "Li"}, "taken Li "},
		"Wang reopens Li's entry":             {[]*request{{State: StateClaimed, By: "Li"}}, &request{State: StateNew, By: "Wang"}, "id: the entry is assigned to Li"},
		"Wang closes Li's entry":              {[]*request{{State: StateClaimed, By: "Li"}}, &request{State: StateDone, By: "Wang"}, "id: the entry is assigned to Li"},
		"an anonymous user closes Li's entry": {[]*request{{State: StateClaimed, By: "Li"}}, &request{State: StateDone, Result: "3"}, "done Li 3"},
		"closed again with another result":    {[]*request{{State: StateDone, By: "Li", Result: "3"}}, &request{State: StateDone, Result: "wrong"}, "id: Li has closed the entry with result 3"},
		"closed again without a result":       {[]*request{{State: StateDone, By: "Li", Result: "3"}}, &request{State: StateDone}, "done Li 3"},
		"taken after it was closed":           {[]*request{{State: StateDone, Result: "3"}}, &request{State: StateClaimed, By: "Wang"}, "id: somebody else has closed the entry"},
		"reopened after it was closed":        {[]*request{{State: StateDone, By: "Li", Result: "3"}}, &request{State: StateNew}, "new  "},
		"taken in a dry run":                  {nil, &request{State: StateClaimed, By: "Wang", DryRun: true}, "taken Wang "},
	} {
		b := openTestBox(t)
		b.putEntry("m1", "subject_listed")
		for _, r := range append(c.earlier, c.req) {
			r.Id = "m1"
		}
		for _, r := range c.earlier {
			if _, err := b.HandleRequest(r); err != nil {
				t.Fatal(err)
			}
		}
		previous := b.Get("m1")
		e, err := b.HandleRequest(c.req)
		got := fmt.Sprint(err)
		if err == nil {
			got = e.State + " " + e.By + " " + e.Result
		}
		if !strings.HasPrefix(got, c.want) || err == nil && got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
		isUnchanged := err != nil || c.req.DryRun || e.State == previous.State && e.By == previous.By && e.Result == previous.Result
		if hasChanged := b.Get("m1").Cursor != previous.Cursor; hasChanged == isUnchanged {
			t.Errorf("%s: entry changed = %v, want the opposite", name, hasChanged)
		}
	}
}

// An earlier release stored entries in the file that now holds only read positions. Migrated
// entries must keep their cursors, so that readers can resume.
//
// Each node of an institution has a copy of every entry, and a person may have changed the copy at
// another node. So a migrated entry that is still new must not overwrite other copies.
func TestMigratedEntriesKeepCursors(t *testing.T) {
	b := openTestBox(t)
	nowMillis := b.now.UnixMilli()
	if err := b.Close(); err != nil {
		t.Fatal(err)
	}
	b.Box = nil
	file, err := recordfile.Create(b.path, func(yield func([]byte) bool) {
		for _, r := range []*apiv1.InboxRecord{
			{Entry: &apiv1.InboxEntry{Id: "m1", What: "subject_listed", State: StateNew, AtMs: nowMillis, Cursor: 3}},
			{Entry: &apiv1.InboxEntry{Id: "m2", What: "subject_listed", State: StateNew, AtMs: nowMillis, Cursor: 4}}, {Gone: "m2"}, // deletes m2
			{Entry: &apiv1.InboxEntry{Id: "p", What: "payments_passed", State: StateNew, AtMs: nowMillis, Cursor: 5, Payments: 7}},
			{Entry: &apiv1.InboxEntry{Id: "m1", What: "subject_listed", State: StateClaimed, By: "Li", AtMs: nowMillis, Cursor: 6}}, {Size: 9, Alert: 2},
		} {
			data, err := r.MarshalVT()
			if err != nil {
				t.Error(err)
			}
			yield(data)
		}
	})
	if err == nil {
		err = file.Close()
	}
	if err != nil {
		t.Fatal(err)
	}
	for range 2 {
		b.reopen()
		b.wantEntries(0, "p payments_passed new", "m1 subject_listed takenLi")
		b.wantEntries(5, "m1 subject_listed takenLi")
		if size, alert := b.ReadPosition(); size != 9 || alert != 2 || b.Get("p").Payments != 7 || b.Get("p").Cursor != 5 {
			t.Errorf("got ledger position %d, alert position %d and entry %v; want 9, 2 and 7 payments at cursor 5", size, alert, b.Get("p"))
		}
	}
	if r, _ := b.shared.Get("p"); r.ChangedAt != 1 {
		t.Errorf("entry in state new: got ChangedAt %d, want 1 so that any person's change wins", r.ChangedAt)
	}
	b.putEntry("m2", "subject_listed")
	b.wantEntries(6, "m2 subject_listed new")
}

// The version of a record decides a merge. An update must stay older than a result that a colleague
// has entered at another node in the meantime.
func TestUpdateThatNeedsNoActionCannotReplaceAResult(t *testing.T) {
	b := openTestBox(t)
	b.putEntry("m1", "listings_doubted")
	closedAt := b.now.Add(time.Minute)
	b.now = b.now.Add(time.Hour)
	requireNoError(t, b.putEvents(event{id: "m1", change: func(e *apiv1.InboxEntry) bool {
		e.Count++
		return false
	}}))
	if r, _ := b.shared.Get("m1"); r.ChangedAt >= closedAt.UnixMilli() {
		t.Errorf("the update has version %d, which replaces a result of version %d", r.ChangedAt, closedAt.UnixMilli())
	}
}

func TestSameEntryFromAnotherNodeIsNotReadAgain(t *testing.T) {
	b, other := openTestBox(t), openTestBox(t)
	other.now = other.now.Add(time.Second)
	b.putEntry("m1", "subject_listed")
	b.putEntry("m2", "subject_listed")
	other.putEntry("m1", "subject_listed")
	other.putEntry("m2", "subject_cleared")
	last := b.wantEntries(0, "m1 subject_listed new", "m2 subject_listed new")
	for r := range other.shared.All() {
		r.Cursor += last
		b.applyRecords([]shared.Record{r})
	}
	b.wantEntries(last, "m2 subject_cleared new")
}
