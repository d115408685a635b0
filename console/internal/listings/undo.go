package listings

import (
	"context"
	"fmt"
	"regexp"
	"strconv"
	"strings"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/internal/desk/trail"
	"github.com/risknet/risknet/risk"
)

func (h *Handlers) undoPage(pc *web.Page) error { return h.showUndo(pc, nil) }

func (h *Handlers) showUndo(pc *web.Page, formErr error) error {
	return pc.ShowConfirm(&web.ConfirmView{
		Title: "Undo an upload",
		Texts: []string{
			pc.Translate("An undo ends the listings that an upload has added, and restores those that it changed or lifted in the last 7 days. The proposal of the upload names its entries."),
		},
		Fields:     []web.Field{{Name: "range", Label: "Entries of the ledger", Value: pc.Input().Get("range"), Example: "51-57"}},
		ButtonText: pc.Translate("Propose it"),
		BackURL:    "listings",
	}, formErr)
}

var undoRange = regexp.MustCompile(`^(\d{1,10})-(\d{0,10})$`) // an interrupted import has no end

// submittedUndo plans the undo, and puts a range into the form that later changes cannot enter.
func (h *Handlers) submittedUndo(pc *web.Page) (*client.UndoPlan, error) {
	errRange := web.Errorf("range: is not a range of the ledger, such as 51-57; copy it from the proposal of the upload")
	match := undoRange.FindStringSubmatch(strings.TrimSpace(pc.PostForm.Get("range")))
	if match == nil {
		return nil, errRange
	}
	network, err := h.Node.Network(pc.Context())
	if err != nil {
		return nil, err
	}
	if network.Protocol < client.UndoProtocol {
		return nil, web.Errorf("range: the network cannot undo before protocol %d; take the listings back one by one", client.UndoProtocol)
	}
	r := client.UndoRange{To: network.Head.GetSize()}
	r.From, _ = strconv.ParseUint(match[1], 10, 64)
	if to, err := strconv.ParseUint(match[2], 10, 64); err == nil {
		r.To = min(r.To, to)
	}
	if r.To <= r.From {
		return nil, errRange
	}
	if r.Reporter, err = risk.ParseID(h.Node.Profile().Reporter); err != nil {
		return nil, err
	}
	pc.PostForm.Set("range", fmt.Sprintf("%d-%d", r.From, r.To))
	return h.Desk.Client.PlanUndo(pc.Context(), r, func(int) {})
}

func (h *Handlers) planUndo(pc *web.Page) (*web.Plan, error) {
	undo, err := h.submittedUndo(pc)
	if err != nil {
		return nil, err
	}
	if undo.Changes() == 0 {
		return nil, web.Errorf("range: has no change of yours that can still be undone; check the numbers")
	}
	plan := &web.Plan{Fields: []string{"range"}}
	plan.Add(pc.Translate("Entries of the ledger"), pc.PostForm.Get("range"))
	plan.Add(pc.Translate("New listings that end"), strconv.Itoa(undo.NewListings.Total()))
	plan.Add(pc.Translate("Listings that get their earlier content"), strconv.Itoa(undo.RevisedListings.Total()))
	plan.Add(pc.Translate("Lifted listings that return"), strconv.Itoa(undo.LiftedListings.Total()))
	plan.Add(pc.Translate("Listings that cannot be undone"), strconv.Itoa(len(undo.Refusals)))
	for _, upload := range undo.Imports[:min(len(undo.Imports), web.RowsPerPage)] {
		plan.Lines = append(plan.Lines, pc.Translate("Listings that were changed on %s: %d.", web.FormatTime(upload.At.UnixMilli()), upload.ChangedReports))
	}
	for _, later := range undo.ImportsToUndoFirst {
		plan.Lines = append(plan.Lines, pc.Translate("The entries %d-%d have changed the same listings again. Undo them first.", later.From, later.To))
	}
	if undo.Precision != undo.PrecisionAfter {
		plan.Add(pc.Translate("Weight of our reports"), fmt.Sprintf("%.1f%% → %.1f%%", float64(undo.Precision)/10, float64(undo.PrecisionAfter)/10))
	}
	return plan, nil
}

func (h *Handlers) undo(pc *web.Page) error {
	plan, err := h.submittedUndo(pc)
	if err != nil {
		return err
	}
	author, err := h.Node.Author(pc.Context())
	if err != nil {
		return err
	}
	run := func(ctx context.Context, _ *web.Task) (any, error) {
		return (&client.UndoRun{Sender: author}).Undo(ctx, plan, false)
	}
	h.Tasks.Get(pc.StartChange(run, undoDetails)).Wait(web.SlowDataTimeout)
	return pc.Redirect(web.ProposalsPath + "/" + pc.Proposal.ID)
}

func undoDetails(result any) trail.Details {
	r := result.(client.UndoResult)
	return trail.Details{"undone": strconv.Itoa(r.Ended + r.Restored + r.Reinstated), "not_undone": strconv.Itoa(len(r.Refusals))}
}
