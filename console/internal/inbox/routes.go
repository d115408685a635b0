// Package inbox has the inbox, the tasks that it puts on the start pages, and the counts in the menu.
package inbox

import (
	"embed"
	"sync/atomic"

	"github.com/risknet/risknet/console/internal/network"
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
	network  *network.Handlers

	userName   atomic.Pointer[string] // the user's name; nil if unknown
	menuCounts menuCounts
}

// New returns the handlers of one session.
func New(session *web.Session, payments *payments.Handlers, signing *signing.Handlers, network *network.Handlers) *Handlers {
	return &Handlers{Session: session, payments: payments, signing: signing, network: network}
}

// Area returns the routes, templates and labels of the pages.
func (h *Handlers) Area() web.Area {
	area := web.Area{
		Templates: templates,
		Routes: web.Routes{
			"GET /inbox.csv":           h.inboxCSV,
			"GET /inbox/many/{number}": h.manyResultPage,
			"GET /names":               h.namesPage,
		},
		Changes: web.Changes{
			"POST /inbox/{id}":      {Apply: h.handleEntry, Show: h.showInboxError},
			"POST /inbox-many":      {Apply: h.handleMany, Show: h.showInboxError},
			"POST /names":           {MaxFileBytes: web.MaxTableBytes, Apply: h.loadNames, Show: h.showNames},
			"POST /inbox-watch":     {Plan: h.planWatch, Apply: h.watchCustomers, Show: h.showInboxError},
			"POST /inbox-name":      {Apply: h.changeUserName, Show: h.showInboxError},
			"POST /inbox-link/{id}": {Plan: h.planLinkAnswer, Apply: h.decideMerchantLink, Show: h.showInboxError},
		},
		Labels: labels,
	}
	if h.Desk != nil {
		area.Routes["GET /inbox/{id}"] = h.taskPage
		area.Changes["POST /inbox/{id}/note"] = web.Change{Apply: h.noteAndGive, Show: h.showTask}
	}
	return area
}

var labels = web.Labels{
	"inbox":       {"to": "Assign to", "action": "What was done", "result": "{inbox}Result"},
	"inbox-name":  {"name": "{inbox}Name"},
	"inbox-many":  {"entry": "Select", "action": "What was done", "result": "{inbox}Result"},
	"names":       {"file": "{field}File"},
	"inbox-watch": {"kind": "Kind", "values": "Identifiers"},
}
