package inbox

import (
	"context"
	"slices"
	"strconv"

	"google.golang.org/protobuf/proto"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/console/internal/tasks"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/console/trail"
	"github.com/risknet/risknet/internal/sys/loop"
	"github.com/risknet/risknet/jobs/usecase"
	"github.com/risknet/risknet/risk"
)

// manyResult is the result of an action on several entries.
type manyResult struct {
	changed       int
	takenByOthers int
	needAnswer    int
	warnings      usecase.Warnings
	err           error // of the entry at which the work has stopped
}

// handleMany takes, gives back or closes the chosen entries of the list in the URL.
func (h *Handlers) handleMany(pc *web.Page) error {
	form := pc.PostForm
	request := &apiv1.HandleEntryRequest{State: form.Get("state"), By: h.resolveUserName(form.Get("by"))}
	if request.State == "taken" && request.By == "" {
		return web.Errorf("by: required; colleagues see your name next to the tasks assigned to you")
	}
	entries, err := h.chosenEntries(pc)
	if err != nil {
		return err
	}
	var measure risk.Advice
	if request.State == "done" {
		request.Result = form.Get("result")
		if action := form.Get("action"); action != "" {
			if measure, err = risk.ParseAdvice(action); err != nil {
				return err
			}
		}
	}
	work := func(ctx context.Context, task *web.Task) (any, error) {
		defer h.ExpireCounts()
		result := &manyResult{}
		for i := 0; i < len(entries) && result.err == nil; i++ {
			task.SetProgress(web.Progress{Done: uint64(i), Total: uint64(len(entries))})
			h.handleOneOfMany(ctx, entries[i], proto.CloneOf(request), measure, result)
		}
		return result, nil
	}
	details := func(result any) trail.Details {
		return trail.Details{"chosen": strconv.Itoa(len(entries)), "changed": strconv.Itoa(result.(*manyResult).changed)}
	}
	return pc.Redirect(web.URL("inbox/many/"+strconv.Itoa(pc.StartChange(work, details)), pc.URL.Query()))
}

func (h *Handlers) chosenEntries(pc *web.Page) ([]*apiv1.InboxEntry, error) {
	entries, err := h.InboxEntries(pc.Context(), false)
	if err != nil {
		return nil, err
	}
	// "All" leaves out entries that are newer than the page or have changed, because nobody has seen them.
	newestShown, _ := strconv.ParseUint(pc.PostForm.Get("all_until"), 10, 64)
	if pc.PostForm.Has("all_until") && !haveTagOf(newestShown, entries) {
		return nil, web.Errorf("entry: this list came from another node or is out of date, so no task was changed; reload the inbox, then select the tasks again")
	}
	filter := pc.URL.Query().Get("what")
	entries = slices.DeleteFunc(entries, func(e *apiv1.InboxEntry) bool {
		isOneOfAll := pc.PostForm.Has("all_until") && e.Cursor <= newestShown && h.isInList(e, filter, false)
		return !isOneOfAll && !slices.Contains(pc.PostForm["entry"], e.Id)
	})
	if len(entries) == 0 {
		return nil, web.Errorf("entry: no open task is selected; select the tasks, then click the button")
	}
	return entries, nil
}

// haveTagOf reports whether the entries' cursors can be compared with cursor. After a failover, they cannot.
func haveTagOf(cursor uint64, entries []*apiv1.InboxEntry) bool {
	want, _ := loop.SplitCursor(cursor)
	for _, e := range entries {
		if tag, _ := loop.SplitCursor(e.Cursor); tag != want {
			return false
		}
	}
	return true
}

func (h *Handlers) handleOneOfMany(
	ctx context.Context, e *apiv1.InboxEntry, request *apiv1.HandleEntryRequest, measure risk.Advice, result *manyResult,
) {
	if tasks.IsColleagues(h.Session, e) {
		result.takenByOthers++
		return
	}
	if request.State == "done" && needsDecision(e) {
		result.needAnswer++
		return
	}
	request.Id = e.Id
	if !client.IsSharedEntry(e) {
		measure = 0
	}
	if !hasResult(e) {
		request.Result = ""
	}
	change := tasks.Change{Entry: e, Request: request, Measure: measure, Page: entryURL(e)}
	switch _, err := change.Apply(ctx, h.Session); {
	case err == nil:
		result.changed++
		if client.IsSharedEntry(e) {
			result.warnings = usecase.ConfirmationWarnings(request.Result)
		}
	case isChangedByColleague(err):
		result.takenByOthers++
	default:
		result.err = err
	}
}

func (h *Handlers) manyResultPage(pc *web.Page) error {
	result, err := web.TaskResult[*manyResult](pc, "number", "Inbox")
	if result == nil {
		return err
	}
	page := &View{Confirmation: pc.Translate("Tasks updated: %d.", result.changed), Error: pc.ExplainError(result.err)}
	if result.takenByOthers > 0 {
		page.Confirmation = pc.JoinSentences(page.Confirmation, pc.Translate("Skipped because they are assigned to colleagues: %d.", result.takenByOthers))
	}
	if result.needAnswer > 0 {
		page.Confirmation = pc.JoinSentences(page.Confirmation, pc.Translate("Still open until you respond on each task's page: %d.", result.needAnswer))
	}
	for _, line := range pc.WarningLines(result.warnings) {
		page.Confirmation = pc.JoinSentences(page.Confirmation, line)
	}
	return h.Show(pc, web.StatusOf(result.err), page)
}
