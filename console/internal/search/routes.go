// Package search has the search, and the page with everything about one subject.
package search

import (
	"embed"

	"github.com/risknet/risknet/console/internal/complaints"
	"github.com/risknet/risknet/console/internal/inbox"
	"github.com/risknet/risknet/console/internal/listings"
	"github.com/risknet/risknet/console/internal/memo"
	"github.com/risknet/risknet/console/internal/payments"
	"github.com/risknet/risknet/console/internal/signing"
	"github.com/risknet/risknet/console/internal/web"
)

//go:embed templates
var templates embed.FS

// Handlers serves the pages of this package.
type Handlers struct {
	*web.Session
	payments   *payments.Handlers
	listings   *listings.Handlers
	complaints *complaints.Handlers
	signing    *signing.Handlers
	inbox      *inbox.Handlers

	queries memo.RecentValues[searchQuery]
	records memo.RecentValues[recordsCache]
}

// New returns the handlers of one session.
func New(
	session *web.Session,
	payments *payments.Handlers,
	listings *listings.Handlers,
	complaints *complaints.Handlers,
	signing *signing.Handlers,
	inbox *inbox.Handlers,
) *Handlers {
	return &Handlers{Session: session, payments: payments, listings: listings, complaints: complaints, signing: signing, inbox: inbox}
}

// Area returns the routes, templates and labels of the pages.
func (h *Handlers) Area() web.Area {
	return web.Area{
		Templates: templates,
		Routes: web.Routes{
			"GET /search":          h.searchPage,
			"GET /search/{number}": h.resultsPage,

			"GET /about": h.subjectPage,
		},
		Changes: web.Changes{
			"POST /search": {Apply: h.search},
		},
	}
}
