package inbox

import (
	"context"
	"testing"

	"google.golang.org/grpc"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/node/base/owndata"
	"github.com/risknet/risknet/risk"
)

// entryStream collects the entries of a watch.
type entryStream struct {
	grpc.ServerStream
	entries []*apiv1.InboxEntry
}

func (s *entryStream) Context() context.Context { return context.Background() }

func (s *entryStream) Send(e *apiv1.InboxEntry) error {
	s.entries = append(s.entries, e)
	return nil
}

// newInboxOfThree returns an inbox with the entries a, b and c. Its watches end after the last entry.
func newInboxOfThree(t *testing.T) *testInbox {
	t.Helper()
	inbox := newTestInboxUnder(t, risk.ProtocolVersion, reporterID)
	for _, id := range []string{"a", "b", "c"} {
		requireNoError(t, inbox.Put(id, func(*apiv1.InboxEntry) bool { return true }))
	}
	closing := make(chan struct{})
	close(closing)
	inbox.Closing = closing
	return inbox
}

// wantAfter compares the ids that a list and a watch return with want, and returns the cursors by id.
func (inbox *testInbox) wantAfter(cursor uint64, want string) map[string]uint64 {
	inbox.t.Helper()
	request := &apiv1.ListInboxRequest{After: cursor}
	page, err := inbox.ListInbox(inbox.t.Context(), request)
	requireNoError(inbox.t, err)
	listed, watched, cursors := "", "", map[string]uint64{}
	for _, e := range page.Entries {
		listed += e.Id
		cursors[e.Id] = e.Cursor
	}
	stream := &entryStream{}
	_ = inbox.WatchInbox(request, stream) // it reports the shutdown
	for _, e := range stream.entries {
		watched += e.Id
		if e.Cursor != cursors[e.Id] {
			inbox.t.Errorf("%s has the cursor %d in a watch and %d in a list", e.Id, e.Cursor, cursors[e.Id])
		}
	}
	if listed != want || watched != want {
		inbox.t.Errorf("after %d: listed %q and watched %q, want %q", cursor, listed, watched, want)
	}
	return cursors
}

func TestOldOrForeignCursorSkipsNothing(t *testing.T) {
	inbox := newInboxOfThree(t)
	inbox.wantAfter(2, "abc") // an untagged cursor that a reader has stored
	for _, changeSequence := range []func(){
		func() { inbox.ID = risk.ID{1, 0, 1} },
		func() { inbox.Life++ },
		func() { inbox.OwnData = &owndata.Registry{Generation: "after a loss"} },
	} {
		saved := inbox.wantAfter(0, "abc")
		inbox.wantAfter(saved["b"], "c")
		inbox.wantAfter(saved["c"], "")
		changeSequence()
		inbox.wantAfter(saved["b"], "abc")
	}
	inbox.wantAfter(inbox.cursorTag().Cursor(4), "abc")
	handled, err := inbox.HandleEntry(t.Context(), &apiv1.HandleEntryRequest{Id: "a", State: StateDone})
	requireNoError(t, err)
	inbox.wantAfter(handled.Cursor, "")
}
