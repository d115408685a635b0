// Package lookback makes alerts about payments that were answered before a listing changed. Each check
// leaves a note in a journal: a record of the payment, its subjects and the answer. When a listing changes,
// the keeper finds the notes about its subject, and makes alerts for the node's own institution. See
// [store.Journal].
//
// - keeper.go: checks put their notes into a queue and never wait, and the keeper writes them
// - search.go: the applying goroutine puts the tokens that changed into the backlog and never waits
// either, and the keeper searches the journal for them
// - pace.go: the search pauses while an import is applied, and lets single reports go first
// - stopped.go: after rules have changed, payments that they had stopped are answered again
// - paid.go: finds the subjects that were in earlier payments
// - alerts.go: the institution reads its alerts
package lookback

import (
	"context"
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
	RulesForce() (risk.RulesForce, error)
}

// Keeper keeps the journal and makes the alerts. A nil Keeper belongs to a node without a journal, and its methods do
// nothing.
type Keeper struct {
	*env.Env
	state      State
	checker    *check.Checker
	writeError func() error // returns an error while the node must not write, such as with a full disk

	journal  *store.Journal
	queue    chan *store.Note
	notePool sync.Pool // of *store.Note
	dropped  atomic.Uint64
	backlog  backlog

	// cursorMu protects the journal's cursor. The cursor is a ledger size: the journal was searched for all
	// changes up to this size. cursorMu is held while notes are written and examined, and while the cursor
	// is raised. So the cursor never passes a change for which a new note was not examined.
	cursorMu sync.Mutex
}

const (
	// maxQueuedNotes is the capacity of the queue. A note has about a kilobyte.
	maxQueuedNotes = 4096
	// maxAlerts is how many alerts the journal keeps, about 300 bytes each.
	maxAlerts = 100_000
	// maxTransactionIDBytes is how many bytes of a transaction id are kept.
	maxTransactionIDBytes = risk.MaxNameBytes
)

// Open opens the journal in the node's data directory. It returns nil if the settings turn the
// journal off.
func Open(e *env.Env, state State, checker *check.Checker, writeError func() error) (*Keeper, error) {
	c := &e.Config.Journal
	if c.Keep == 0 || c.Bytes == 0 {
		return nil, nil
	}
	journal, err := store.OpenJournal(filepath.Join(e.Config.Data, "journal"), store.JournalOptions{
		Logger: e.Log, Keep: c.Keep.Milliseconds(), Bytes: c.Bytes, Alerts: maxAlerts, First: uint64(e.Now().UnixMicro())})
	if err != nil {
		return nil, err
	}
	k := &Keeper{Env: e, state: state, checker: checker, writeError: writeError, journal: journal, queue: make(chan *store.Note, maxQueuedNotes)}
	k.backlog.wake = make(chan struct{}, 1)
	k.notePool.New = func() any { return &store.Note{} }
	return k, nil
}

// Record queues a note about a check, if this node's own institution has asked for the check. Other
// institutions whose checks this node answers have to record these checks themselves. If the journal cannot
// keep up, Record drops the note and returns true, because an answer never waits for the journal. The
// caller counts dropped notes with [Keeper.CountDropped].
func (k *Keeper) Record(caller *identity.Identity, q *check.Query, v *risk.Verdict) (dropped bool) {
	if k == nil || caller.Institution != k.Institution() ||
		!slices.ContainsFunc(q.Subjects, func(s check.Subject) bool { return len(s.Asked) > 0 }) {
		return false
	}
	if len(k.queue) == cap(k.queue) {
		return true
	}
	note := k.notePool.Get().(*store.Note)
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

// CountDropped counts notes that Record has dropped.
func (k *Keeper) CountDropped(notes uint64) { k.dropped.Add(notes) }

// fillNote copies data from a check into a note. The note shares no memory with the check.
func fillNote(note *store.Note, q *check.Query, v *risk.Verdict) {
	p := &q.Payment
	*note = store.Note{Transaction: strings.Clone(p.TransactionID[:min(len(p.TransactionID), maxTransactionIDBytes)]), Amount: p.Amount, Currency: strings.Clone(p.Currency),
		Phase: p.Phase, Purpose: p.Purpose, Advice: v.Advice, Size: v.Head.Size,
		Subjects: note.Subjects[:0], Asked: note.Asked[:0], Told: note.Told[:0]}
	for i := range q.Subjects {
		s := &q.Subjects[i]
		note.Subjects = append(note.Subjects, store.NoteSubject{Kind: s.Kind, Role: s.Role, Asked: len(s.Asked)})
		note.Asked = append(note.Asked, s.Asked...)
	}
	note.Told = appendListings(note.Told, v)
}

// Run writes notes and searches the journal until the context ends.
func (k *Keeper) Run(ctx context.Context) error {
	if k == nil {
		return nil
	}
	var group sync.WaitGroup
	group.Go(func() { k.keepJournal(ctx) })
	k.searchChanges(ctx)
	group.Wait()
	return nil
}

const (
	// maxNotesPerBatch is the maximum number of notes that the keeper writes at a time.
	maxNotesPerBatch = 512
	// minTimePerNote limits writing to 5,000 notes a second. Writing a note takes at least as much
	// processor time as ten checks. If checks come faster than that for longer than the queue lasts, they
	// need the processor more than the journal does.
	minTimePerNote = 200 * time.Microsecond
)

// pauseFactor limits writing to a tenth of the time. On a machine that is busy with checks, writing takes longer, so
// notes are written at half the pace or less.
const pauseFactor = 10

// maxPause limits the pause after a slow write, such as one during which the disk did not respond. During a longer
// pause, the queue would be full and more notes would be dropped.
const maxPause = 5 * time.Second

// notePause returns how long to pause after a batch of notes that took this long to write.
func notePause(notes int, duration time.Duration) time.Duration {
	return min(maxPause, max(time.Duration(notes)*minTimePerNote, pauseFactor*duration)-duration)
}

// keepJournal writes the queued notes in batches, and removes old notes.
func (k *Keeper) keepJournal(ctx context.Context) {
	examiner := k.newExaminer()
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	for {
		var batch []*store.Note
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		case note := <-k.queue:
			batch = append(batch, note)
		}
		batch = k.takeQueued(batch)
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

// takeQueued moves queued notes into a batch. Only one goroutine may call it.
func (k *Keeper) takeQueued(batch []*store.Note) []*store.Note {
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
		if err := k.write(k.takeQueued(nil), examiner); err != nil {
			return err
		}
	}
	return nil
}

// write writes a batch. If a listing has changed between a check and the writing of its note, the search
// for that change did not find the note. So write examines each note whose answer is older than the state
// that checks use now. Journal.Write first sets the cursor back to the smallest ledger size of these
// answers. So after a crash, the next start examines all notes.
func (k *Keeper) write(batch []*store.Note, examiner *examiner) (err error) {
	if k.writeError() != nil {
		k.dropped.Add(uint64(len(batch)))
		return nil
	}
	k.cursorMu.Lock()
	defer k.cursorMu.Unlock()
	defer func() {
		if err != nil { // some notes may be written but not examined
			k.backlog.add(0, true)
		}
	}()
	cursor := k.journal.Cursor()
	if err := k.journal.Write(batch, k.Now().UnixMilli()); err != nil {
		return err
	}
	size := k.checker.Load().Head.Size
	var outdated []uint64
	for _, note := range batch {
		if note.Since < size {
			outdated = append(outdated, note.ID)
		}
	}
	if err := k.journal.SearchNotes(outdated, examiner.examine); err != nil {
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

// UnsearchedLeaves returns the number of new ledger entries for whose changes the journal was not searched
// yet.
func (k *Keeper) UnsearchedLeaves() float64 {
	if k == nil {
		return 0
	}
	return float64(k.checker.Load().Head.Size) - float64(k.Stats().Cursor)
}
