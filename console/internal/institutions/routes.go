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
			"GET /permits":         h.permitsPage,
			"GET /permits.csv":     h.permitsCSV,
			"POST /permits/ask":    h.requestPermit,
			"GET /permits/change":  h.changePermitPage,
			"POST /permits/change": h.changePermit,

			"GET /institutions":                       h.institutionsPage,
			"GET /institutions.csv":                   h.institutionsCSV,
			"GET /institutions/new":                   h.admissionPage,
			"POST /institutions/new":                  h.admitInstitution,
			"GET /institutions/{reporter}":            h.institutionPage,
			"GET /institutions/{reporter}/move":       h.stageChangePage,
			"POST /institutions/{reporter}/move":      h.changeStage,
			"GET /institutions/{reporter}/purposes":   h.purposesPage,
			"POST /institutions/{reporter}/purposes":  h.changePurposes,
			"POST /institutions/{reporter}/report":    h.handleConformance,
			"GET /institutions/{reporter}/run/{task}": h.conformancePage,
		},
		Labels: labels,
	}
}

var labels = web.Labels{
	"institutions": {
		"file":    "{field}Upload the report that the institution has sent",
		"comment": "Comment for the ledger",
	},
	"institutions/new": {
		"name":        "Name",
		"key":         "Public key",
		"same":        "The same name",
		"application": "Signed application",
		"file":        "Signed application",
		"role":        "Institution's role",
	},
	"permits": {
		"product":  "Product",
		"acquirer": "Acquirer's code",
		"until":    "Last day",
		"reason":   "What the acquirer has to do",
	},
}
