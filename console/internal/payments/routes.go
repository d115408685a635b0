// Package payments has the pages about payments: the form that checks one, stored decisions, their
// comparison with outcomes, and look-back alerts.
package payments

import (
	"embed"
	"sync"

	"github.com/risknet/risknet/console/internal/web"
)

//go:embed templates
var templates embed.FS

// Handlers serves the pages of this package.
type Handlers struct {
	*web.Session

	RecentChecks recentChecks
	Alerts       alertCache
	ruleSets     sync.Map // maps a version to its ruleSet; a published set never changes
}

// New returns the handlers of one session.
func New(session *web.Session) *Handlers {
	return &Handlers{Session: session}
}

// Area returns the routes, templates and labels of the pages.
func (h *Handlers) Area() web.Area {
	return web.Area{
		Templates: templates,
		Routes: web.Routes{
			"GET /ask":          h.checkFormPage,
			"GET /ask/{number}": h.answerPage,

			"GET /decisions":      h.decisionsPage,
			"GET /decisions.csv":  h.decisionsCSV,
			"GET /decisions/{id}": h.decisionPage,

			"GET /comparison":                    h.comparisonFormPage,
			"GET /comparison/{number}":           h.comparisonPage,
			"GET /comparison/{number}/sheet.csv": h.comparisonCSV,

			"GET /alerts":           h.alertsPage,
			"GET /alerts.csv":       h.alertsCSV,
			"GET /alerts/{listing}": h.alertPage,

			"GET /alerts/{listing}/payments.csv": h.alertPaymentsCSV,
		},
		Changes: web.Changes{
			"POST /ask":                       {Apply: h.checkPayment},
			"POST /decisions":                 {Apply: h.searchDecisions, Show: h.showSearchFault},
			"POST /decisions/{id}":            web.Change{Apply: h.recordOutcome, Show: h.showDecision}.Asking(h.confirmOutcome),
			"POST /decisions/{id}/identified": {Apply: h.recordIdentityCheck, Show: h.showDecision},
			"POST /comparison":                {Apply: h.startComparison, Show: h.showComparisonFault},
			"POST /alerts/{listing}":          web.Change{Apply: h.handleAlert, Show: h.showAlertFault}.Asking(h.confirmAlertResults),
		},
		Forms: map[string][]web.Field{
			"ask":        PaymentForm(),
			"decisions":  DecisionFilterForm(),
			"comparison": comparisonForm(nil),
		},
		Labels: labels,
	}
}

var labels = web.Labels{
	"alerts":    {"result": "Outcome of the selected payments", "action": "Action your institution took on this listing"},
	"ask":       {"kind": "Kind", "amount": "Amount", "role": "Payment role"},
	"decisions": {"kind": "Kind", "role": "Payment role"},
}
