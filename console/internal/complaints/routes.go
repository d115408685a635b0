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
			"GET /complaints":                    h.complaintsPage,
			"POST /complaints":                   h.findByReceipt,
			"GET /complaints.csv":                h.complaintsCSV,
			"GET /complaints/new":                h.objectionFormPage,
			"POST /" + web.PapersPath:            h.handleComplaintForm,
			"GET /complaints/objected/{number}":  h.preparedObjectionPage,
			"POST /complaints/objected/{number}": h.sendObjection,
			"POST /complaints/passed":            h.submitForwardedRequests,
			"GET /complaints/passed/{number}":    h.forwardingResultsPage,
			"POST /complaints/key":               h.createKey,
			"GET /complaints/sign":               h.countersignPage,
			"POST /complaints/sign":              h.countersign,
			"GET /complaints/drafts/{id}":        h.downloadDraft,
			"GET /complaints/{id}":               h.complaintPage,
			"POST /complaints/{id}":              h.sendAnswer,
			"POST /complaints/share/{id}":        h.shareTexts,
			"POST /complaints/listing/{id}":      h.searchListing,
			"GET /complaints/listing/{task}":     h.listingSearchPage,

			"GET /ask/{number}/appeal": h.recentCheckNoticePage,

			"GET /decisions/{id}/appeal": h.decisionNoticePage,
		},
		Labels: labels,
	}
}

var labels = web.Labels{
	"complaints": {
		"act":      "Your answer",
		"receipt":  "The 32 digits of the receipt",
		"cosigner": "The auditor's key",
		"note":     "{field}Description",
		"paper":    "Papers as evidence",
		"file":     "File with the hub's decision",
		"ground":   "What is wrong",
		"reader":   "Let another institution read this",
	},
}
