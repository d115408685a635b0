// Package release has the page that releases a false positive.
package release

import (
	"embed"
	"sync"

	"github.com/risknet/risknet/client/complaints"
	"github.com/risknet/risknet/console/internal/payments"
	"github.com/risknet/risknet/console/internal/web"
)

//go:embed templates
var templates embed.FS

// Handlers serves the pages of this package.
type Handlers struct {
	*web.Session
	payments *payments.Handlers

	// mu is held during a release, so that the second request of a double click finds the work done.
	mu    sync.Mutex
	filed map[string][]complaints.Objection // by decision id; receipts are stored nowhere else
}

// New returns the handlers of one session.
func New(session *web.Session, payments *payments.Handlers) *Handlers {
	return &Handlers{Session: session, payments: payments, filed: map[string][]complaints.Objection{}}
}

// Area returns the routes and templates of the pages.
func (h *Handlers) Area() web.Area {
	return web.Area{
		Templates: templates,
		Routes:    web.Routes{"GET /decisions/{id}/release": h.releasePage},
		Changes:   web.Changes{"POST /decisions/{id}/release": {Plan: h.propose, Apply: h.release, Show: h.showRelease}},
	}
}
