package lookback

import (
	"context"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/risknet/risknet/internal/sys/loop"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/node/serving/checklog"
	"github.com/risknet/risknet/store"
)

// backlog holds the tokens whose listings have changed since the last search.
type backlog struct {
	mu         sync.Mutex
	keys       map[store.Key]struct{}
	examineAll bool          // too many changes to track; examine all notes
	ledgerSize uint64        // ledger size after the backlog's last change
	wake       chan struct{} // capacity 1; wakes searchChanges

	urgent       map[store.Key]struct{} // tokens changed outside of bulk imports; searched first
	lastImportAt time.Time              // time of the last import transaction

	// A check is late if it reaches the log after a search began for a change that the check did not see.
	searchedSize     atomic.Uint64 // ledger size when the last search began
	lateFrom, lateTo int64         // the late checks are in this range of Unix ms; lateTo is 0 without any
}

func (b *backlog) addLateCheck(at int64) {
	b.mu.Lock()
	if b.lateTo == 0 || at < b.lateFrom {
		b.lateFrom = at
	}
	b.lateTo = max(b.lateTo, at+1)
	b.mu.Unlock()
	b.add(0, false)
}

func (b *backlog) hasLateChecks() bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.lateTo != 0
}

func (b *backlog) takeLateChecks() checklog.Search {
	b.mu.Lock()
	defer b.mu.Unlock()
	late := checklog.Search{From: b.lateFrom, To: b.lateTo}
	b.lateTo = 0
	return late
}

// maxBacklog is the maximum number of tokens to search for individually. Beyond that, one pass over
// the whole journal is cheaper.
const maxBacklog = 1 << 16

// add adds changed tokens, or requests a full search if examineAll is set. It is called while
// commands are applied, so it never waits for a search.
func (b *backlog) add(size uint64, examineAll bool, changeLists ...[]store.TokenChange) {
	b.mu.Lock()
	for _, changes := range changeLists {
		if !b.examineAll && !examineAll {
			b.addKeys(changes)
		}
	}
	if b.examineAll = b.examineAll || examineAll; b.examineAll {
		b.keys = nil
	}
	b.ledgerSize = max(b.ledgerSize, size)
	b.mu.Unlock()
	select {
	case b.wake <- struct{}{}:
	default: // a signal is pending
	}
}

func (b *backlog) addKeys(changes []store.TokenChange) {
	if b.keys == nil {
		b.keys = make(map[store.Key]struct{}, len(changes))
	}
	for i := range changes {
		b.keys[changes[i].Key] = struct{}{}
	}
	b.examineAll = len(b.keys) > maxBacklog
}

// take returns the backlog and empties it.
func (b *backlog) take() (keys map[store.Key]struct{}, examineAll bool, size uint64) {
	b.mu.Lock()
	defer b.mu.Unlock()
	keys, examineAll = b.keys, b.examineAll
	b.keys, b.examineAll = nil, false
	if !examineAll && len(keys) <= tokensPerStep {
		b.urgent = nil // the first search step covers them anyway
	}
	b.searchedSize.Store(b.ledgerSize)
	return keys, examineAll, b.ledgerSize
}

// HandleTransaction adds the changes of a transaction to the backlog. Changes to the policy or to the set of
// protected subjects can affect any listing's advice, so they trigger a full search.
func (k *Keeper) HandleTransaction(tx *store.TransactionChanges) {
	if k != nil {
		k.backlog.classifyTransaction(tx, k.Now())
		k.backlog.add(tx.Head.Size, tx.PolicyChanged || tx.ProtectionsChanged, tx.Linked, tx.Unlinked)
	}
}

// Resume resumes the journal search at the given ledger size. If the journal's cursor differs from
// that size, Resume requests a full search.
//
// The two differ after a crash or a snapshot restore, when the node cannot know which listings changed.
func (k *Keeper) Resume(size uint64) {
	if k != nil {
		k.backlog.add(size, k.journal.Cursor() != size)
	}
}

const (
	// fullSearchInterval is the time between periodic full searches. They are needed because
	// some listings take effect on a date, without any command.
	fullSearchInterval = 24 * time.Hour
	// searchDelay batches changes, and lets the other nodes apply a new listing first. Protecting
	// new payments is more urgent than finding old payments.
	searchDelay = 25 * time.Millisecond
	// searchRetryDelay is the pause after a failed search.
	searchRetryDelay = 10 * time.Second
)

// searchChanges processes the backlog until ctx is done. It waits while the node's data is stale,
// because a node that is catching up would alert on changes that have since been reverted.
func (k *Keeper) searchChanges(ctx context.Context) {
	schedule := loop.Schedule{Every: fullSearchInterval, WaitFirst: true, Wake: k.backlog.wake}
	for cause := range schedule.Rounds(ctx) {
		if cause == loop.Woken && !env.Pause(ctx, searchDelay) {
			return
		}
		if !k.awaitCurrentData(ctx) {
			return
		}
		keys, examineAll, size := k.backlog.take()
		err := k.search(ctx, keys, examineAll, size)
		if err == nil && cause == loop.Due && !examineAll {
			err = k.searchDaily(ctx)
		}
		if err == nil {
			err = k.searchOldCopies(ctx)
		}
		if err != nil && ctx.Err() == nil {
			k.Log.Error("alarm", "error", err)
			if !env.Pause(ctx, searchRetryDelay) {
				return
			}
			k.backlog.add(size, true)
		}
	}
}

// awaitCurrentData waits until the node is neither stale nor read-only. It returns false if ctx is done first.
func (k *Keeper) awaitCurrentData(ctx context.Context) bool {
	for k.checker.Age() > k.Config.Stale.MaxAge || k.writeError() != nil {
		if !env.Pause(ctx, k.Config.Stale.AskEvery) {
			return false
		}
	}
	return true
}

// search examines the late checks, and the payments with the given tokens or all payments. Then it advances the
// journal's cursor to the given ledger size. If we crash midway, the cursor lags and the next start
// examines all payments. Existing alerts are not repeated.
func (k *Keeper) search(ctx context.Context, keys map[store.Key]struct{}, examineAll bool, size uint64) error {
	p := k.newPass(ctx)
	if err := p.searchTokens(slices.Collect(maps.Keys(keys))); err != nil {
		return err
	}
	if examineAll {
		if err := p.searchAll(); err != nil {
			return err
		}
	}
	if late := k.backlog.takeLateChecks(); late.To != 0 {
		if err := p.searchLog(late); err != nil {
			k.backlog.addLateCheck(late.From) // so that the next start searches everything
			return err
		}
	}
	if err := p.searchEndedMoves(); err != nil {
		return err
	}
	k.reviewMu.Lock()
	defer k.reviewMu.Unlock()
	return k.journal.SetCursor(size)
}
