package client

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
)

// receiptGracePeriod is how long an interrupted import waits for outstanding receipts. Undoing the import
// requires the ledger positions (leaves) in those receipts.
const receiptGracePeriod = 2 * time.Second

// extendContext returns a context that outlives ctx by the given duration.
func extendContext(ctx context.Context, extra time.Duration) (context.Context, context.CancelFunc) {
	extended, cancel := context.WithCancel(context.WithoutCancel(ctx))
	stop := context.AfterFunc(ctx, func() {
		timer := time.AfterFunc(extra, cancel)
		context.AfterFunc(extended, func() { timer.Stop() })
	})
	return extended, func() {
		stop()
		cancel()
	}
}

// positionRecorder is a Sender that records the ledger position of each command, and whether the import
// changed any listing.
type positionRecorder struct {
	Sender
	run *importRun
}

func (r positionRecorder) Do(
	ctx context.Context, params risk.Params, items []risk.Item, bodies []risk.Body,
) (*apiv1.Receipt, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	sendCtx, stop := extendContext(ctx, receiptGracePeriod)
	defer stop()
	receipt, err := r.Sender.Do(sendCtx, r.run.withMark(params), items, bodies)
	r.run.mu.Lock()
	defer r.run.mu.Unlock()
	if err != nil {
		r.run.result.hasUnansweredCommand = r.run.result.hasUnansweredCommand || sendCtx.Err() != nil || retryable(err)
		return receipt, err
	}
	if params.Kind() == risk.KindExtend {
		r.run.ledgerSizeAfterExtend = max(r.run.ledgerSizeAfterExtend, receipt.Leaf+1)
		return receipt, nil
	}
	r.run.result.includeLedgerIndex(receipt.Leaf)
	if slices.ContainsFunc(receipt.Outcomes, r.run.canBeUndone) {
		r.run.result.CanUndo = true
		r.run.firstChange = min(receipt.Leaf, cmp.Or(r.run.firstChange, receipt.Leaf))
	}
	return receipt, nil
}

// finalResult returns the import's result, including the range of ledger entries that an undo would
// cover.
//
// An undo reverts the list to which the first change in the range belongs. If the range started
// too early, that could be someone else's list. So Extend commands, which only postpone expiry, may
// move the end of the range but never its start.
func (run *importRun) finalResult() ImportResult {
	result := run.result
	result.needsAllSources = result.Moved > 0 && !run.marksLedger && run.mayMoveAcrossOrigins()
	if run.ledgerSizeAfterExtend > result.Size {
		result.includeLedgerIndex(run.ledgerSizeAfterExtend - 1)
	}
	return result
}

// canBeUndone reports whether an undo can reverse an outcome.
func (run *importRun) canBeUndone(outcome *apiv1.Outcome) bool {
	switch outcome.Status {
	case risk.Extended.String():
		return run.SavesDates
	case risk.Created.String(),
		risk.CreatedAdditional.String(),
		risk.Revised.String(),
		risk.WasRenewed.String(),
		risk.Lifted.String():
		return true
	}
	return false
}

// An import of several commands marks each of them, and then its end; see [risk.EndImport]. The network
// can then tell an interrupted run from a completed import, so that one undo covers all runs.

// startMarking is called before the first command, as soon as the import may need more than one. A run
// repeats an interrupted one if it has the same origin, kind, list and code, as for [Importer.Sync], and
// begins with the same identifiers. The name alone would join branch-01.txt and branch-02.txt.
func (run *importRun) startMarking() {
	if !run.marksLedger {
		return
	}
	item := &run.Template.Item
	name := fmt.Sprintf(
		"%d %x %d %d %d %s", item.Origin.Kind, item.Origin.Ref[:], run.Template.Kind, item.List, item.Code, run.firstIdentifiers,
	)
	run.mu.Lock()
	defer run.mu.Unlock()
	run.importID = run.Keys.ring.Marks(name)[0] // keyed, because the ledger shows it
}

// identifyingRows is small, so that a file in which later lines were mended still counts as a repetition.
const identifyingRows = 3

func firstIdentifiersOf(rows *RowReader) string {
	var identifiers []string
	peeked := rows.Peek()
	for _, row := range peeked[:min(len(peeked), identifyingRows)] {
		for i, cell := range row.Cells {
			field := rows.Columns[i].Field
			if _, err := risk.ParseKind(field); err == nil || field == "value" {
				identifiers = append(identifiers, cell)
			}
		}
	}
	return fmt.Sprintf("%q", identifiers)
}

// withMark returns the parameters to send in place of params.
func (run *importRun) withMark(params risk.Params) risk.Params {
	if params.Kind() != risk.KindListings {
		return params
	}
	run.mu.Lock()
	defer run.mu.Unlock()
	return &risk.Listings{Import: run.importID, SavesDates: run.SavesDates}
}

// markEnd marks the end of the import, and extends its range to the interrupted runs before it.
func (run *importRun) markEnd(ctx context.Context) error {
	if run.importID.IsZero() {
		return nil
	}
	receipt, err := run.To.Do(ctx, &risk.EndImport{Import: run.importID}, nil, nil)
	if err != nil || len(receipt.Outcomes) != 1 || receipt.Outcomes[0].Status != risk.Noted.String() {
		return err
	}
	firstChange, err := risk.ParseItemID(receipt.Outcomes[0].Listing)
	if err != nil {
		return err
	}
	// Between a command that changed nothing and the first change, another import may have begun.
	run.result.From = min(firstChange.Leaf, cmp.Or(run.firstChange, firstChange.Leaf))
	run.result.CanUndo = true
	return nil
}
