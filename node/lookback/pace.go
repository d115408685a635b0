package lookback

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/risknet/risknet/node/env"
	"github.com/risknet/risknet/store"
)

// An import changes so many listings that the search of the journal would run all the time. It would take the processor
// from the goroutine that applies the import. The node would fall behind, and at last answer every check with the stale
// advice. So while an import is applied, the search pauses between its steps. A single report must not wait for all
// that, so its tokens are searched for between the steps.

const (
	// maxUrgentChanges is the largest number of changed tokens in a transaction that is not taken for an import.
	maxUrgentChanges = 64
	// maxUrgent limits the tokens that wait for a search between two steps. Others wait for the next whole search.
	maxUrgent = 4096
	// importGap is the time after a large transaction in which more of them are expected.
	importGap = time.Second
	// importPauseFactor limits the search to a twentieth of the time during an import.
	importPauseFactor = 20
	// tokensPerStep and notesPerStep are the work between two pauses. Each takes about a millisecond.
	tokensPerStep = 64
	notesPerStep  = 256
)

// classify records whether a transaction belongs to an import. If it does not, its tokens are urgent.
func (b *backlog) classify(transaction *store.Cut, now time.Time) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if len(transaction.Linked)+len(transaction.Unlinked) > maxUrgentChanges {
		b.importAt = now
		return
	}
	for _, touched := range slices.Concat(transaction.Linked, transaction.Unlinked) {
		if b.urgent == nil {
			b.urgent = map[store.Key]struct{}{}
		}
		if len(b.urgent) < maxUrgent {
			b.urgent[touched.Key] = struct{}{}
		}
	}
}

// takeUrgent returns the urgent tokens and forgets them. It also reports whether an import is being applied.
func (b *backlog) takeUrgent(now time.Time) (keys []store.Key, isImporting bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	keys, b.urgent = slices.Collect(maps.Keys(b.urgent)), nil
	return keys, now.Sub(b.importAt).Abs() < importGap
}

// runStep runs one step of a search. Before it, it searches for the urgent tokens. After it, it pauses if an import is
// being applied.
func (k *Keeper) runStep(ctx context.Context, examine store.Examine, step func() error) error {
	started := time.Now()
	urgent, isImporting := k.backlog.takeUrgent(k.Now())
	if err := k.searchTokens(ctx, urgent, examine); err != nil {
		return err
	}
	if err := step(); err != nil {
		return err
	}
	if isImporting {
		env.Pause(ctx, min(importGap, (importPauseFactor-1)*time.Since(started)))
	}
	return ctx.Err()
}

func (k *Keeper) searchTokens(ctx context.Context, keys []store.Key, examine store.Examine) error {
	for _, key := range keys {
		if err := k.journal.SearchToken(ctx, key, examine); err != nil {
			return err
		}
	}
	return nil
}

// searchAll examines all notes that the journal has now. Later notes are examined when they are written.
func (k *Keeper) searchAll(ctx context.Context, examine store.Examine) error {
	ids := make([]uint64, 0, notesPerStep)
	for id, end := k.journal.NoteIDs(); id < end; {
		for ids = ids[:0]; id < end && len(ids) < notesPerStep; id++ {
			ids = append(ids, id)
		}
		if err := k.runStep(ctx, examine, func() error { return k.journal.SearchNotes(ids, examine) }); err != nil {
			return err
		}
	}
	return nil
}
