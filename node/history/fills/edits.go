package fills

import (
	"context"
	"slices"

	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/rules"
)

// keptDroppedMillis is how long the checkpoint of a dropped counter is kept. After a rollback, the log and the stored
// decisions add what has followed.
const keptDroppedMillis = 7 * day

// keepDropped notes the counters that no rule needs any more. The caller holds k.mu.
func (k *Keeper) keepDropped() {
	dropped := slices.Clone(k.manifest.Filled) // the rules may have changed while the node was down
	for id := range k.counters {
		dropped = append(dropped, id)
	}
	for _, id := range dropped {
		if c := k.counters[id]; (c == nil || c.rank == unwanted) && k.manifest.Dropped[id] == 0 && k.isSaved(id) {
			if k.manifest.Dropped == nil {
				k.manifest.Dropped = map[uint64]int64{}
			}
			k.manifest.Dropped[id] = k.now()
		}
	}
}

// Loss returns the period of its window that a new counter would lack, although the one that it replaces has it. from is
// not before until if there is none. The stored decisions have the new counter's own facts from factsSince on.
func (k *Keeper) Loss(ctx context.Context, r rules.Replacement, factsSince int64) (from, until int64, err error) {
	k.mu.Lock()
	old, existing, wasDropped := k.counters[r.Old.ID], k.counters[r.New.ID], k.manifest.Dropped[r.New.ID] != 0
	k.mu.Unlock()
	store := storeOf(old)
	if store == nil || wasDropped && k.isSaved(r.New.ID) {
		return 0, 0, nil
	}
	keptFrom := k.now()
	start := max(r.Old.Window.Start(keptFrom), r.New.Window.Start(keptFrom))
	if k.env.Config.Decisions.AreStored() {
		if keptFrom, err = k.Histories.CompleteSince(ctx, start); err != nil {
			return 0, 0, err
		}
	}
	from, until = store.Unrecorded(start, max(min(keptFrom, k.logSince()), factsSince))
	if beside := storeOf(existing); beside != nil { // it has run beside the old one
		until = min(until, beside.Since(0))
	}
	return from, until, nil
}

func storeOf(c *counter) *check.CounterStore {
	if c == nil {
		return nil
	}
	return c.Store()
}
