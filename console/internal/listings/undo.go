package listings

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/console/internal/signing"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/console/trail"
	"github.com/risknet/risknet/jobs/explain"
	"github.com/risknet/risknet/jobs/usecase"
)

// maxPreviewedEntries are about 100,000 listings. A wrong list stays in force during its preview.
const maxPreviewedEntries = 200

var undoActions = map[string]usecase.UndoAction{"suspend": usecase.UndoSuspend, "resume": usecase.UndoResume}

func (h *Handlers) readUndo(pc *web.Page) (request usecase.Undo, err error) {
	request = usecase.Undo{Reporter: pc.Input().Get("reporter"), MaxPreviewedEntries: maxPreviewedEntries}
	request.Action = undoActions[pc.PostForm.Get("act")]
	isForeign := request.Reporter != "" && request.Reporter != h.Node.Profile().Reporter
	request.ForDraft = isForeign && !request.Action.IsSuspension() // it takes several keys of the hub
	request.From, request.To, err = usecase.ParseUndoRange(pc.Input().Get("range"))
	return request, err
}

// findUndo plans the undo. task may be nil.
func (h *Handlers) findUndo(ctx context.Context, l web.Locale, request usecase.Undo, task *web.Task) (*usecase.UndoPlan, error) {
	node, err := h.Client()
	if err != nil {
		return nil, err
	}
	text := l.Translate("Reading the upload's listings.")
	return request.Plan(ctx, node, func(found int) {
		if task != nil {
			task.SetProgress(web.Progress{Text: text, Done: uint64(found)})
		}
	})
}

// undoTask is the result of a preview, or with Result, of an undo.
type undoTask struct {
	Undo   *usecase.UndoPlan
	Result *usecase.UndoResult
	Act    string
}

// undoPage starts a preview, which changes nothing.
func (h *Handlers) undoPage(pc *web.Page) error {
	if !pc.URL.Query().Has("range") {
		return pc.Redirect("listings?view=" + uploadsView)
	}
	request, err := h.readUndo(pc)
	if err != nil {
		return err
	}
	number := h.Tasks.Start(func(ctx context.Context, task *web.Task) (any, error) {
		plan, err := h.findUndo(ctx, pc.Locale, request, task)
		return &undoTask{Undo: plan}, err
	})
	return pc.Redirect("undo/" + strconv.Itoa(number))
}

type undoView struct {
	*undoTask
	Plan              *web.Plan
	Skips             []string // of the Result
	Reporter, BackURL string
	OtherName         string // set if the hub acts on another institution's upload
}

func (h *Handlers) undoTaskPage(pc *web.Page) error {
	task, err := web.TaskResult[*undoTask](pc, "number", "Undo an upload")
	if task == nil {
		return err
	}
	page := undoView{undoTask: task, Plan: describeUndo(pc, task.Undo)}
	page.BackURL = "listings?view=" + uploadsView
	if task.Result != nil {
		page.Skips = pc.WarningLines(slices.Concat(task.Undo.Skips, task.Result.Skips))
	}
	if task.Undo.IsForeign {
		page.Reporter = task.Undo.Reporter.String()
		page.OtherName = h.otherReporterName(pc, &apiv1.FindListingsRequest{Reporter: page.Reporter})
		page.BackURL += "&reporter=" + page.Reporter
	}
	return pc.Render(http.StatusOK, "undo.html", "Undo an upload", "", page)
}

func (h *Handlers) planUndo(pc *web.Page) (*web.Plan, error) {
	request, err := h.readUndo(pc)
	if err != nil {
		return nil, err
	}
	undo, err := h.findUndo(pc.Context(), pc.Locale, request, nil)
	switch {
	case err != nil:
		return nil, err
	case undo.Count == 0 || undo.IsForeign || undo.Action != usecase.UndoRevert: // a proposal keeps only the range
		return nil, web.Errorf("range: contains none of your changes that can still be undone; check the numbers")
	}
	pc.PostForm.Set("range", undo.Range())
	return describeUndo(pc, undo), nil
}

func describeUndo(pc *web.Page, undo *usecase.UndoPlan) *web.Plan {
	plan := &web.Plan{Fields: []string{"range"}, Lines: pc.WarningLines(slices.Concat(undo.Warnings, undo.Skips))}
	plan.Add(pc.Translate("New listings to be undone"), strconv.Itoa(undo.NewListings.Total()))
	plan.Add(pc.Translate("Listings to be reverted"), strconv.Itoa(undo.RevisedListings.Total()))
	plan.Add(pc.Translate("Lifted listings to be reinstated"), strconv.Itoa(undo.LiftedListings.Total()))
	if !undo.IsEstimate {
		plan.Add(pc.Translate("Listings that cannot be undone"), strconv.Itoa(len(undo.Refusals)))
	}
	plan.Add(pc.Translate("Ledger entries"), undo.Range())
	for _, upload := range undo.Imports[:min(len(undo.Imports), web.RowsPerPage)] {
		plan.Lines = append(plan.Lines, pc.Translate("Listings changed on %s: %d.", web.FormatTime(upload.At.UnixMilli()), upload.ChangedReports))
	}
	for _, later := range undo.ImportsToUndoFirst {
		plan.Lines = append(plan.Lines, pc.Translate("The upload of %s changed the same listings again. Undo it first.", web.FormatTime(later.At.UnixMilli())))
	}
	if undo.RepeatedReports > 0 {
		plan.Lines = append(plan.Lines, pc.Translate("A later upload repeated %d of them. These will also end; if that upload was correct, send it again afterward.", undo.RepeatedReports))
	}
	if undo.Precision != undo.PrecisionAfter {
		plan.Add(pc.Translate("Weight of the reporter"), fmt.Sprintf("%.1f%% → %.1f%%", float64(undo.Precision)/10, float64(undo.PrecisionAfter)/10))
	}
	if undo.Silenced > 0 {
		plan.Lines = append(plan.Lines, pc.Translate("Other listings that will no longer stop payments at the lower weight: %d.", undo.Silenced))
	}
	return plan
}

func (h *Handlers) undo(pc *web.Page) error {
	request, err := h.readUndo(pc)
	if err != nil {
		return err
	}
	if request.ForDraft {
		return h.draftUndo(pc, request)
	}
	author, err := h.Node.Author(pc.Context())
	if err != nil {
		return err
	}
	request.SkipsPreview = true // the undo itself finds the changes that cannot be undone
	out := &undoTask{Result: &usecase.UndoResult{}, Act: pc.PostForm.Get("act")}
	work := func(ctx context.Context, task *web.Task) (_ any, err error) {
		if out.Undo, err = h.findUndo(ctx, pc.Locale, request, task); err != nil {
			return out, err
		}
		*out.Result, err = out.Undo.Apply(ctx, author, func(done int) {
			task.SetProgress(web.Progress{Done: uint64(done), Total: uint64(max(done, out.Undo.Count))})
		})
		return out, err
	}
	number := pc.StartChange(work, undoDetails)
	if pc.Proposal == nil {
		return pc.Redirect("undo/" + strconv.Itoa(number))
	}
	h.Tasks.Get(number).Wait(web.SlowDataTimeout)
	return pc.Redirect(web.ProposalsPath + "/" + pc.Proposal.ID)
}

// draftUndo is for another institution's upload, which takes several keys of the hub.
func (h *Handlers) draftUndo(pc *web.Page, request usecase.Undo) error {
	plan, err := h.findUndo(pc.Context(), pc.Locale, request, nil)
	if err != nil {
		return err
	}
	pc.PostForm.Set("why", pc.Translate("Undo all %s", explain.FormatNumber(plan.Changes()))) // the draft has several commands
	resultURL := web.URL("listings", url.Values{"view": {uploadsView}, "reporter": {plan.Reporter.String()}})
	return h.signing.SubmitCommand(pc, &signing.Command{NeedsQuorum: true, ResultURL: resultURL}, func(author *client.Author) error {
		_, err := plan.Apply(pc.Context(), author, nil)
		return err
	})
}

// Changed returns the number of reports that the task has changed.
func (t *undoTask) Changed() int { return t.Result.Ended + t.Result.Restored + t.Result.Reinstated }

func undoDetails(result any) trail.Details {
	task := result.(*undoTask)
	return trail.Details{"undone": strconv.Itoa(task.Changed()), "not_undone": strconv.Itoa(len(task.Result.Refusals))}
}
