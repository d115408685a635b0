package audit

import (
	"context"
	"log/slog"
	"sync"

	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
)

var discardLogger = slog.New(slog.DiscardHandler)

// addBodies fetches the bodies for a batch of ledger entries (leaves) that starts at index first. A
// leaf holds a command with items such as listings. An item's content is called its body. The leaf
// contains only the body's hash, which is verified later, when the leaf is applied.
func (r *Replica) addBodies(ctx context.Context, first uint64, batch []store.Replayed) error {
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	var fetches sync.WaitGroup
	slots := make(chan struct{}, maxParallelFetches)
	for i := range batch {
		if !hasItems(batch[i].Leaf) {
			continue
		}
		slots <- struct{}{}
		fetches.Go(func() {
			defer func() { <-slots }()
			bodies, err := r.log.Bodies(ctx, first+uint64(i))
			if err != nil {
				stop(err)
			}
			batch[i].Bodies = bodies
		})
	}
	fetches.Wait()
	for i := range batch {
		r.Missing += countMissingBodies(&batch[i])
	}
	return context.Cause(ctx)
}

// countMissingBodies counts the bodies that were stored with a leaf and are now gone. It skips
// items that were refused or changed nothing, because their bodies were never stored.
func countMissingBodies(replayed *store.Replayed) (missing uint64) {
	leaf, err := risk.DecodeLeaf(replayed.Leaf)
	if err != nil || leaf.Refusal != risk.Accepted {
		return 0
	}
	for i, body := range replayed.Bodies {
		wasStored := i >= len(leaf.Outcomes)
		if !wasStored {
			status := leaf.Outcomes[i].Status
			wasStored = status == risk.Created || status == risk.CreatedAdditional || status == risk.Revised || status == risk.WasRenewed
		}
		if wasStored && body.Erased() {
			missing++
		}
	}
	return missing
}

// hasItems reports whether the command in a leaf has items. It returns false for a malformed leaf.
// The decoding error is reported later, when the leaf is applied.
func hasItems(leaf []byte) bool {
	l, err := risk.DecodeLeaf(leaf)
	if err != nil {
		return false
	}
	command, err := risk.DecodeCommand(l.Header)
	return err == nil && len(command.Items) > 0
}
