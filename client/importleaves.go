package client

import (
	"context"
	"slices"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
)

// receiptWait is the time to wait for outstanding receipts after an interruption. Each receipt has the
// position of its command in the ledger (its leaf). Without these positions, an import cannot be undone.
const receiptWait = 2 * time.Second

// extendContext returns a context that ends a given time after ctx.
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

// leafRecorder sends the commands of an import. It records their positions in the ledger. It also records whether
// the import has changed any listing.
type leafRecorder struct {
	Sender
	run *importRun
}

func (n leafRecorder) Do(ctx context.Context, params risk.Params, items []risk.Item, bodies []risk.Body) (*apiv1.Receipt, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	sendCtx, stop := extendContext(ctx, receiptWait)
	defer stop()
	receipt, err := n.Sender.Do(sendCtx, params, items, bodies)
	n.run.mu.Lock()
	defer n.run.mu.Unlock()
	if err != nil {
		n.run.result.unanswered = n.run.result.unanswered || sendCtx.Err() != nil || retryable(err)
		return receipt, err
	}
	if params.Kind() == risk.KindExtend {
		n.run.extendedSize = max(n.run.extendedSize, receipt.Leaf+1)
		return receipt, nil
	}
	n.run.result.addLeaf(receipt.Leaf)
	n.run.result.CanUndo = n.run.result.CanUndo || slices.ContainsFunc(receipt.Outcomes, canBeUndone)
	return receipt, nil
}

// finalResult returns the result with a size that includes the extensions. Its first leaf leaves them out, because an
// undo takes the source of the first change in its range, and a colleague may report something during the extensions.
func (run *importRun) finalResult() ImportResult {
	result := run.result
	if run.extendedSize > result.Size {
		result.addLeaf(run.extendedSize - 1)
	}
	return result
}

// canBeUndone reports whether an undo can reverse the outcome of a command for a listing. It returns false if the
// listing only got a later expiry, because its content is still the same.
func canBeUndone(out *apiv1.Outcome) bool {
	switch out.Status {
	case risk.Created.String(), risk.CreatedBeside.String(), risk.Revised.String(), risk.WasRenewed.String(), risk.Lifted.String():
		return true
	}
	return false
}
