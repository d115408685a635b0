package console

import (
	"context"
	"errors"
	"io/fs"
	"net/url"
	"path/filepath"
	"strings"
	"sync"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/audit"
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

// explainAuditError explains an error from package audit. That package reports errors in English
// only, so explainAuditError adds a Chinese hint on Chinese pages.
func (l locale) explainAuditError(err error) *errorView {
	if isPageError(err) {
		return l.explainError(err)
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
		view.Hint = "节点不向该证书提供这些内容：请使用审计机构或清算机构的配置文件"
	case failedVerification:
		view.Hint = "账本未通过核验，详情如下。请先在“核验”页面完整核验后再下结论"
	case strings.HasPrefix(err.Error(), tokenKeyErrorPrefix):
		view.Hint = "当时使用的令牌密钥现已停用：请向清算机构索取密钥文件，并按以下路径保存"
	case strings.HasPrefix(err.Error(), "profile: "):
		view.Hint = "配置文件缺少或填错了读取账本所需的内容（http、log_key），请向清算机构核实"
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

func (h *auditHandlers) openLedger() (auditLedger, error) { return openAuditLedger(h.node.Profile()) }
