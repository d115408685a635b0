// Package lookback raises alerts about past payments when the blacklist or the rules change.
//
// Each payment check leaves a note in a journal (see [store.Journal]). The note records the
// payment, its subjects and the answer. When a listing changes, the [Keeper] finds the notes about
// the listed subject and alerts the node's institution.
//
//   - keeper.go: queues notes without blocking checks, and writes them to the journal
//   - search.go: collects changed listings and searches the journal for them
//   - pace.go: throttles the search during bulk imports
//   - stopped.go: re-evaluates stopped payments after a rule change
//   - paid.go: finds the subjects of earlier payments
//   - alerts.go: streams alerts to the institution
//
// This package is kept working, but is not meant for new programs. They use ask, client and api/v1,
// and the types that those three expose.
package lookback

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/internal/identity"
	"github.com/risknet/risknet/node/env"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
)

// State is the part of the replicated state that alerts need. The store implements it.
type State interface {
	Reader() *store.Reader
	RulesActivation() (risk.RulesActivation, error)
}

// Keeper maintains the journal and creates alerts. If the journal is disabled, the Keeper is nil
// and its methods do nothing.
type Keeper struct {
	*env.Env
	state      State
	checker    *check.Checker
	writeError func() error // returns an error if writes must be skipped, e.g. on a full disk

	journal  *store.Journal
	queue    chan *store.PaymentNote
	notePool sync.Pool // of *store.PaymentNote
	dropped  atomic.Uint64
	backlog  backlog

	// cursorMu guards the journal's cursor, which is the ledger size up to which the search has
	// processed changes. The lock is held while new notes are written and examined. Otherwise the
	// cursor could advance past a change that affects these notes.
	cursorMu sync.Mutex
}

const (
	// maxQueuedNotes is the capacity of the queue. A note takes about 1 kB.
	maxQueuedNotes = 4096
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
	k := &Keeper{Env: e, state: state, checker: checker, writeError: writeError}
	k.register(dir, options)
	var err error
	if k.journal, err = store.OpenJournal(dir, options); err != nil {
		return nil, err
	}
	k.queue = make(chan *store.PaymentNote, maxQueuedNotes)
	k.backlog.wake = make(chan struct{}, 1)
	k.notePool.New = func() any { return &store.PaymentNote{} }
	return k, nil
}

// Record queues a note about a check. It ignores checks made on behalf of other institutions, which
// must keep their own records.
//
// Record never blocks. If the queue is full, it drops the note and returns true. The caller should
// then call [Keeper.CountDropped].
func (k *Keeper) Record(caller *identity.Identity, q *check.Query, v *risk.Verdict) (dropped bool) {
	if k == nil || caller.Institution != k.Institution() ||
		!slices.ContainsFunc(q.Subjects, func(s check.Subject) bool { return len(s.Asked) > 0 }) {
		return false
	}
	if len(k.queue) == cap(k.queue) {
		return true
	}
	note := k.notePool.Get().(*store.PaymentNote)
	fillNote(note, q, v)
	note.At = k.Now().UnixMilli()
	select {
	case k.queue <- note:
		return false
	default:
		k.notePool.Put(note)
		return true
	}
}

// CountDropped adds to the count of dropped notes.
func (k *Keeper) CountDropped(notes uint64) { k.dropped.Add(notes) }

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

// Run writes notes and searches the journal until the context ends. If the journal loses a table, Run
// returns [store.ErrDamaged], and the journal must be opened again.
func (k *Keeper) Run(ctx context.Context) error {
	if k == nil {
		return nil
	}
	ctx, stop := context.WithCancel(ctx)
	var group sync.WaitGroup
	defer group.Wait()
	defer stop()
	group.Go(func() { k.writeLoop(ctx) })
	group.Go(func() { k.searchChanges(ctx) })
	select {
	case <-ctx.Done():
		return nil
	case err := <-k.journal.LostTables():
		return fmt.Errorf("journal: %w", err)
	}
}

const (
	// maxNotesPerBatch is the maximum number of notes that the keeper writes at a time.
	maxNotesPerBatch = 512
	// minTimePerNote limits writing to 5,000 notes a second. Writing a note costs at least as much
	// CPU as ten checks, so under sustained overload it is better to drop notes than to slow down
	// checks.
	minTimePerNote = 200 * time.Microsecond
)

// pauseFactor limits writing to a tenth of the wall time. On a busy machine each write takes
// longer, so the rate of notes drops further.
const pauseFactor = 10

// maxPause caps the pause after a very slow write, such as a disk stall. A longer pause would
// overflow the queue.
const maxPause = 5 * time.Second

// notePause returns how long to pause after writing a batch.
func notePause(noteCount int, elapsed time.Duration) time.Duration {
	return min(maxPause, max(time.Duration(noteCount)*minTimePerNote, pauseFactor*elapsed)-elapsed)
}

// writeLoop writes the queued notes in batches. When idle, it writes empty batches, because the
// journal removes old notes during writes.
func (k *Keeper) writeLoop(ctx context.Context) {
	examiner := k.newExaminer()
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	for {
		var batch []*store.PaymentNote
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		case note := <-k.queue:
			batch = append(batch, note)
		}
		batch = k.drainQueue(batch)
		started := time.Now()
		if err := k.write(batch, examiner); err != nil {
			k.dropped.Add(uint64(len(batch)))
			k.Log.Error("alarm", "error", err)
		}
		for _, note := range batch {
			k.notePool.Put(note)
		}
		if !env.Pause(ctx, notePause(len(batch), time.Since(started))) {
			return
		}
	}
}

// drainQueue moves queued notes into batch. It must not be called concurrently.
func (k *Keeper) drainQueue(batch []*store.PaymentNote) []*store.PaymentNote {
	for len(batch) < maxNotesPerBatch && len(k.queue) > 0 {
		batch = append(batch, <-k.queue)
	}
	return batch
}

// Flush writes the remaining notes when the node stops.
func (k *Keeper) Flush() error {
	if k == nil {
		return nil
	}
	for examiner := k.newExaminer(); len(k.queue) > 0; {
		if err := k.write(k.drainQueue(nil), examiner); err != nil {
			return err
		}
	}
	return nil
}

// write adds a batch of notes to the journal.
//
// If a listing changed while a note was queued, the search for that change has missed the note. So
// write examines every note whose check used an outdated ledger. Journal.Write first rewinds the
// cursor to the oldest ledger size that those checks used. If the node crashes before the notes are
// examined, the rewound cursor triggers a full search at the next start.
func (k *Keeper) write(batch []*store.PaymentNote, examiner *noteExaminer) (err error) {
	if k.writeError() != nil {
		k.dropped.Add(uint64(len(batch)))
		return nil
	}
	k.cursorMu.Lock()
	defer k.cursorMu.Unlock()
	defer func() {
		if err != nil { // some notes may have been written but not examined
			k.backlog.add(0, true)
		}
	}()
	cursor := k.journal.Cursor()
	if now := k.Now().UnixMilli(); k.TrustedTime.IsTrusted(now) {
		if err := k.journal.LimitDates(now); err != nil {
			return err
		}
	}
	if err := k.journal.Write(batch, k.DeletionTime()); err != nil {
		return err
	}
	size := k.checker.Load().Head.Size
	var outdatedIDs []uint64
	for _, note := range batch {
		if note.Since < size { // Since is the oldest ledger size that the note's lookups used
			outdatedIDs = append(outdatedIDs, note.ID)
		}
	}
	if err := k.journal.SearchNotes(outdatedIDs, examiner.examine); err != nil {
		return err
	}
	return k.journal.SetCursor(cursor)
}

// Stats returns the size of the journal.
func (k *Keeper) Stats() store.JournalStats {
	if k == nil {
		return store.JournalStats{}
	}
	return k.journal.Stats()
}

// Close closes the journal.
func (k *Keeper) Close() error {
	if k == nil {
		return nil
	}
	return k.journal.Close()
}

// Dropped returns the number of notes that were dropped.
func (k *Keeper) Dropped() uint64 {
	if k == nil {
		return 0
	}
	return k.dropped.Load()
}

// OldestNoteAge returns the age of the oldest note. There are no alerts about older payments.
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
