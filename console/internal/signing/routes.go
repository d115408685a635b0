// Package signing shows and signs the hub's commands, and has the pages of drafts that wait for a second
// signature.
package signing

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

	trialSummaries sync.Map // maps a rule set's SHA-256 to the summary of its last test on past payments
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
			"GET /drafts":      h.draftsPage,
			"GET /drafts.csv":  h.draftsCSV,
			"GET /drafts/{id}": h.draftPage,
		},
		Changes: web.Changes{
			"POST /drafts": {
				MaxFileBytes: web.MaxFormBytes,
				Apply:        h.uploadDraft,
				Show:         h.showDrafts,
			},
			"POST /drafts/{id}": {Apply: h.handleDraft, Show: h.showDraft},
		},
		Labels: labels,
	}
}

var labels = web.Labels{
	"drafts": {"kind": "Kind", "file": "Draft"},
}
