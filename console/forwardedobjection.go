package console

import (
	"context"
	"net/http"
	"net/url"
	"slices"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
)

// findForwardedObjection returns the inbox entry for an objection that this institution forwarded
// to the hub, or nil. An objection is a subject's request to review its listing. It becomes a
// complaint when the hub opens it. Until then, the inbox entry is the only record.
func (c *Console) findForwardedObjection(ctx context.Context, complaintID string) *apiv1.InboxEntry {
	if _, tab := c.findMenuEntry("inbox"); tab == "" || complaintID == "" {
		return nil
	}
	entries, err := c.inboxEntries(ctx, true)                                                                                                // includes entries that a colleague has closed
	index := slices.IndexFunc(entries, func(e *apiv1.InboxEntry) bool { return e.What == "complaint_passed" && e.Complaint == complaintID }) // "passed" means forwarded to the hub
	if err != nil || index < 0 {
		return nil
	}
	return entries[index]
}

// showWaitingObjection shows an objection that the hub has not opened yet.
func (pc *pageContext) showWaitingObjection(e *apiv1.InboxEntry) error {
	page := &verdict{Badge: pc.translate("with the hub"), Tone: "info", Text: pc.translate("The hub has received the objection but has not opened the complaint yet."),
		Explanation: pc.translate("The objection concerns listing %s. Once the hub has opened the complaint, the reporter has 7 days to answer.", e.Listing)}
	return pc.render(http.StatusOK, "complaintwaits.html", "Complaint", "complaints/"+e.Complaint, page)
}

// objectionLink returns the URL of the form for objecting to the listings. It skips a listing if
// it has ended, if it already has a complaint, or if the law forbids disclosing it to the subject.
// The result is "" if no listings remain or if the user is an auditor.
func (c *Console) objectionLink(listings []*apiv1.Listing) string {
	query := url.Values{}
	for _, l := range listings {
		if !listingHasEnded(l) && l.Complaint == "" && !risk.IsSecretRisk(l.Code) {
			query.Add("listing", l.Id)
		}
	}
	if len(query) == 0 || c.role == roleAuditor {
		return ""
	}
	return pageURL("complaints/new", query)
}
