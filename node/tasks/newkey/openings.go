package newkey

import (
	"context"
	"time"

	"github.com/risknet/risknet/node/base/importrun"
	"github.com/risknet/risknet/risk"
)

// opening says when an epoch was opened. The state does not have that time, so it is read from the ledger.
type opening struct {
	epoch   risk.Epoch
	at      int64 // Unix milliseconds; the epoch was not opened later
	isFinal bool  // at is exact, or too long ago to matter
}

// longestReach is more than any rule looks back.
const longestReach = 31 * 24 * time.Hour

func (k *Keeper) findOpenings(ctx context.Context) (err error) {
	oldest, newest := k.openings()
	if newest, err = k.findOpening(ctx, newest); err != nil {
		return err
	}
	if oldest.epoch == newest.epoch {
		oldest = newest
	} else if oldest, err = k.findOpening(ctx, oldest); err != nil {
		return err
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	if oldest.epoch == k.oldest.epoch && newest.epoch == k.newest.epoch {
		k.setOpenings(oldest, newest)
	}
	return nil
}

// findOpening reads the ledger backwards from the last change of keys or scopes. The result is not final if the node
// lacks a leaf, as it does while it fetches the ledger after a rebuild.
func (k *Keeper) findOpening(ctx context.Context, o opening) (opening, error) {
	if o.isFinal {
		return o, nil
	}
	scopes, err := k.State.Scopes()
	if err != nil {
		return o, err
	}
	longAgo := k.Now().Add(-longestReach).UnixMilli()
	for size := min(scopes.Since+1, k.State.Head().Size); size > 0 && !o.isFinal && ctx.Err() == nil; size-- {
		leaf, command, err := importrun.Read(k.State, size-1)
		if leaf == nil {
			return o, err
		}
		if leaf.Refusal != risk.Accepted {
			continue
		}
		open, isOpen := command.Params.(*risk.OpenEpoch)
		o.at = leaf.At
		o.isFinal = isOpen && open.Epoch == o.epoch || leaf.At < longAgo
	}
	return o, ctx.Err()
}
