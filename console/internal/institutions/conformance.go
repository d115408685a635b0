package institutions

import (
	"context"
	"net/http"
	"os"
	"strconv"
	"time"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/admin"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/jobs/usecase"
)

// handleConformance either saves an uploaded conformance report or runs the test against the
// institution's node.
func (h *Handlers) handleConformance(pc *web.Page) error {
	text := pc.File.Content
	reporter := pc.PathValue("reporter")
	candidate := h.candidate(reporter)
	node, err := candidate.FindNode(pc.Context(), h.Node)
	if err != nil {
		return err
	}
	if pc.PostForm.Get("do") != "run" {
		if _, err = admin.ProveNode(pc.Context(), h.Node, node, text); err != nil {
			return problem.InField("file", err)
		}
		if err := os.WriteFile(candidate.ReportPath(), text, 0o600); err != nil {
			return err
		}
		return pc.Redirect("institutions/" + reporter)
	}
	author, err := h.Node.Author(pc.Context())
	if err != nil {
		return err
	}
	number := h.Tasks.Start(func(ctx context.Context, t *web.Task) (any, error) {
		return h.runConformance(ctx, t, pc.Locale, author, candidate)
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
	candidate usecase.AdmissionCandidate,
) (*admin.Conformance, error) {
	t.SetProgress(web.Progress{Text: l.Translate("Listing identifiers that are used only for the test.")})
	keys, err := h.Node.FreshKeyring(ctx)
	if err != nil {
		return nil, err
	}
	if _, err := admin.PublishConformance(ctx, author, keys); err != nil {
		return nil, err
	}
	t.SetProgress(web.Progress{Text: l.Translate("The institution's node is catching up.")})
	candidate.Patience = conformanceTimeout
	node, err := candidate.FindNode(ctx, h.Node)
	if err != nil {
		return nil, err
	}
	t.SetProgress(web.Progress{Text: l.Translate("Testing the institution's node.")})
	return candidate.Test(ctx, h.Node, node)
}

// conformanceView is the result of a conformance test.
type conformanceView struct {
	*admin.Conformance
	Reporter string
	File     string
}

func (h *Handlers) conformancePage(pc *web.Page) error {
	report, err := web.TaskResult[*admin.Conformance](pc, "task", "Conformance test")
	if report == nil || err != nil {
		return err
	}
	reporter := pc.PathValue("reporter")
	return pc.Render(http.StatusOK, "conformance.html", "Conformance test", "", &conformanceView{
		report,
		reporter,
		h.candidate(reporter).ReportPath(),
	})
}
