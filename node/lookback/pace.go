package lookback

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/risknet/risknet/node/env"
	"github.com/risknet/risknet/store"
)

// When a listing changes, the node searches the journal of past checks for the listing's token
// (hashed identifier). A bulk import changes so many listings that this search would starve the
// goroutine that applies the import. The node would fall behind and eventually mark every answer as
// stale.
//
// So during an import, the search pauses between steps. Tokens from small transactions are urgent.
// They are handled before each step, so that they do not wait for the import.

const (
	// maxUrgentChanges is the maximum number of tokens that a transaction can change without
	// counting as an import.
	maxUrgentChanges = 64
	// maxUrgentTokens caps the urgent set. Any excess waits for the regular search.
	maxUrgentTokens = 4096
	// importIdleTime is the time without large transactions after which an import counts as finished.
	importIdleTime = time.Second
	// importPauseFactor limits the search to 1/20 of the wall time during an import.
	importPauseFactor = 20
	// tokensPerStep and notesPerStep are the sizes of one step, which takes about a millisecond.
	tokensPerStep = 64
	notesPerStep  = 256
)

// classifyTransaction records a large transaction as import activity, and marks the tokens of a small
// transaction as urgent. tx.Linked holds the tokens with a new or changed listing, and tx.Unlinked
// holds the tokens that lost a listing.
func (b *backlog) classifyTransaction(tx *store.TransactionChanges, now time.Time) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if len(tx.Linked)+len(tx.Unlinked) > maxUrgentChanges {
		b.lastImportAt = now
		return
	}
	for _, change := range slices.Concat(tx.Linked, tx.Unlinked) {
		if b.urgent == nil {
			b.urgent = map[store.Key]struct{}{}
		}
		if len(b.urgent) < maxUrgentTokens {
			b.urgent[change.Key] = struct{}{}
		}
	}
}

// takeUrgent returns and clears the urgent tokens. It also reports whether an import is in
// progress.
func (b *backlog) takeUrgent(now time.Time) (keys []store.Key, isImporting bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	keys, b.urgent = slices.Collect(maps.Keys(b.urgent)), nil
	return keys, now.Sub(b.lastImportAt).Abs() < importIdleTime
}

// runStep searches for the urgent tokens, runs step, and then pauses if an import is in progress.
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
		env.Pause(ctx, min(importIdleTime, (importPauseFactor-1)*time.Since(started)))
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

// searchAll examines all notes (recorded checks) currently in the journal. Later notes are examined
// as they are written.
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
