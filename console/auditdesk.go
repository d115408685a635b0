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

func (c *Console) auditPages() pages {
	d := &auditHandlers{Console: c, verifyTask: -1}
	if c.openingsPath != "" {
		d.resultsDir = filepath.Join(filepath.Dir(c.openingsPath), "audit")
		if fullPath, err := filepath.Abs(d.resultsDir); err == nil { // pages show the full path
			d.resultsDir = fullPath
		}
	}
	handlers := pages{
		"GET /verify":                 d.verifyPage,
		"POST /verify":                d.verify,
		"GET /verify.csv":             d.verifyCSV,
		"GET /verify/evidence/{file}": d.sendEvidence,
		"GET /ledger":                 d.ledgerPage,
		"GET /ledger.csv":             d.ledgerCSV,
		"GET /ledger/{entry}":         d.entryPage,
		"GET /then":                   d.pastPage,
		"POST /then":                  d.startPastCheck,
		"GET /then/{number}":          d.pastAnswerPage,
	}
	for pattern, page := range handlers {
		handlers[pattern] = func(v *visit) error {
			if err := page(v); err != nil {
				return v.show(httpStatus(err), "error.html", "Error", "", v.explainAuditError(err))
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
	result := l.explainCallError(err)
	if result == nil || result.Hint != "" {
		return result
	}
	var urlError *url.Error
	if errors.As(err, &urlError) {
		result.Hint = l.translate("The ledger cannot be read from the node. Check that the node runs, and that the profile has its address under http.")
	}
	if errors.Is(err, fs.ErrPermission) {
		result.Hint = l.translate("You cannot write into the directory of your profile. Copy the profile and the files that it names into a directory of your own, and open the console with the copy.")
	}
	if !l.chinese || result.Hint != "" {
		return result
	}
	_, isForbidden := errors.AsType[*audit.ForbiddenError](err)
	_, isFinding := toProblem(err)
	switch {
	case isForbidden:
		result.Hint = "节点不向该证书提供这些内容：请使用审计机构或清算机构的配置文件"
	case isFinding:
		result.Hint = "账本未通过核验，详情如下。请先在“核验”页面完整核验后再下结论"
	case strings.HasPrefix(err.Error(), tokenKeyErrorPrefix):
		result.Hint = "当时使用的令牌密钥现已停用：请向清算机构索取密钥文件，并按以下路径保存"
	case strings.HasPrefix(err.Error(), "profile: "):
		result.Hint = "配置文件缺少或填错了读取账本所需的内容（http、log_key），请向清算机构核实"
	}
	return result
}

// auditHandlers holds the state shared by the auditor's pages.
type auditHandlers struct {
	*Console
	// resultsDir is the directory for verification results, shared with `risknet audit verify
	// --keep`. It is next to the profile. Keeping results there adds no risk, because anyone who
	// could forge them could also change the profile. resultsDir is empty for member institutions.
	resultsDir string

	mu         sync.Mutex
	verifyTask int // number of the verification task, or -1 if none
	pastChecks []pastCheck

	lastRestored pastState     // past state of the network that was last rebuilt
	dailyCounter ledgerCounter // counts the ledger entries of recent days

	newestCache backgroundValue[*newestEntries]
}

func (h *auditHandlers) openLedger() (auditLedger, error) { return openAuditLedger(h.node.Profile()) }
