package listings

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"strconv"
	"strings"

	"github.com/risknet/risknet/explain"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/console/internal/signing"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/internal/desk/trail"
	"github.com/risknet/risknet/risk"
)

// undoRequest is the form of an undo. Only the hub can name another reporter, and suspend or resume.
type undoRequest struct {
	client.UndoRange
	node *client.Client
}

func (r *undoRequest) rangeText() string { return fmt.Sprintf("%d-%d", r.From, r.To) }

// maxPreviewedEntries are about 100,000 listings. A preview takes as long as its undo, and a wrong list
// stays in force meanwhile.
const maxPreviewedEntries = 200

var undoRange = regexp.MustCompile(`^(\d{1,10})-(\d{0,10})$`) // an interrupted import has no end

var errUndoRange = web.Errorf("range: is not a range of the ledger, such as 51-57; choose the upload under Our listings")

// readUndoRequest returns a range that later changes cannot enter.
func (h *Handlers) readUndoRequest(pc *web.Page) (r *undoRequest, err error) {
	match := undoRange.FindStringSubmatch(strings.TrimSpace(pc.Input().Get("range")))
	if match == nil {
		return nil, errUndoRange
	}
	r = &undoRequest{}
	if r.node, err = h.Client(); err != nil {
		return nil, err
	}
	network, err := h.Node.Network(pc.Context())
	if err != nil {
		return nil, err
	}
	if network.Protocol < client.UndoProtocol {
		return nil, web.Errorf("range: the network cannot undo before protocol %d; take the listings back one by one", client.UndoProtocol)
	}
	r.From, _ = strconv.ParseUint(match[1], 10, 64)
	r.To = network.Head.GetSize()
	if to, err := strconv.ParseUint(match[2], 10, 64); err == nil {
		r.To = min(r.To, to)
	}
	if r.To <= r.From {
		return nil, errUndoRange
	}
	r.SkipsPreview = r.To-r.From > maxPreviewedEntries
	reporter := h.Node.Profile().Reporter
	if other := pc.Input().Get("reporter"); other != "" && other != reporter && h.Role == web.RoleHub {
		reporter, r.ByHub = other, true
	}
	r.Reporter, err = risk.ParseID(reporter)
	return r, err
}

func (r *undoRequest) plan(ctx context.Context, l web.Locale, task *web.Task) (*client.UndoPlan, error) {
	text := l.Translate("The listings of the upload are being read.")
	return r.node.PlanUndo(ctx, r.UndoRange, func(count int) { task.SetProgress(web.Progress{Text: text, Done: uint64(count)}) })
}

// undoTask is the result of a preview, or with Result, of an undo.
type undoTask struct {
	request *undoRequest
	Undo    *client.UndoPlan
	Result  *client.UndoResult
	Act     string
}

// undoPage starts a preview, which changes nothing.
func (h *Handlers) undoPage(pc *web.Page) error {
	if !pc.URL.Query().Has("range") {
		return pc.Redirect("listings?view=" + uploadsView)
	}
	request, err := h.readUndoRequest(pc)
	if err != nil {
		return err
	}
	number := h.Tasks.Start(func(ctx context.Context, task *web.Task) (any, error) {
		plan, err := request.plan(ctx, pc.Locale, task)
		return &undoTask{request: request, Undo: plan}, err
	})
	return pc.Redirect("undo/" + strconv.Itoa(number))
}

type undoView struct {
	*undoTask
	Plan                     *web.Plan
	Range, Reporter, BackURL string
	OtherName                string // set if the hub acts on another institution's upload
}

func (h *Handlers) undoTaskPage(pc *web.Page) error {
	task, err := web.TaskResult[*undoTask](pc, "number", "Undo an upload")
	if task == nil {
		return err
	}
	page := undoView{undoTask: task, Plan: describeUndo(pc, task.Undo), Range: task.request.rangeText()}
	page.BackURL = "listings?view=" + uploadsView
	if task.request.ByHub {
		page.Reporter = task.request.Reporter.String()
		page.OtherName = h.otherReporterName(pc, &apiv1.FindListingsRequest{Reporter: page.Reporter})
		page.BackURL += "&reporter=" + page.Reporter
	}
	return pc.Render(http.StatusOK, "undo.html", "Undo an upload", "", page)
}

func (h *Handlers) planUndo(pc *web.Page) (*web.Plan, error) {
	request, err := h.readUndoRequest(pc)
	if err != nil {
		return nil, err
	}
	pc.PostForm.Set("range", request.rangeText())
	undo, err := request.node.PlanUndo(pc.Context(), request.UndoRange, nil)
	if err != nil {
		return nil, err
	}
	if undo.Changes() == 0 {
		return nil, web.Errorf("range: has no change of yours that can still be undone; check the numbers")
	}
	return describeUndo(pc, undo), nil
}

func describeUndo(pc *web.Page, undo *client.UndoPlan) *web.Plan {
	plan := &web.Plan{Fields: []string{"range"}}
	plan.Add(pc.Translate("New listings that end"), strconv.Itoa(undo.NewListings.Total()))
	plan.Add(pc.Translate("Listings that get their earlier content"), strconv.Itoa(undo.RevisedListings.Total()))
	plan.Add(pc.Translate("Lifted listings that return"), strconv.Itoa(undo.LiftedListings.Total()))
	if undo.IsEstimate {
		plan.Lines = []string{pc.Translate("No node has tried this undo, so it may do less than these numbers say.")}
	} else {
		plan.Add(pc.Translate("Listings that cannot be undone"), strconv.Itoa(len(undo.Refusals)))
	}
	plan.Add(pc.Translate("Entries of the ledger"), fmt.Sprintf("%d-%d", undo.From, undo.To))
	for _, upload := range undo.Imports[:min(len(undo.Imports), web.RowsPerPage)] {
		plan.Lines = append(plan.Lines, pc.Translate("Listings that were changed on %s: %d.", web.FormatTime(upload.At.UnixMilli()), upload.ChangedReports))
	}
	for _, later := range undo.ImportsToUndoFirst {
		plan.Lines = append(plan.Lines, pc.Translate("The upload of %s has changed the same listings again. Undo it first.", web.FormatTime(later.At.UnixMilli())))
	}
	if undo.RepeatedReports > 0 {
		plan.Lines = append(plan.Lines, pc.Translate("A later upload has repeated %d of them. They end too; if that upload was right, send it again afterwards.", undo.RepeatedReports))
	}
	if undo.Precision != undo.PrecisionAfter {
		plan.Add(pc.Translate("Weight of its reports"), fmt.Sprintf("%.1f%% → %.1f%%", float64(undo.Precision)/10, float64(undo.PrecisionAfter)/10))
	}
	if undo.Silenced > 0 {
		plan.Lines = append(plan.Lines, pc.Translate("Other listings that stop no payment with the lower weight: %d.", undo.Silenced))
	}
	return plan
}

var suspensionActs = map[string]risk.ItemOp{"suspend": risk.ItemSuspend, "resume": risk.ItemResume}

func (h *Handlers) undo(pc *web.Page) error {
	request, err := h.readUndoRequest(pc)
	if err != nil {
		return err
	}
	act := pc.PostForm.Get("act")
	op, isSuspension := suspensionActs[act]
	if request.ByHub && !isSuspension {
		return h.draftUndo(pc, request)
	}
	author, err := h.Node.Author(pc.Context())
	if err != nil {
		return err
	}
	request.SkipsPreview = true // the undo itself finds the changes that cannot be undone
	work := func(ctx context.Context, task *web.Task) (_ any, err error) {
		out := &undoTask{request: request, Result: &client.UndoResult{}, Act: act}
		if out.Undo, err = request.plan(ctx, pc.Locale, task); err != nil {
			return out, err
		}
		run := &client.UndoRun{Sender: author}
		run.Progress = func(done int) {
			task.SetProgress(web.Progress{Done: uint64(done), Total: uint64(max(done, out.Undo.Changes()))})
		}
		if isSuspension {
			*out.Result, err = run.Suspend(ctx, out.Undo, op, "")
		} else {
			*out.Result, err = run.Undo(ctx, out.Undo, false)
		}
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
func (h *Handlers) draftUndo(pc *web.Page, request *undoRequest) error {
	plan, err := request.node.PlanUndo(pc.Context(), request.UndoRange, nil)
	if err != nil {
		return err
	}
	pc.PostForm.Set("why", pc.Translate("Undo all %s", explain.FormatNumber(plan.Changes()))) // the draft has several commands
	resultURL := web.URL("listings", url.Values{"view": {uploadsView}, "reporter": {request.Reporter.String()}})
	return h.signing.SubmitCommand(pc, &signing.Command{NeedsQuorum: true, ResultURL: resultURL}, func(author *client.Author) error {
		_, err := (&client.UndoRun{Sender: author}).Undo(pc.Context(), plan, false)
		return err
	})
}

// Changed returns the number of reports that the task has changed.
func (t *undoTask) Changed() int { return t.Result.Ended + t.Result.Restored + t.Result.Reinstated }

func undoDetails(result any) trail.Details {
	task := result.(*undoTask)
	return trail.Details{"undone": strconv.Itoa(task.Changed()), "not_undone": strconv.Itoa(len(task.Result.Refusals))}
}
