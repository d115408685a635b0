package lookback

import (
	"context"
	"fmt"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/internal/sys/loop"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/node/base/moves"
	"github.com/risknet/risknet/node/serving/checklog"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
)

// State is the part of the replicated state that alerts need. The store implements it.
type State interface {
	moves.State
	Epochs() (risk.Epochs, error)
	RulesActivation() (risk.RulesActivation, error)
}

// Keeper maintains the journal and creates alerts. If the journal is disabled, the Keeper is nil
// and its methods do nothing.
type Keeper struct {
	*env.Env
	state      State
	checker    *check.Checker
	writeError func() error // returns an error if writes must be skipped, e.g. on a full disk

	journal *store.Journal
	checks  *checklog.Log // has no records before UseLog
	backlog backlog
	moved   movedListings
	copies  copyWatch
	// blocksView has the own blocks that the backlog covers. Only maintain uses it.
	blocksView *check.View
	// reviewMu is held while notes are examined and changed, which can take several transactions.
	reviewMu sync.Mutex
}

const (
	// maxAlerts is how many alerts the journal keeps, about 300 bytes each.
	maxAlerts = 100_000
	// maxTransactionIDBytes is the length to which transaction IDs are truncated.
	maxTransactionIDBytes = risk.MaxNameBytes
)

// Open opens the journal in the node's data directory. It returns nil if the settings turn the
// journal off.
func Open(e *env.Env, state State, checker *check.Checker, writeError func() error) (*Keeper, error) {
	settings := &e.Config.Journal
	if settings.Keep == 0 || settings.Bytes == 0 {
		return nil, nil
	}
	// A new journal numbers its alerts starting at First. Using the current time keeps the numbers
	// increasing even if the previous journal was lost.
	dir, options := filepath.Join(e.Config.Data, "journal"), store.JournalOptions{
		Logger: e.Log, Keep: settings.Keep.Milliseconds(), Bytes: settings.Bytes,
		Alerts: maxAlerts, First: uint64(e.Now().UnixMicro()),
	}
	k := &Keeper{Env: e, state: state, checker: checker, writeError: writeError, checks: &checklog.Log{}}
	k.moved.detector = moves.NewDetector(state, e.Converter)
	k.register(dir, options)
	var err error
	if k.journal, err = store.OpenJournal(dir, options); err != nil {
		return nil, err
	}
	k.backlog.wake = make(chan struct{}, 1)
	return k, nil
}

// UseLog makes the keeper search the node's log of checks. Call it before [Keeper.Record] and [Keeper.Run].
func (k *Keeper) UseLog(checks *checklog.Log) error {
	if k == nil {
		return nil
	}
	k.checks, checks.OnCopy = checks, k.noteCopy
	if err := k.beginWatching(); err != nil {
		return err
	}
	k.backlog.searchedSize.Store(k.journal.Cursor()) // a copy may precede the first search
	if checks.MayHaveUnseenCopies() {
		if err := k.journal.SetCursor(0); err != nil { // see Resume
			return err
		}
	}
	if k.journal.Forgotten() != 0 {
		return nil
	}
	// The journal is new, or from an earlier release. So it knows nothing of alerts about the logged checks.
	newest, err := checks.Newest()
	if err != nil {
		return err
	}
	return k.journal.Forget(min(newest, k.Now().UnixMilli()))
}

// oldestWanted returns the time of the oldest logged check that can get an alert, in Unix milliseconds.
func (k *Keeper) oldestWanted() int64 { return max(k.expiredBefore(), k.journal.Forgotten()+1) }

func (k *Keeper) expiredBefore() int64 {
	return k.DeletionTime() - k.Config.Journal.Keep.Milliseconds()
}

// stateTime returns the node's time, or the state's time if that is later, in Unix milliseconds.
func (k *Keeper) stateTime() int64 { return max(k.Now().UnixMilli(), k.checker.Load().Time) }

// Record must be called for each check, after the check was added to the log. It ignores checks made on behalf
// of other institutions, which must keep their own records.
//
// Record never waits for the disk.
func (k *Keeper) Record(caller *identity.Identity, q *check.Query, v *risk.Verdict) {
	if k != nil && caller.Institution == k.Institution() && v.Head.Size < k.backlog.searchedSize.Load() {
		k.backlog.addLateCheck(q.Now.UnixMilli())
	}
}

// fillNote copies data from a check into a note. The note shares no memory with the check.
func fillNote(note *store.PaymentNote, q *check.Query, v *risk.Verdict) {
	p := &q.Payment
	// Some fields of the note:
	//   - Size: the ledger size at the time of the check
	//   - Asked: all tokens that the check looked up
	//   - Subjects[i].Asked: how many of those tokens belong to subject i
	//   - Told: the listings in the answer
	*note = store.PaymentNote{Transaction: strings.Clone(p.TransactionID[:min(len(p.TransactionID), maxTransactionIDBytes)]), Amount: p.Amount, Currency: strings.Clone(p.Currency),
		Phase: p.Phase, Purpose: p.Purpose, Advice: v.Advice, Size: v.Head.Size,
		Subjects: note.Subjects[:0], Asked: note.Asked[:0], Told: note.Told[:0]}
	for i := range q.Subjects {
		s := &q.Subjects[i]
		note.Subjects = append(note.Subjects, store.NoteSubject{Kind: s.Kind, Role: s.Role, Asked: len(s.Asked)})
		note.Asked = append(note.Asked, s.Asked...)
	}
	note.Told = appendListings(note.Told, v)
}

// Run searches for alerts and removes old notes until the context ends. If the journal loses a table, Run
// returns [store.ErrDamaged], and the journal must be opened again.
func (k *Keeper) Run(ctx context.Context) error {
	if k == nil {
		return nil
	}
	ctx, stop := context.WithCancel(ctx)
	var group sync.WaitGroup
	defer group.Wait()
	defer stop()
	group.Go(func() { k.maintain(ctx) })
	group.Go(func() { k.searchChanges(ctx) })
	select {
	case <-ctx.Done():
		return nil
	case err := <-k.journal.LostTables():
		return fmt.Errorf("journal: %w", err)
	}
}

// maintain follows the own blocks, and removes old notes and alerts, until the context ends.
func (k *Keeper) maintain(ctx context.Context) {
	const idlePause, busyPause = time.Second, 20 * time.Millisecond
	schedule := loop.Schedule{Pause: idlePause, WaitFirst: true}
	for range schedule.Rounds(ctx) {
		k.followOwnBlocks()
		if k.areOldCopiesDue() {
			k.backlog.add(0, false)
		}
		before := k.journal.Stats()
		if err := k.expire(); err != nil {
			k.Log.Error("alarm", "error", err)
		}
		after := k.journal.Stats()
		k.checks.NoteBytes.Store(after.Bytes)
		schedule.Pause = idlePause
		if after.Notes != before.Notes { // one round removes a few hundred notes at most
			schedule.Pause = busyPause
		}
	}
}

func (k *Keeper) expire() error {
	if k.writeError() != nil {
		return nil
	}
	if now := k.Now().UnixMilli(); k.TrustedTime.IsTrusted(now) {
		if err := k.journal.LimitDates(now); err != nil {
			return err
		}
	}
	return k.journal.Write(nil, k.DeletionTime())
}

// Flush saves the unfinished work when the node stops.
func (k *Keeper) Flush() error {
	if k == nil {
		return nil
	}
	hasDeferredAlerts := len(k.moved.deferred(k.expiredBefore())) > 0
	if (k.backlog.hasLateChecks() || hasDeferredAlerts || k.copies.oldCopiedAt.Load() != 0) && k.writeError() == nil {
		return k.journal.SetCursor(0) // the next start searches everything
	}
	return nil
}

// Stats returns the size of the journal. Its notes include the logged checks.
func (k *Keeper) Stats() store.JournalStats {
	if k == nil {
		return store.JournalStats{}
	}
	stats, logged := k.journal.Stats(), k.checks.Stats(k.oldestWanted())
	stats.Notes = max(stats.Notes, logged.Records) // most notes are about logged checks
	stats.Bytes = max(stats.Bytes, logged.Bytes)
	if logged.Oldest != 0 && (stats.Oldest == 0 || stats.Oldest > k.journal.Forgotten()) {
		stats.Oldest = logged.Oldest // older notes are from an earlier release, which had one for each check
	}
	return stats
}

// Close closes the journal.
func (k *Keeper) Close() error {
	if k == nil {
		return nil
	}
	return k.journal.Close()
}

// Dropped returns the number of checks that could not be recorded.
func (k *Keeper) Dropped() uint64 {
	if k == nil {
		return 0
	}
	return k.checks.Stats(0).Lost
}

// OldestNoteAge returns the age of the oldest check. There are no alerts about older payments.
func (k *Keeper) OldestNoteAge() time.Duration {
	oldest := k.Stats().Oldest
	if oldest == 0 {
		return 0
	}
	return k.Now().Sub(time.UnixMilli(oldest))
}

// UnsearchedLeaves returns the number of ledger entries that the journal search has not processed
// yet.
func (k *Keeper) UnsearchedLeaves() float64 {
	if k == nil {
		return 0
	}
	return float64(k.checker.Load().Head.Size) - float64(k.Stats().Cursor)
}
