// Package listings has the pages about an institution's listings: finding, reporting, extending and lifting
// them, inspections of merchants, and exceptions.
package listings

import (
	"embed"
	"slices"
	"sync"
	"time"

	"github.com/risknet/risknet/console/internal/signing"

	"github.com/risknet/risknet/console/internal/payments"
	"github.com/risknet/risknet/console/internal/web"
)

//go:embed templates
var templates embed.FS

// Handlers serves the pages of this package.
type Handlers struct {
	*web.Session

	signing        *signing.Handlers
	reports        reportStore
	terminations   reportStore
	uploadCounters sync.Map // maps a reporting id to its *ledgercount.Counter
}

// New returns the handlers of one session.
func New(session *web.Session, signing *signing.Handlers) *Handlers {
	return &Handlers{Session: session, signing: signing}
}

// Area returns the routes, templates and labels of the pages.
func (h *Handlers) Area() web.Area {
	mainFields, otherFields := reportForm(web.Locale{}, time.Time{})
	return web.Area{
		Templates: templates,
		Routes: web.Routes{
			"GET /report":                      h.reportPage,
			"GET /report/{number}":             h.reportResultPage,
			"GET /report/{number}/rejects.csv": h.rejectsCSV,

			"GET /terminate":                  h.terminatePage,
			"GET /terminate/{number}":         h.terminationPage,
			"GET /terminate/{number}/row.csv": h.terminationCSV,

			"GET /inspections": h.inspectionsPage,

			"GET /undo":          h.undoPage,
			"GET /undo/{number}": h.undoTaskPage,

			"GET /listings":     h.listingsPage,
			"GET /listings.csv": h.listingsCSV,
			"GET /uploads.csv":  h.uploadsCSV,

			"GET /found/{number}":              h.searchResultPage,
			"GET /found/{number}/listings.csv": h.searchResultCSV,

			"GET /listings/{id}":        h.listingPage,
			"GET /listings/{id}/extend": h.extendPage,
			"GET /listings/{id}/edit":   h.editPage,
			"GET /listings/{id}/lift":   h.withdrawPage,

			"GET /private-lists":     h.privateListsPage,
			"GET /private-lists.csv": h.privateListsCSV,

			"GET /exceptions":        h.exceptionsPage,
			"GET /exceptions.csv":    h.exceptionsCSV,
			"GET /exceptions/extend": h.extendExceptionPage,
			"GET /exceptions/end":    h.endExceptionPage,
		},
		Changes: web.Changes{
			"POST /report":          {Apply: h.startReportDryRun, Show: h.showReportFault},
			"POST /report/{number}": {Plan: h.planReport, Apply: h.sendReport},

			"POST /terminate":          {Apply: h.previewTermination, Show: h.showTerminationFault},
			"POST /terminate/{number}": {Plan: h.planTermination, Apply: h.terminate},

			"POST /inspections": {
				MaxFileBytes: web.MaxInspectionsBytes,
				Plan:         h.planInspections,
				Apply:        h.addInspections,
				Show:         h.showInspectionsFault,
			},
			"POST /listings":             {Apply: h.searchListings, Show: h.showSearchFault},
			"POST /found":                {Apply: h.startListingSearch},
			"POST /undo":                 {Plan: h.planUndo, Apply: h.undo},
			"POST /listings/{id}/extend": {Plan: h.planEdit, Apply: h.editListing, Show: h.showExtend},
			"POST /listings/{id}/edit":   web.Change{Plan: h.planEdit, Apply: h.editListing, Show: h.showEdit}.Asking(h.confirmEdit),
			"POST /listings/{id}/lift":   {Plan: h.planLift, Apply: h.withdrawListing, Show: h.showWithdraw},
			"POST /exceptions":           web.Change{Plan: h.planException, Apply: h.addException, Show: h.showExceptions}.Asking(h.confirmReplacement),
			"POST /exceptions/extend":    {Plan: h.planExceptionExtension, Apply: h.extendException, Show: h.showExtendException},
			"POST /exceptions/end":       {Plan: h.planExceptionEnd, Apply: h.endException},
		},
		Forms: map[string][]web.Field{
			"report": slices.Concat(mainFields, otherFields, payments.PaymentForm()), // a report may describe a payment

			"terminate": terminationForm(web.Locale{}),
			"listings":  slices.Concat(mainFields, otherFields),
		},
		Labels: labels,
	}
}

var labels = web.Labels{
	"exceptions": {
		"kind":    "Kind",
		"advice":  "Advice at your own nodes",
		"until":   "Valid through",
		"expires": "Valid through",
		"comment": "{field}Reason",
	},
	"found": {"kind": "Kind"},
	"undo":  {"range": "Ledger entries"},
	"inspections": {
		"merchant": "Merchant",
		"result":   "Result",
		"next":     "Next inspection (if the merchant failed)",
		"note":     "Note (visible to all institutions)",
		"file":     "{field}File with the columns merchant, result, next and note",
	},
	"listings": {"kind": "Kind", "list": "List", "until": "Last day of the listing"},
	"report":   {"file": "{field}File", "value": "{field}Single identifier", "note": "{field}Note"},
}

// CloseUploads deletes the uploaded files, which also stops the tasks that read them.
func (h *Handlers) CloseUploads() {
	h.reports.closeFiles()
	h.terminations.closeFiles()
}
