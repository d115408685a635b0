package inbox

import (
	"fmt"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
)

func TestFloodDisplacesOnlyItself(t *testing.T) {
	for name, entriesPerCommand := range map[string]int{"an import": 1000, "single reports": 1} {
		b := openTestBox(t)
		newEvent := func(id, kind, listing string) event {
			return event{id: id, change: func(e *apiv1.InboxEntry) bool { e.What, e.Listing = kind, listing; return true }}
		}
		others := []event{newEvent("yesterday", "subject_listed", "1.0"), newEvent("closed", "subject_listed", "1.1")}
		requireNoError(t, b.putEvents(others...))
		_, err := b.Handle("closed", StateDone, "Li", "")
		requireNoError(t, err)
		b.now = b.now.Add(24 * time.Hour)
		for i := range 300 {
			others = append(others, newEvent(fmt.Sprint("complaint-", i), "complaint_waits", "2.0"))
		}
		if entriesPerCommand > 1 {
			others = append(others, newEvent("just before", "subject_listed", "3.0"))
		}
		requireNoError(t, b.putEvents(others[2:]...))
		b.now = b.now.Add(time.Second)
		var flood []event
		for i := range MaxEntries + 1000 {
			flood = append(flood, newEvent(fmt.Sprint("flood-", i), "subject_listed", fmt.Sprint(10+i/entriesPerCommand, ".", i)))
		}
		requireNoError(t, b.putEvents(flood...))
		for range 2 {
			requireNoError(t, b.trim())
		}
		for _, other := range others {
			if b.Get(other.id) == nil {
				t.Errorf("%s: the entry %q was dropped", name, other.id)
			}
		}
		wantDropped := len(others) + len(flood) + 1 - MaxEntries
		if e := b.Get(fullEntryID); e.GetState() != StateNew || int(e.Count) != wantDropped || e.Reason != "subject_listed" {
			t.Errorf("%s: got %v, want a count of %d", name, e, wantDropped)
		}
	}
}

func TestClosedEntriesMakeWayForOrdinaryOpenOnes(t *testing.T) {
	b := openTestBox(t)
	put := func(name, state string, count int) {
		var events []event
		for i := range count {
			events = append(events, event{id: fmt.Sprint(name, "-", i), change: func(e *apiv1.InboxEntry) bool {
				e.What, e.State = name, state
				return state == StateNew
			}})
		}
		requireNoError(t, b.putEvents(events...))
	}
	for kind := range MaxEntries / floodSize {
		put(fmt.Sprint("closed", kind), StateDone, floodSize)
	}
	put("open", StateNew, floodSize)
	requireNoError(t, b.trim())
	if open, _ := b.After(0, MaxEntries, []string{StateNew}); len(open) != floodSize || b.Get(fullEntryID) != nil {
		t.Errorf("%d entries are open, want %d", len(open), floodSize)
	}
}

func TestSlowFloodDisplacesOnlyItself(t *testing.T) {
	b := openTestBox(t)
	newEvent := func(id, kind string) event {
		return event{id: id, change: func(e *apiv1.InboxEntry) bool { e.What = kind; return true }}
	}
	requireNoError(t, b.putEvents(newEvent("closed", "hold_answered"), newEvent("open", "complaint_waits")))
	_, err := b.Handle("closed", StateDone, "Li", "")
	requireNoError(t, err)
	const days, perDay = 14, floodSize - 500
	for day := range days {
		b.now = b.now.Add(24 * time.Hour)
		var flood []event
		for i := range perDay {
			flood = append(flood, newEvent(fmt.Sprint("flood-", day, "-", i), "subject_listed"))
		}
		requireNoError(t, b.putEvents(flood...))
	}
	requireNoError(t, b.trim())
	if closed, open := b.Get("closed"), b.Get("open"); closed.GetState() != StateDone || open.GetState() != StateNew {
		t.Errorf("the closed entry is %v, and the open one is %v", closed, open)
	}
	wantDropped := days*perDay + 3 - MaxEntries
	if e := b.Get(fullEntryID); int(e.GetCount()) != wantDropped || e.Reason != "subject_listed" {
		t.Errorf("got %v, want a count of %d", e, wantDropped)
	}
}
