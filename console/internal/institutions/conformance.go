package institutions

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/risk"
)

// conformanceReportPath returns the path of an institution's conformance report, which shows that
// its node answers checks correctly. The report's hash is recorded in the ledger. To prevent
// path traversal, callers must verify that reporter is a known id before they use the file.
func (h *Handlers) conformanceReportPath(reporter string) string {
	return filepath.Join(filepath.Dir(h.InstitutionNamesPath), "conformance-"+reporter+".json")
}

// conformanceProof returns the hash of the institution's conformance report, or an error if the
// node has not passed the test. Moving an institution to [risk.StageShadow] requires this hash.
func (h *Handlers) conformanceProof(pc *web.Page, reporter string) (proof risk.Hash, err error) {
	node, err := h.findInstitutionNode(pc, reporter)
	if err == nil {
		err = h.Node.KnowsItsReporter(pc.Context(), node.Name) // fails if the node lacks the reporter id
	}
	if err != nil {
		return proof, err
	}
	text, err := os.ReadFile(h.conformanceReportPath(reporter))
	if err != nil {
		return proof, web.Errorf("proof: is missing; run the conformance test first")
	}
	if proof, err = h.Node.ProveNode(pc.Context(), node, text); err != nil {
		err = fmt.Errorf("proof: %w", err)
	}
	return proof, err
}

// handleConformance either saves an uploaded conformance report or runs the test against the
// institution's node.
func (h *Handlers) handleConformance(pc *web.Page) error {
	text := pc.File.Content
	reporter := pc.PathValue("reporter")
	node, err := h.findInstitutionNode(pc, reporter)
	if err != nil {
		return err
	}
	if pc.PostForm.Get("do") != "run" {
		if _, err = h.Node.ProveNode(pc.Context(), node, text); err != nil {
			return fmt.Errorf("file: %w", err)
		}
		if err := os.WriteFile(h.conformanceReportPath(reporter), text, 0o600); err != nil {
			return err
		}
		return pc.Redirect("institutions/" + reporter)
	}
	author, err := h.Node.Author(pc.Context())
	if err != nil {
		return err
	}
	number := h.Tasks.Start(func(ctx context.Context, t *web.Task) (any, error) {
		return h.runConformance(ctx, t, pc.Locale, author, node, reporter)
	})
	return pc.Redirect("institutions/" + reporter + "/run/" + strconv.Itoa(number))
}

// conformanceTimeout is how long to wait for the test listings to reach the institution's node.
const conformanceTimeout = time.Minute

func (h *Handlers) runConformance(
	ctx context.Context,
	t *web.Task,
	l web.Locale,
	author *client.Author,
	node *apiv1.Node,
	reporter string,
) (*client.Conformance, error) {
	t.SetProgress(web.Progress{Text: l.Translate("Identifiers that only the test uses are being listed.")})
	keys, err := h.Node.FreshKeyring(ctx)
	if err != nil {
		return nil, err
	}
	if _, err := client.PublishConformance(ctx, author, keys); err != nil {
		return nil, err
	}
	network, err := h.Node.Network(ctx)
	if err != nil {
		return nil, err
	}
	t.SetProgress(web.Progress{Text: l.Translate("The node of the institution is catching up.")})
	for start := time.Now(); ; {
		status, err := h.Node.Status(ctx)
		if err != nil {
			return nil, err
		}
		index := slices.IndexFunc(status, func(n *apiv1.StatusRow) bool { return n.Name == node.Name })
		if index >= 0 && status[index].Size >= network.Head.GetSize() {
			break
		}
		if time.Since(start) > conformanceTimeout {
			return nil, web.Errorf("node: %s has not caught up; see Network, and run the test again later", node.Name)
		}
		select {
		case <-ctx.Done():
			return nil, ctx.Err()
		case <-time.After(time.Second / 2):
		}
	}
	t.SetProgress(web.Progress{Text: l.Translate("The node of the institution is being tested.")})
	report, text, err := h.Node.ConformanceAt(ctx, node, reporter)
	if err != nil {
		return nil, err
	}
	return report, os.WriteFile(h.conformanceReportPath(reporter), text, 0o600)
}

// conformanceView is the result of a conformance test.
type conformanceView struct {
	*client.Conformance
	Reporter string
	File     string
}

func (h *Handlers) conformancePage(pc *web.Page) error {
	report, err := web.TaskResult[*client.Conformance](pc, "task", "Conformance test")
	if report == nil || err != nil {
		return err
	}
	reporter := pc.PathValue("reporter")
	return pc.Render(http.StatusOK, "conformance.html", "Conformance test", "", &conformanceView{
		report,
		reporter,
		h.conformanceReportPath(reporter),
	})
}
