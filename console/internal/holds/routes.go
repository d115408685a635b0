// Package holds has the pages about requests between partners: holds, warnings and escrows.
package holds

import (
	"embed"
	"slices"

	"github.com/risknet/risknet/console/internal/payments"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/jobs/fields"
)

//go:embed templates
var templates embed.FS

// Handlers serves the pages of this package.
type Handlers struct {
	*web.Session
	payments *payments.Handlers
}

// New returns the handlers of one session.
func New(session *web.Session, payments *payments.Handlers) *Handlers {
	return &Handlers{Session: session, payments: payments}
}

// Area returns the routes, templates and labels of the pages.
func (h *Handlers) Area() web.Area {
	return web.Area{
		Templates: templates,
		Routes: web.Routes{
			"GET /holds":             h.holdsPage,
			"GET /holds.csv":         h.holdsCSV,
			"GET /holds/ask":         h.askHoldPage,
			"GET /holds/{id}":        h.holdPage,
			"GET /holds/{id}/notice": h.holdNotice,

			"GET /warnings":      h.warningsPage,
			"GET /warnings.csv":  h.warningsCSV,
			"GET /warnings/send": h.sendWarningPage,
			"GET /warnings/{id}": h.warningPage,

			"GET /escrows":      h.escrowsPage,
			"GET /escrows.csv":  h.escrowsCSV,
			"GET /escrows/{id}": h.escrowPage,

			"GET /escrows/{id}/orders.csv": h.escrowOrdersCSV,

			"GET /holds/partners":     h.partnersPage,
			"GET /holds/partners.csv": h.partnersCSV,
		},
		Changes: web.Changes{
			"POST /holds/ask": {
				Preview:     h.previewHoldRequest,
				ConfirmedBy: "send",
				Apply:       h.submitHoldRequest,
				Show:        h.showAskHold,
			},
			"POST /holds/group":    {Apply: h.answerHoldGroup, Show: h.showGroupFault},
			"POST /holds/{id}":     {Plan: h.planHoldAct, Apply: h.actOnHold, Show: h.showHold},
			"POST /warnings/send":  {Apply: h.sendWarning, Show: h.showSendWarning},
			"POST /warnings/{id}":  {Apply: h.answerWarning, Show: h.showWarning},
			"POST /escrows/{id}":   {Preview: h.previewEscrowDecision, Plan: h.planEscrowDecision, Apply: h.decideEscrow, Show: h.showEscrow},
			"POST /holds/partners": {Plan: h.planAutoApproval, Apply: h.setAutoApproval, Show: h.showPartners},
			"POST /escrows":        {Plan: h.planEscrowStart, Apply: h.startEscrow, Show: h.showEscrows},
			"POST /escrows/{id}/orders": {
				MaxFileBytes: web.MaxTableBytes,
				Preview:      h.previewEscrowOrders,
				ConfirmedBy:  web.Confirmed,
				Plan:         h.planEscrowOrders,
				Apply:        h.addEscrowOrders,
				Show:         h.showEscrow,
			},
		},
		Forms: map[string][]web.Field{
			"escrows":        slices.Concat(escrowForm, escrowOrderForm),
			"holds/ask":      partnerFormFields(web.Locale{}, fields.HoldRequestForm, nil, nil),
			"holds/partners": partnerFormFields(web.Locale{}, fields.AcceptanceForm, nil, nil),
			"warnings/send":  partnerFormFields(web.Locale{}, fields.WarningRequestForm, nil, nil),
		},
		Labels: labels,
	}
}

var labels = web.Labels{
	"escrows": {
		"decision": "{escrow}Decision",
		"merchant": "Merchant",
		"order":    "Order",
		"file":     "{field}File",
		"words":    "{escrow}Reason",
		"until":    "New date (if kept in escrow)",
	},
	"holds": {
		"state":     "State",
		"direction": "Direction",
		"order":     "Order",
		"amount":    "Amount held",
		"whole":     "Order total",
		"payer":     "Whose customer paid the order?",
		"until":     "End date in the police or court document",
		"reference": "Police or court reference number",
		"reason":    "{field}Reason",
		"note":      "Message to the partner",
		"contact":   "Contact for merchant appeals, such as a phone number",
	},
	"warnings":      {"state": "State", "direction": "Direction", "order": "Order", "result": "What was done"},
	"warnings/send": {"order": "Orders (one per line, up to 10)", "orders": "Orders (one per line, up to 10)"},
}
