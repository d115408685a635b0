package console

import (
	"context"
	"errors"
	"io/fs"
	"net/url"
	"path/filepath"
	"sync"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/audit"
	"github.com/risknet/risknet/internal/problem"
)

// auditNode is the part of the node API that the auditor's pages use.
type auditNode interface {
	NetworkStatus(ctx context.Context) (*apiv1.StatusResponse, error)
	FindInstitution(ctx context.Context, reporter string) (*apiv1.Institution, error)
}

func (c *Console) auditPages() routeTable {
	h := &auditHandlers{Console: c, verifyTask: -1}
	// Only the hub and auditors have a file of institution names. It is stored next to the profile.
	if c.institutionNamesPath != "" {
		h.resultsDir = filepath.Join(filepath.Dir(c.institutionNamesPath), "audit")
		if fullPath, err := filepath.Abs(h.resultsDir); err == nil { // pages show the full path
			h.resultsDir = fullPath
		}
	}
	handlers := routeTable{
		"GET /verify":                 h.verifyPage,
		"POST /verify":                h.startVerification,
		"GET /verify.csv":             h.verifyCSV,
		"GET /verify/evidence/{file}": h.sendEvidence,
		"GET /ledger":                 h.ledgerPage,
		"GET /ledger.csv":             h.ledgerCSV,
		"GET /ledger/{entry}":         h.entryPage,
		"GET /then":                   h.pastCheckPage,
		"POST /then":                  h.startPastCheck,
		"GET /then/{number}":          h.pastAnswerPage,
	}
	for pattern, handler := range handlers {
		handlers[pattern] = func(pc *pageContext) error {
			if err := handler(pc); err != nil {
				return pc.render(httpStatus(err), "error.html", "Error", "", pc.explainAuditError(err))
			}
			return nil
		}
	}
	handlers["GET /network"], handlers["GET /network.csv"] = c.networkPage, c.networkCSV
	return handlers
}

// explainAuditError explains an error from package audit, with a remedy.
func (pc *pageContext) explainAuditError(err error) *errorView {
	return pc.withLabels(pc.auditErrorView(err))
}

func (l locale) auditErrorView(err error) *errorView {
	if isPageError(err) {
		return l.errorView(err)
	}
	view := l.baseErrorView(err)
	if view == nil || view.Hint != "" {
		return view
	}
	var urlError *url.Error
	if errors.As(err, &urlError) {
		view.Hint = l.translate("The ledger cannot be read from the node. Check that the node is running, and that the setting “http” in your profile has the node's address.")
	}
	if errors.Is(err, fs.ErrPermission) {
		view.Hint = l.translate("You cannot write into the directory of your profile. Copy the profile and the files that it names into a directory of your own, and open the console with the copy.")
	}
	if !l.chinese || view.Hint != "" {
		return view
	}
	_, isForbidden := errors.AsType[*audit.ForbiddenError](err)
	_, failedVerification := problemFromError(err)
	switch {
	case isForbidden:
		view.Hint = l.translate("The node does not show this to your certificate. Use the profile of an auditor or of the hub.")
	case failedVerification:
		view.Hint = l.translate("The ledger has failed a verification. Verify all of it under “Verify” before you draw conclusions.")
	case problem.FieldOf(err) == tokenKeysField:
		view.Hint = l.translate("The token key of that time is retired. Get its file from the hub, and save it under the path below.")
	case problem.FieldOf(err) == "profile":
		view.Hint = l.translate("The settings http and log_key of your profile are missing or wrong. Ask the hub for them.")
	default:
		view.Hint = problem.ForConsole(problem.Chinese(err), err)
	}
	return view
}

// auditHandlers holds the state shared by the auditor's pages.
type auditHandlers struct {
	*Console
	// resultsDir is the directory for verification results, as with `risknet audit verify --keep`.
	// It is unset for member institutions. Storing the results next to the profile adds no risk:
	// anyone who could forge them there could also change the profile.
	resultsDir string

	mu         sync.Mutex
	verifyTask int // number of the verification task, or -1 if none
	pastChecks []pastCheck

	pastState    pastState     // the most recently rebuilt state of the network
	dailyCounter ledgerCounter // counts the ledger entries of recent days

	newestEntriesCache backgroundValue[*newestEntries]
}

func (c *Console) openLedger() (auditLedger, error) { return openAuditLedger(c.node.Profile()) }
