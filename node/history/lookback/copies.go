package lookback

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/risknet/risknet/node/serving/decisions"
	"github.com/risknet/risknet/store"
)

// The log also has the checks of the node's siblings, so every node raises the alerts of all payments. A copy arrives
// late, and is then examined like a late check. The alerts from before a journal began to watch were another
// journal's, and are not repeated.

const (
	// maxBlockLag is how much later a sibling may learn of an own block.
	maxBlockLag = 10 * time.Second
	// oldCopiesPause without old history means that all of it has arrived.
	oldCopiesPause = 5 * time.Second
)

// copyWatch holds the times, in Unix milliseconds, that say which copies need a search.
type copyWatch struct {
	blocksChangedAt atomic.Int64
	oldCopiedAt     atomic.Int64 // zero once a full search has covered them
	oldestDelayed   atomic.Int64 // see noteDelayed; zero without any
}

// noteDelayed records the time of a check that the search after a rule change may have missed.
func (c *copyWatch) noteDelayed(at int64) {
	for old := c.oldestDelayed.Load(); (old == 0 || at < old) && !c.oldestDelayed.CompareAndSwap(old, at); {
		old = c.oldestDelayed.Load()
	}
}

// beginWatching must precede the first call of Forget.
func (k *Keeper) beginWatching() error {
	if _, copies := k.journal.WatchedSince(); copies != 0 {
		return nil
	}
	own, now := int64(0), k.Now().UnixMilli()
	if isNew := k.journal.Forgotten() == 0 && k.journal.Cursor() == 0; isNew {
		own = now
	}
	return k.journal.BeginWatching(own, now)
}

// noteCopy is like [Keeper.Record] for a check that is copied in.
func (k *Keeper) noteCopy(at int64, ledgerSize uint64) {
	if at < k.Now().Add(-pollInterval).UnixMilli() {
		k.copies.noteDelayed(at)
	}
	switch _, since := k.journal.WatchedSince(); {
	case at < since:
		k.copies.oldCopiedAt.Store(k.Now().UnixMilli())
	case ledgerSize < k.backlog.searchedSize.Load(), at < k.copies.blocksChangedAt.Load()+maxBlockLag.Milliseconds():
		k.backlog.addLateCheck(at)
	}
}

// areOldCopiesDue reports whether old history awaits a full search, which yields to checks and to new alerts.
func (k *Keeper) areOldCopiesDue() bool {
	at := k.copies.oldCopiedAt.Load()
	return at != 0 && k.Now().Sub(time.UnixMilli(at)).Abs() > oldCopiesPause
}

// searchOldCopies runs that search if it is due. An interrupted search stays due.
func (k *Keeper) searchOldCopies(ctx context.Context) error {
	at := k.copies.oldCopiedAt.Load()
	if !k.areOldCopiesDue() {
		return nil
	}
	err := k.searchDaily(ctx)
	if err == nil {
		k.copies.oldCopiedAt.CompareAndSwap(at, 0)
	}
	return err
}

// wasRaisedElsewhere reports whether an alert is about a change and a check from before the journal began to watch.
// A stored note has no check id, and knows its alerts.
func (k *Keeper) wasRaisedElsewhere(note *store.PaymentNote, changedAt int64) bool {
	own, since := k.journal.WatchedSince()
	if decisions.ID(note.Check).Node() == decisions.NodeIDPrefixOf(k.ID) {
		since = own
	}
	return note.Check != [16]byte{} && max(note.At, changedAt) < since
}
