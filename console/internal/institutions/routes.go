// Package institutions has the pages about institutions: their admission, stages, purposes and products.
package institutions

import (
	"embed"

	"github.com/risknet/risknet/console/internal/ledgercount"
	"github.com/risknet/risknet/console/internal/signing"
	"github.com/risknet/risknet/console/internal/web"
)

//go:embed templates
var templates embed.FS

// Handlers serves the pages of this package.
type Handlers struct {
	*web.Session
	signing *signing.Handlers

	weeklyCounter ledgercount.Counter // new listings per institution and week
}

// New returns the handlers of one session.
func New(session *web.Session, signing *signing.Handlers) *Handlers {
	return &Handlers{Session: session, signing: signing}
}

// Area returns the routes, templates and labels of the pages.
func (h *Handlers) Area() web.Area {
	return web.Area{
		Templates: templates,
		Routes: web.Routes{
			"GET /permits":        h.permitsPage,
			"GET /permits.csv":    h.permitsCSV,
			"GET /permits/change": h.signing.Preview(h.buildPermitCommand, h.showPermits),

			"GET /institutions":                       h.institutionsPage,
			"GET /institutions.csv":                   h.institutionsCSV,
			"GET /institutions/new":                   h.admissionPage,
			"GET /institutions/request":               h.requestPage,
			"GET /answers/{number}":                   h.answerPage,
			"GET /institutions/{reporter}":            h.institutionPage,
			"GET /institutions/{reporter}/move":       h.signing.Preview(h.buildStageCommand, h.showInstitution),
			"GET /institutions/{reporter}/purposes":   h.signing.Preview(h.buildPurposesCommand, h.showInstitution),
			"GET /institutions/{reporter}/run/{task}": h.conformancePage,
		},
		Changes: web.Changes{
			"POST /permits/ask":    {Plan: h.planPermitRequest, Apply: h.requestPermit, Show: h.showPermits},
			"POST /permits/change": {Apply: h.signing.Sign(h.buildPermitCommand)},
			"POST /institutions/request": {
				MaxFileBytes: web.MaxFormBytes,
				Preview:      h.previewRequest,
				ConfirmedBy:  web.Confirmed,
				Apply:        h.approveRequest,
				Show:         h.showRequest,
			},
			"POST /institutions/new": {
				MaxFileBytes: web.MaxFormBytes,
				Apply:        h.admitInstitution,
				Show:         h.showAdmission,
			},
			"POST /institutions/{reporter}/move":     {Apply: h.signing.Sign(h.buildStageCommand)},
			"POST /institutions/{reporter}/purposes": {Apply: h.signing.Sign(h.buildPurposesCommand)},
			"POST /institutions/{reporter}/report": {
				MaxFileBytes: web.MaxFormBytes,
				Apply:        h.handleConformance,
				Show:         h.showInstitution,
			},
		},
		Forms:  map[string][]web.Field{"institutions/request": requestForm(web.Locale{})},
		Labels: labels,
	}
}

var labels = web.Labels{
	"institutions": {
		"file":    "{field}Test report from the institution",
		"comment": "Ledger comment",
	},
	"institutions/new": {
		"name":        "Name",
		"key":         "Public key",
		"same":        "Name (as in the application)",
		"application": "Signed application",
		"file":        "Signed application",
		"role":        "Institution's role",
	},
	"institutions/request": {"file": "{field}File", "request": "{field}File"},
	"permits": {
		"product":  "Product",
		"acquirer": "Acquirer's code",
		"until":    "Last day",
		"reason":   "What the acquirer has to do",
	},
}
