package client

import (
	"context"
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

func (r positionRecorder) Do(ctx context.Context, params risk.Params, items []risk.Item, bodies []risk.Body) (*apiv1.Receipt, error) {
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
	r.run.result.CanUndo = r.run.result.CanUndo || slices.ContainsFunc(receipt.Outcomes, canBeUndone)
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
	protocol := run.codeTableChoice.protocol // zero without PrepareImport
	result.CoversInterruptedRuns = run.marksLedger
	result.LacksUndo = protocol != 0 && protocol < UndoProtocol
	if run.ledgerSizeAfterExtend > result.Size {
		result.includeLedgerIndex(run.ledgerSizeAfterExtend - 1)
	}
	return result
}

// canBeUndone reports whether an undo can reverse an outcome. Merely extending the expiry does not
// count.
func canBeUndone(outcome *apiv1.Outcome) bool {
	switch outcome.Status {
	case risk.Created.String(), risk.CreatedAdditional.String(), risk.Revised.String(), risk.WasRenewed.String(), risk.Lifted.String():
		return true
	}
	return false
}
