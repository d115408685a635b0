package console

import (
	"context"
	"io"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/risk"
)

// riskNode is the part of the node API used by the pages for risk officers.
type riskNode interface {
	complaintNode
	partnerNode
	Check(ctx context.Context, q *client.Question) (*apiv1.CheckResponse, error)
	Decision(ctx context.Context, id string) (*apiv1.Decision, error)
	Decisions(ctx context.Context, filter *apiv1.ListDecisionsRequest, fn func(*apiv1.ListDecisionsResponse) error) (next string, err error)
	DecisionSubject(ctx context.Context, field, value string) (*apiv1.Subject, error)
	Find(ctx context.Context, filter *apiv1.FindListingsRequest, fn func(*apiv1.FindListingsResponse) error) (next string, err error)
	ListedSubject(ctx context.Context, kind risk.Kind, value string) (*apiv1.Subject, error)
	ListingsOf(ctx context.Context, kind string, tokens []*apiv1.AskedToken) ([]*apiv1.Listing, error)

	// KeptDays returns the daily payment totals that institutions have submitted.
	KeptDays(ctx context.Context, from, to string, own bool) ([]*apiv1.ClosedDay, error)
	Inbox(ctx context.Context, after uint64, states []string, fn func(*apiv1.InboxEntry) error) error
	// TellOfEntry reports to the network how the institution acted on an inbox entry.
	TellOfEntry(ctx context.Context, e *apiv1.InboxEntry, action risk.Advice, result string) (isSent bool, err error)
	HandleEntry(ctx context.Context, in *apiv1.HandleEntryRequest) (*apiv1.InboxEntry, error)
	// NameSubjects reads raw identifiers from in and computes their tokens.
	NameSubjects(ctx context.Context, kind risk.Kind, in io.Reader, reject func(line int, err error)) (client.IdentifiersByToken, []*apiv1.AskedToken, error)
	WatchSubjects(ctx context.Context, kind risk.Kind, tokens []*apiv1.AskedToken) (watched uint64, err error)
	WatchAlerts(ctx context.Context, after uint64, follow bool, fn func(*apiv1.Alert) error) error

	// The next four methods manage exceptions, which the API also calls overrides. An exception is
	// an institution's own advice about one identifier.
	OverridesWithoutListing(ctx context.Context, limit int) (list []*apiv1.Override, hasMore bool, err error)
	PutOverride(ctx context.Context, e client.Exception) ([]*apiv1.Override, error)
	PutOverrides(ctx context.Context, list []*apiv1.Override) (changed int, err error)
	EndOverrides(ctx context.Context, list []*apiv1.Override) (ended int, err error)

	// FitLife enforces the network's maximum listing lifetime. If the report expires too late,
	// FitLife shortens the expiry, or returns an error if isUserChosen is set.
	FitLife(ctx context.Context, r *client.Report, isUserChosen bool) error
	PrepareImport(ctx context.Context, im *client.Importer, reporter risk.ID) error
	PrepareInspections(ctx context.Context, im *client.Importer, reporter risk.ID) error
	AddIdentityCheckOf(ctx context.Context, d *apiv1.Decision, check client.IdentityCheck) (*apiv1.IdentityCheckResponse, error)
	ReportOutcomes(ctx context.Context, outcomes []*apiv1.PaymentOutcome) ([]*apiv1.PaymentOutcomeResult, error)
}

func (c *Console) riskPages() routeTable {
	return routeTable{
		"GET /ask":          c.checkFormPage,
		"POST /ask":         c.checkPayment,
		"GET /ask/{number}": c.answerPage,

		"GET /decisions":       c.decisionsPage,
		"POST /decisions":      c.searchDecisions,
		"GET /decisions.csv":   c.decisionsCSV,
		"GET /decisions/{id}":  c.decisionPage,
		"POST /decisions/{id}": c.recordOutcome,

		"POST /decisions/{id}/identified": c.recordIdentityCheck,

		"GET /report":                      c.reportPage,
		"POST /report":                     c.startReportDryRun,
		"GET /report/{number}":             c.reportResultPage,
		"POST /report/{number}":            c.sendReport,
		"GET /report/{number}/rejects.csv": c.rejectsCSV,

		"GET /inspections":  c.inspectionsPage,
		"POST /inspections": c.addInspections,

		"GET /listings":                    c.listingsPage,
		"POST /listings":                   c.searchListings,
		"GET /listings.csv":                c.listingsCSV,
		"POST /found":                      c.startListingSearch,
		"GET /found/{number}":              c.searchResultPage,
		"GET /found/{number}/listings.csv": c.searchResultCSV,

		"GET /listings/{id}":         c.listingPage,
		"GET /listings/{id}/extend":  c.extendPage,
		"POST /listings/{id}/extend": c.extendListing,
		"GET /listings/{id}/lift":    c.withdrawPage,
		"POST /listings/{id}/lift":   c.withdrawListing,

		"GET /alerts":            c.alertsPage,
		"GET /alerts.csv":        c.alertsCSV,
		"GET /alerts/{listing}":  c.alertPage,
		"POST /alerts/{listing}": c.handleAlert,

		"GET /inbox":        c.inboxPage,
		"GET /inbox.csv":    c.inboxCSV,
		"POST /inbox/{id}":  c.handleEntry,
		"POST /inbox-watch": c.watchCustomers,
		"POST /inbox-name":  c.changeUserName,

		"POST /inbox-link/{id}": c.decideMerchantLink,

		"GET /month":       c.monthPage,
		"GET /month.csv":   c.monthCSV,
		"GET /month.xlsx":  c.monthWorkbook,
		"GET /month/print": c.monthPrintPage,

		"GET /exceptions":         c.exceptionsPage,
		"POST /exceptions":        c.addException,
		"GET /exceptions.csv":     c.exceptionsCSV,
		"GET /exceptions/extend":  c.extendExceptionPage,
		"POST /exceptions/extend": c.extendException,
		"GET /exceptions/end":     c.endExceptionPage,
		"POST /exceptions/end":    c.endException,
	}
}
