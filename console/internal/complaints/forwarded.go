package complaints

import (
	"context"
	"net/http"
	"slices"
	"strconv"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/complaints"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/risk"
)

// forwardedRequests lists the objections and answers that were forwarded to the hub and still await
// processing.
type forwardedRequests struct {
	Institutions []string // the sender of each request
	Error        *web.ErrorView
}

func (h *Handlers) readForwardedRequests(pc *web.Page) (requests forwardedRequests) {
	h.KeysMu.RLock()
	defer h.KeysMu.RUnlock()
	list, err := h.Node.PassedToHub(pc.Context())
	requests.Error = pc.ExplainError(err)
	for _, request := range list {
		requests.Institutions = append(requests.Institutions, request.Institution)
	}
	return requests
}

// forwardingResult is the result for one complaint in a forwarded request. Refusal is empty if the
// network accepted the complaint.
type forwardingResult struct{ From, Complaint, Listing, Refusal string }

type forwardingResults struct {
	Rows  []forwardingResult
	Error *web.ErrorView
}

func (r *forwardingResults) add(from string, complaint risk.ID, listing, refusal string) {
	r.Rows = append(r.Rows, forwardingResult{from, complaint.String(), listing, refusal})
}

// submitForwardedRequests reads the objections and answers forwarded to the hub and submits them to
// the network. It is the equivalent of `risknet complaint take`.
func (h *Handlers) submitForwardedRequests(pc *web.Page) error {
	author, err := pc.Author()
	if err != nil {
		return err
	}
	results := &forwardingResults{}
	h.KeysMu.RLock()
	defer h.KeysMu.RUnlock()
	_, err = complaints.HandleForwardedRequests(pc.Context(), h.Node, func(request *client.ForwardedRequest) error {
		handled, err := complaints.HandleRequest(pc.Context(), author, request.Text)
		for _, c := range handled.Opened {
			results.add(request.Institution, c.Complaint, c.Listing.String(), complaintRefusalText(pc.Locale, c.Refusal))
		}
		for _, answer := range handled.Acts {
			results.add(request.Institution, answer.Complaint, answer.Listing, answerRefusalText(pc.Locale, answer.Refusal))
		}
		return err
	})
	results.Error = pc.ExplainError(err)
	resultsURL := h.objections.addForwardingResults(results)
	return pc.Redirect(resultsURL)
}

func (h *Handlers) forwardingResultsPage(pc *web.Page) error {
	number, err := strconv.Atoi(pc.PathValue("number"))
	results := h.objections.findForwardingResults(number)
	if err != nil || results == nil {
		return web.ErrPageNotFound
	}
	return pc.Render(http.StatusOK, "complaintspassed.html", "Complaints from institutions", "", results)
}

// FindForwardedObjection returns the inbox entry for an objection that this institution forwarded
// to the hub, or nil. An objection is a subject's request to review its listing. It becomes a
// complaint when the hub opens it. Until then, the inbox entry is the only record.
func (h *Handlers) FindForwardedObjection(ctx context.Context, complaintID string) *apiv1.InboxEntry {
	if _, tab := h.FindMenuEntry("inbox"); tab == "" || complaintID == "" {
		return nil
	}
	// Includes entries that a colleague has closed.
	entries, err := h.InboxEntries(ctx, true)
	// "passed" means forwarded to the hub.
	index := slices.IndexFunc(entries, func(e *apiv1.InboxEntry) bool {
		return e.What == "complaint_passed" && e.Complaint == complaintID
	})
	if err != nil || index < 0 {
		return nil
	}
	return entries[index]
}

// showWaitingObjection shows an objection that the hub has not opened yet.
func showWaitingObjection(pc *web.Page, e *apiv1.InboxEntry) error {
	page := &web.Verdict{
		Badge:       pc.Translate("with the hub"),
		Tone:        "info",
		Text:        pc.Translate("The hub has received the complaint but has not opened it yet."),
		Explanation: pc.Translate("The complaint concerns listing %s. Once the hub opens it, the reporter has 7 days to respond.", e.Listing),
	}
	return pc.Render(http.StatusOK, "complaintwaits.html", "Complaint", "complaints/"+e.Complaint, page)
}
