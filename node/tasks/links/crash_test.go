package links

import (
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/risknet/risknet/node/tasks/inbox"
)

// A link is stored first, and its inbox entry second.
func TestUpdateRepairsTheEntryAfterACrash(t *testing.T) {
	h := newTestHub(t)
	box := h.inbox.(fakeInbox)
	h.sendAnswer("yes", 2, "0203", h.creditCodeListing, 1)
	requireNoError(t, h.update())
	id := entryPrefix + h.selectLinks(nil)[0].Id

	delete(box, id)
	requireNoError(t, h.update())
	if got := box[id]; got.GetWhat() != "link_requested" || got.GetState() != inbox.StateNew {
		t.Fatalf("a request without an entry got the entry %v, want a new link_requested", got)
	}

	outdated := proto.CloneOf(box[id])
	h.sendAnswer("no", 2, "0203", h.creditCodeListing, 2)
	box[id] = outdated
	requireNoError(t, h.update())
	if got := box[id]; got.MerchantLink.State != stateNo || got.State != inbox.StateDone {
		t.Errorf("a retracted request has the entry %v, want it closed", got)
	}
}
