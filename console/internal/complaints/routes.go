// Package complaints has the pages about complaints. A person can object to being listed. The console
// forwards that objection to the hub, which opens one complaint per listing.
package complaints

import (
	"embed"

	"github.com/risknet/risknet/console/internal/payments"
	"github.com/risknet/risknet/console/internal/signing"
	"github.com/risknet/risknet/console/internal/web"
)

//go:embed templates
var templates embed.FS

// Handlers serves the pages of this package.
type Handlers struct {
	*web.Session
	payments *payments.Handlers
	signing  *signing.Handlers

	objections objectionStore
}

// New returns the handlers of one session.
func New(session *web.Session, payments *payments.Handlers, signing *signing.Handlers) *Handlers {
	return &Handlers{Session: session, payments: payments, signing: signing}
}

// Area returns the routes, templates and labels of the pages.
func (h *Handlers) Area() web.Area {
	return web.Area{
		Templates: templates,
		Routes: web.Routes{
			"GET /complaints":                   h.complaintsPage,
			"GET /complaints.csv":               h.complaintsCSV,
			"GET /complaints/new":               h.objectionFormPage,
			"GET /complaints/objected/{number}": h.preparedObjectionPage,
			"GET /complaints/passed/{number}":   h.forwardingResultsPage,
			"GET /complaints/sign":              h.countersignPage,
			"GET /complaints/drafts/{id}":       h.downloadDraft,
			"GET /complaints/{id}":              h.complaintPage,
			"GET /complaints/listing/{task}":    h.listingSearchPage,

			"GET /ask/{number}/appeal": h.recentCheckNoticePage,

			"GET /decisions/{id}/appeal": h.decisionNoticePage,
		},
		Changes: web.Changes{
			"POST /complaints":                   {Apply: h.findByReceipt, Show: h.showComplaints},
			"POST /" + web.PapersPath:            {Apply: h.handleComplaintForm, Show: h.showComplaintForm},
			"POST /complaints/objected/{number}": {Apply: h.sendObjection, Show: h.showObjection},
			"POST /complaints/passed":            {Apply: h.submitForwardedRequests},
			"POST /complaints/key":               {Apply: h.createKey, Show: h.showComplaintForm},
			"POST /complaints/sign": {
				MaxFileBytes: web.MaxFormBytes,
				Preview:      h.previewDecision,
				ConfirmedBy:  "sign",
				Apply:        h.countersign,
				Show:         h.showCountersign,
			},
			"POST /complaints/{id}":         {Plan: h.planAnswer, Apply: h.sendAnswer, Show: h.confirmAnswer},
			"POST /complaints/share/{id}":   {Apply: h.shareTexts, Show: h.showComplaintFault},
			"POST /complaints/listing/{id}": {Apply: h.searchListing},
		},
		Labels: labels,
	}
}

var labels = web.Labels{
	"complaints": {
		"act":      "Your response",
		"receipt":  "Receipt (32 digits)",
		"cosigner": "Auditor's key",
		"note":     "{field}Description",
		"paper":    "Supporting documents",
		"file":     "Hub decision file",
		"ground":   "What is wrong",
		"reader":   "Share with another institution",
	},
}
