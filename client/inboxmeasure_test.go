package client

import (
	"context"
	"strings"
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
)

// An inbox entry about a whole import refers to just one of thousands of listings. A measure (the
// action taken) for such an entry would be published for that arbitrary listing.
func TestCloseEntryRejectsMeasureForWholeImport(t *testing.T) {
	// UndoFrom and UndoTo are the ledger range of an import. They are zero for a single listing.
	inbox := &fakeInbox{InboxEntry: &apiv1.InboxEntry{Id: "payments-1", What: "payments_passed", Listing: "51.7", UndoFrom: 51, UndoTo: 57}}
	_, err := CloseEntry(t.Context(), inbox, &apiv1.HandleEntryRequest{Id: "payments-1", State: "done"}, risk.HoldFunds)
	if err == nil || !strings.Contains(err.Error(), "action: the entry is about many listings") || inbox.isReported {
		t.Errorf("entry about an import: reported %v, %v", inbox.isReported, err)
	}
	inbox.UndoFrom, inbox.UndoTo = 0, 0
	if _, err := CloseEntry(t.Context(), inbox, &apiv1.HandleEntryRequest{Id: "payments-1", State: "done"}, risk.HoldFunds); err != nil || !inbox.isReported {
		t.Errorf("entry about one listing: reported %v, %v", inbox.isReported, err)
	}
}

// fakeInbox is an inbox with one entry. It records whether a measure was reported to other institutions.
type fakeInbox struct {
	*apiv1.InboxEntry
	isReported bool
}

func (h *fakeInbox) HandleEntry(context.Context, *apiv1.HandleEntryRequest) (*apiv1.InboxEntry, error) {
	return h.InboxEntry, nil
}

func (h *fakeInbox) TellOfEntry(context.Context, *apiv1.InboxEntry, risk.Advice, string) (bool, error) {
	h.isReported = true
	return true, nil
}
