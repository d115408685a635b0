package console

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"slices"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
)

// objectionAtHub returns the inbox entry about an objection that this institution has passed to the
// hub, or nil if there is none. The ledger has no complaint until the hub opens it, so a page can
// show only this entry.
func (c *Console) objectionAtHub(ctx context.Context, complaint string) *apiv1.InboxEntry {
	if _, tab := c.findMenuEntry("inbox"); tab == "" || complaint == "" {
		return nil
	}
	entries, err := c.inboxEntries(ctx, true) // all entries, because a colleague can have settled this one
	index := slices.IndexFunc(entries, func(e *apiv1.InboxEntry) bool { return e.What == "complaint_passed" && e.Complaint == complaint })
	if err != nil || index < 0 {
		return nil
	}
	return entries[index]
}

// showWaitingObjection shows an objection that the hub has not opened yet.
func (v *visit) showWaitingObjection(e *apiv1.InboxEntry) error {
	page := &verdict{Badge: v.either("with the hub", "待清算机构受理"), Tone: "info", Text: v.either("The hub has the objection, and has not opened the complaint yet.", "清算机构已收到该异议，尚未受理。"),
		Why: fmt.Sprintf(v.either("It is about listing %s. Once the hub has opened the complaint, the reporter has 7 days to answer.", "涉及名单记录 %s。受理后，报送机构须在 7 日内答复。"), e.Listing)}
	return v.show(http.StatusOK, "complaintwaits.html", "Complaint", "complaints/"+e.Complaint, page)
}

// objectionLink returns the page on which a person objects to the listings. It leaves out listings
// that have ended, that have an open complaint, or about which the law forbids telling the person.
// The result is empty if no listing is left. It is also empty for an auditor, who takes no
// objections.
func (c *Console) objectionLink(list []*apiv1.Listing) string {
	query := url.Values{}
	for _, l := range list {
		if !hasEnded(l) && l.Complaint == "" && !risk.IsSecretRisk(l.Code) {
			query.Add("listing", l.Id)
		}
	}
	if len(query) == 0 || c.role == roleAuditor {
		return ""
	}
	return pageURL("complaints/new", query)
}
