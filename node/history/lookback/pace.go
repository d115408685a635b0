package lookback

import (
	"maps"
	"slices"
	"time"

	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/store"
)

// When a listing changes, the node searches the journal of past checks for the listing's token
// (hashed identifier). A bulk import changes so many listings that this search would starve the
// goroutine that applies the import. The node would fall behind and eventually mark every answer as
// stale.
//
// So during an import, the search pauses between steps. Tokens from small transactions are urgent.
// They are handled after each step, so that they do not wait for the import.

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

// endStep searches for the urgent tokens, and then pauses if an import is in progress.
func (p *pass) endStep() error {
	if p.isUrgent {
		return p.ctx.Err()
	}
	keys, isImporting := p.backlog.takeUrgent(p.Now())
	if len(keys) > 0 {
		urgent := p.newPass(p.ctx)
		urgent.isUrgent = true
		if err := urgent.searchTokens(keys); err != nil {
			return err
		}
	}
	if isImporting {
		env.Pause(p.ctx, min(importIdleTime, (importPauseFactor-1)*time.Since(p.stepStarted)))
	}
	if p.isDaily {
		if err := p.yieldDaily(); err != nil {
			return err
		}
	}
	p.stepStarted = time.Now()
	return p.ctx.Err()
}
