// Package listings has the pages about an institution's listings: finding, reporting, extending and lifting
// them, inspections of merchants, and exceptions.
package listings

import (
	"embed"
	"slices"
	"time"

	"github.com/risknet/risknet/console/internal/payments"
	"github.com/risknet/risknet/console/internal/web"
)

//go:embed templates
var templates embed.FS

// Handlers serves the pages of this package.
type Handlers struct {
	*web.Session

	reports reportStore
}

// New returns the handlers of one session.
func New(session *web.Session) *Handlers {
	return &Handlers{Session: session}
}

// Area returns the routes, templates and labels of the pages.
func (h *Handlers) Area() web.Area {
	mainFields, otherFields := reportForm(web.Locale{}, time.Time{})
	return web.Area{
		Templates: templates,
		Routes: web.Routes{
			"GET /report":                      h.reportPage,
			"POST /report":                     h.startReportDryRun,
			"GET /report/{number}":             h.reportResultPage,
			"POST /report/{number}":            h.sendReport,
			"GET /report/{number}/rejects.csv": h.rejectsCSV,

			"GET /inspections":  h.inspectionsPage,
			"POST /inspections": h.addInspections,

			"GET /listings":     h.listingsPage,
			"POST /listings":    h.searchListings,
			"GET /listings.csv": h.listingsCSV,

			"POST /found":                      h.startListingSearch,
			"GET /found/{number}":              h.searchResultPage,
			"GET /found/{number}/listings.csv": h.searchResultCSV,

			"GET /listings/{id}":         h.listingPage,
			"GET /listings/{id}/extend":  h.extendPage,
			"POST /listings/{id}/extend": h.extendListing,
			"GET /listings/{id}/lift":    h.withdrawPage,
			"POST /listings/{id}/lift":   h.withdrawListing,

			"GET /exceptions":         h.exceptionsPage,
			"POST /exceptions":        h.addException,
			"GET /exceptions.csv":     h.exceptionsCSV,
			"GET /exceptions/extend":  h.extendExceptionPage,
			"POST /exceptions/extend": h.extendException,
			"GET /exceptions/end":     h.endExceptionPage,
			"POST /exceptions/end":    h.endException,
		},
		Forms: map[string][]web.Field{
			"report": slices.Concat(mainFields, otherFields, payments.PaymentForm()), // a report may describe a payment
		},
		Labels: labels,
	}
}

var labels = web.Labels{
	"exceptions": {
		"kind":    "Kind",
		"advice":  "Advice at your own nodes",
		"until":   "Until the end of",
		"comment": "{field}Reason",
	},
	"found": {"kind": "Kind"},
	"inspections": {
		"merchant": "Merchant",
		"result":   "Result",
		"next":     "Next inspection, if the merchant failed",
		"note":     "Note, for all institutions to read",
		"file":     "{field}A file with the columns merchant, result, next and note",
	},
	"listings": {"kind": "Kind", "list": "List", "until": "Listed until the end of"},
	"report":   {"file": "{field}A file", "value": "{field}One identifier", "note": "{field}Note"},
}

// CloseUploads deletes the uploaded files, which also stops the tasks that read them.
func (h *Handlers) CloseUploads() { h.reports.closeFiles() }
