// Package proposals has the pages of a desk on which a second person releases a change.
package proposals

import (
	"embed"

	"github.com/risknet/risknet/console/internal/listings"
	"github.com/risknet/risknet/console/internal/web"
)

//go:embed templates
var templates embed.FS

// Handlers serves the pages of this package.
type Handlers struct {
	*web.Session
	listings *listings.Handlers
}

// New returns the handlers of one session at a desk.
func New(session *web.Session, listings *listings.Handlers) *Handlers {
	return &Handlers{Session: session, listings: listings}
}

// Area returns the routes, templates and labels of the pages.
func (h *Handlers) Area() web.Area {
	return web.Area{
		Templates: templates,
		Routes: web.Routes{
			"GET /proposals":           h.proposalsPage,
			"GET /proposals.csv":       h.proposalsCSV,
			"GET /proposals/{id}":      h.proposalPage,
			"GET /proposals/{id}/file": h.sendFile,

			"GET /proposals/{id}/row.csv": h.sendCase,
		},
		Changes: web.Changes{
			"POST /proposals/{id}/identifier": {Apply: h.identify, Show: h.showProposal},
			"POST /proposals/{id}/release":    {Apply: h.release, Show: h.showProposal},
			"POST /proposals/{id}/reject":     {Apply: h.reject, Show: h.showProposal},
			"POST /proposals/{id}/withdraw":   {Apply: h.withdraw, Show: h.showProposal},
		},
		Labels: web.Labels{"proposals": {"value": "Identifier", "reason": "Reason for rejection"}},
	}
}
