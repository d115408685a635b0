// Package auditor has the auditor's pages: verifying the ledger, reading its entries, and past answers.
package auditor

import (
	"embed"
	"html/template"
	"path/filepath"
	"sync"

	"github.com/risknet/risknet/console/internal/ledgercount"
	"github.com/risknet/risknet/console/internal/memo"
	"github.com/risknet/risknet/console/internal/payments"
	"github.com/risknet/risknet/console/internal/web"
)

//go:embed templates
var templates embed.FS

// Handlers serves the pages of this package.
type Handlers struct {
	*web.Session
	payments *payments.Handlers

	// resultsDir is the directory for verification results, as with `risknet audit verify --keep`.
	// It is unset for member institutions. Storing the results next to the profile adds no risk:
	// anyone who could forge them there could also change the profile.
	resultsDir string

	mu         sync.Mutex
	verifyTask int // number of the verification task, or -1 if none
	pastChecks []pastCheck

	pastState          pastState           // the most recently rebuilt state of the network
	dailyCounter       ledgercount.Counter // counts the ledger entries of recent days
	newestEntriesCache memo.BackgroundValue[*NewestEntries]
}

// New returns the handlers of one session.
func New(session *web.Session, payments *payments.Handlers) *Handlers {
	h := &Handlers{Session: session, payments: payments, verifyTask: -1}
	// Only the hub and auditors have a file of institution names. It is stored next to the profile.
	if session.InstitutionNamesPath != "" {
		h.resultsDir = filepath.Join(filepath.Dir(session.InstitutionNamesPath), "audit")
		if fullPath, err := filepath.Abs(h.resultsDir); err == nil { // pages show the full path
			h.resultsDir = fullPath
		}
	}
	return h
}

// Area returns the routes, templates and labels of the pages.
func (h *Handlers) Area() web.Area {
	return web.Area{
		Templates: templates,
		Routes: web.Routes{
			"GET /verify":                 explainErrors(h.verifyPage),
			"GET /verify.csv":             explainErrors(h.verifyCSV),
			"GET /verify/evidence/{file}": explainErrors(h.sendEvidence),

			"GET /ledger":         explainErrors(h.ledgerPage),
			"GET /ledger.csv":     explainErrors(h.ledgerCSV),
			"GET /ledger/{entry}": explainErrors(h.entryPage),

			"GET /then":          explainErrors(h.pastCheckPage),
			"GET /then/{number}": explainErrors(h.pastAnswerPage),
		},
		Changes: web.Changes{
			"POST /verify": {Apply: h.startVerification, Show: showError},
			"POST /then":   {Apply: h.startPastCheck, Show: h.showPastCheckFault},
		},
		Funcs: func(l web.Locale) template.FuncMap {
			return template.FuncMap{"entryCount": func(size uint64) string { return describeEntryCount(l, size) }}
		},
		Forms: map[string][]web.Field{
			"then":   payments.PaymentForm(),
			"ledger": ledgerSearchForm(),
		},
		Labels: labels,
	}
}

var labels = web.Labels{
	"ledger": {"institution": "Institution", "kind": "Command"},
	"then": {
		"institution": "Institution whose node made the decision",
		"kind":        "Kind",
		"size":        "{field}Ledger size",
		"at":          "{field}Time",
		"amount":      "Amount",
		"role":        "Payment role",
	},
}
