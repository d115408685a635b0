package store

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/dgraph-io/badger/v4"

	"github.com/risknet/risknet/internal/problem/alarmkind"
	"github.com/risknet/risknet/internal/sys/durable"
)

// Journal has the alerts that a node has sent to its institution, and a note about each payment whose listings
// have changed since its check; see loggedchecks.go. Earlier releases wrote a note for each check. The journal is
// local: it is not part of the replicated state or of an image. It has its own badger
// directory, with these keys:
//
//	n | u64 note              -> the note
//	t | kind | token 16 | u64 note -> empty; indexes the note by token
//	p | payment 16            -> u64 note | u64 time of the first check; see payments.go
//	i | identity 16           -> u64 note, for each note with this identity
//	a | u64 alert             -> the alert
//	r | u64 alert             -> an alert from a backup; see journalbackup.go
//	z                         -> journalCounts
//
// Writes are not synced individually, so a machine crash loses the most recent notes. A process
// crash loses only the notes that were not yet written. Alerts are synced before they become
// visible, because an alert's number must never be reused.
type Journal struct {
	journalDB  *generation
	opts       JournalOptions
	lostTables chan error

	mu               sync.Mutex // held during a write
	counts           atomic.Pointer[journalCounts]
	version          atomic.Uint64
	visibleAlertsEnd atomic.Uint64 // alerts with lower numbers are on disk
	oldest           int64         // time of the oldest note; 0 if it is not known
	oldestAlert      int64         // no alert is older

	changedMu sync.Mutex
	changed   chan struct{} // closed when there are new alerts
}

// JournalOptions configures a journal.
type JournalOptions struct {
	Logger *slog.Logger
	Keep   int64 // milliseconds for which notes and alerts are kept
	Bytes  int64 // maximum size of the notes, roughly as on disk
	Alerts int   // maximum number of alerts
	// First is the number of the first alert in a new journal. If an earlier journal was lost,
	// First must exceed all its alert numbers, so that none is reused.
	First uint64
}

// journalCounts holds the journal's counters. Every transaction saves them.
type journalCounts struct {
	FirstNote, NextNote   uint64 // the journal has the notes in [first, next)
	MergedNotes           uint64 `json:"Joined"` // notes in that range that were merged into newer ones
	FirstAlert, NextAlert uint64
	InitialAlert          uint64 `json:"Begin"` // number of this journal's very first alert
	Bytes                 int64
	Cursor                uint64 // see Journal.Cursor
	Rules                 string `json:",omitempty"` // see SetRules
	Forgotten             int64  `json:",omitempty"` // see Journal.Forgotten
	OwnSince, CopiesSince int64  `json:",omitempty"` // see Journal.WatchedSince

	Newest    int64     `json:",omitempty"` // latest date of a note or alert; see LimitDates
	DateLimit dateLimit `json:",omitzero"`

	RestoredAt          int64  `json:",omitempty"` // when RestoreJournal wrote this journal
	RestoredAlerts      uint64 `json:",omitempty"` // how many are left
	FirstRestoredAlert  uint64 `json:",omitempty"` // none has a lower number
	OldestRestoredAlert int64  `json:",omitempty"` // none is older
}

const (
	prefixNote     = 'n'
	prefixToken    = 't'
	prefixPayment  = 'p'
	prefixAlert    = 'a'
	prefixIdentity = 'i'

	prefixRestoredAlert = 'r'
)

// OpenJournal opens the journal in a directory, or creates an empty one. If the journal is damaged,
// OpenJournal logs an alarm and starts a new one, because the network does not depend on its data.
// After a read error, it fails and keeps the files.
func OpenJournal(dir string, o JournalOptions) (*Journal, error) {
	j, err := openJournal(dir, o)
	if errors.Is(err, ErrDamaged) {
		reason := strings.TrimSuffix(err.Error(), "; "+damageRemedy) // the remedy is for the state
		if durable.IsReadError(err) {
			// Do not wrap ErrDamaged, which would make the caller discard data that may be intact.
			return nil, fmt.Errorf("journal: %s; check the disk, then retry; if the journal stays unreadable, move %s away to start with an empty one", strings.TrimPrefix(reason, ErrDamaged.Error()+": "), dir)
		}
		o.Logger.Error("alarm", "error", alarmkind.JournalLost.Errorf("the journal begins anew, what it held is lost: %s", reason))
		if err := os.RemoveAll(dir); err != nil {
			return nil, err
		}
		j, err = openJournal(dir, o)
	}
	if err != nil {
		return nil, fmt.Errorf("journal: %w", err)
	}
	return j, nil
}

func openJournal(dir string, o JournalOptions) (j *Journal, err error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, err
	}
	lostTables := make(chan error, 1)
	gen, err := openGeneration(dir, Options{Logger: o.Logger, MemTableBytes: MinMemTableBytes, lostTables: lostTables})
	if err != nil {
		return nil, err
	}
	j = &Journal{journalDB: gen, opts: o, lostTables: lostTables, changed: make(chan struct{})}
	if err = gen.waitVerified(context.Background()); err == nil || errors.Is(err, errMergedUnverified) {
		err = j.load() // an unverified merge may have dropped data; missing alerts count as lost
	}
	if err == nil {
		gen.markVerified()
	}
	if err != nil {
		return nil, errors.Join(err, gen.close())
	}
	return j, nil
}

func (j *Journal) load() (err error) {
	defer j.journalDB.recoverBadgerPanic(&err)
	j.version.Store(j.journalDB.db.MaxVersion())
	first := max(1, j.opts.First)
	counts := &journalCounts{FirstAlert: first, NextAlert: first, InitialAlert: first}
	txn := j.journalDB.db.NewTransactionAt(j.version.Load(), false)
	defer txn.Discard()
	raw, err := get(txn, []byte(keyMeta))
	if err != nil {
		return err
	}
	if raw != nil {
		if err := json.Unmarshal(raw, counts); err != nil {
			return fmt.Errorf("%w: invalid journal counters: %w", ErrDamaged, err)
		}
	}
	j.counts.Store(counts)
	if err := j.sync(); err != nil {
		return err
	}
	j.visibleAlertsEnd.Store(counts.NextAlert)
	return nil
}

// Close closes the journal. It must not be used afterwards.
func (j *Journal) Close() error { return j.journalDB.close() }

func (j *Journal) sync() error {
	return errors.Join(syncTables(j.journalDB.dir), j.journalDB.db.Sync())
}

// JournalStats describe the content of a journal.
type JournalStats struct {
	Notes, Alerts uint64
	Bytes         int64
	Oldest        int64 // time of the oldest note, in ms since 1970; 0 for none
	Cursor        uint64
}

// Stats returns the current numbers. It may be called at any time.
func (j *Journal) Stats() JournalStats {
	c := j.counts.Load()
	j.mu.Lock()
	defer j.mu.Unlock()
	return JournalStats{Notes: c.NextNote - c.FirstNote - c.MergedNotes, Bytes: c.Bytes,
		Alerts: c.NextAlert - c.FirstAlert + c.RestoredAlerts, Oldest: j.oldest, Cursor: c.Cursor}
}

// Cursor returns the ledger size up to which changes have been matched against the notes.
func (j *Journal) Cursor() uint64 { return j.counts.Load().Cursor }

// SetCursor records that all changes up to the given ledger size have been matched against the
// notes.
func (j *Journal) SetCursor(size uint64) error {
	if j.Cursor() == size {
		return nil
	}
	return j.update(func(t *journalTxn) error {
		t.counts.Cursor = size
		return nil
	})
}

// Write adds notes and sets their ids. It removes old alerts, and notes that are too old or exceed
// the limits. It rewinds the cursor to the smallest Size of any new note, because later ledger
// changes have not been matched against that note.
func (j *Journal) Write(notes []*PaymentNote, now int64) error {
	for again := true; again; again = len(notes) > 0 {
		if len(notes) == 0 && !j.needsExpiry(now) {
			return nil
		}
		err := j.update(func(t *journalTxn) error {
			for len(notes) > 0 && t.writes < maxWrites {
				if err := t.addNote(notes[0]); err != nil {
					return err
				}
				notes = notes[1:]
			}
			return t.expire(now)
		})
		if err != nil {
			return fmt.Errorf("write the journal: %w", err)
		}
	}
	return nil
}

// needsExpiry reports whether notes or alerts must be removed.
func (j *Journal) needsExpiry(now int64) bool {
	j.mu.Lock()
	defer j.mu.Unlock()
	c := j.counts.Load()
	if c.RestoredAlerts > 0 && c.OldestRestoredAlert < now-j.opts.Keep {
		return true
	}
	if c.FirstAlert < c.NextAlert && j.oldestAlert < now-j.opts.Keep {
		return true
	}
	return c.Bytes > j.opts.Bytes || c.FirstNote < c.NextNote && j.oldest < now-j.opts.Keep
}

// maxWrites limits the records that one transaction writes, and separately those that it removes.
// Together they stay below badger's limit for a transaction.
const maxWrites = 2048

// journalTxn is one transaction that changes the journal.
type journalTxn struct {
	journal *Journal
	txn     *badger.Txn
	counts  journalCounts
	writes  int
	removed int
	oldest  int64
}

// update runs a change as one transaction.
func (j *Journal) update(change func(*journalTxn) error) (err error) {
	j.mu.Lock()
	defer j.mu.Unlock()
	defer j.journalDB.recoverBadgerPanic(&err)
	version := j.version.Load()
	t := &journalTxn{journal: j, txn: j.journalDB.db.NewTransactionAt(version, true), counts: *j.counts.Load(), oldest: j.oldest}
	defer t.txn.Discard()
	if err := change(t); err != nil {
		return err
	}
	encoded, err := json.Marshal(t.counts)
	if err != nil {
		return err
	}
	if err := t.txn.Set([]byte(keyMeta), encoded); err != nil {
		return err
	}
	if err := t.txn.CommitAt(version+1, nil); err != nil {
		return err
	}
	j.version.Store(version + 1)
	j.journalDB.db.SetDiscardTs(version)
	j.counts.Store(&t.counts)
	j.oldest = t.oldest
	return nil
}

func (t *journalTxn) set(key, value []byte) error {
	t.writes++
	return t.txn.Set(key, value)
}

func (t *journalTxn) remove(key []byte) error {
	t.removed++
	return t.txn.Delete(key)
}

func (t *journalTxn) addNote(n *PaymentNote) error {
	payment := n.paymentKey()
	firstCheck, err := t.joinOlderNote(n, payment)
	if err != nil {
		return err
	}
	t.counts.Cursor = min(t.counts.Cursor, n.Size)
	if err := t.appendNote(n); err != nil {
		return err
	}
	return t.setPaymentEntry(payment, paymentIndexEntry{n.ID, firstCheck})
}

// appendNote writes a note with a new id.
func (t *journalTxn) appendNote(n *PaymentNote) error {
	if t.counts.FirstNote == t.counts.NextNote {
		t.oldest = n.At
	}
	n.ID = t.counts.NextNote
	t.counts.NextNote++
	return t.setNote(n)
}

// setNote writes a note with its indexes.
func (t *journalTxn) setNote(n *PaymentNote) error {
	t.counts.Bytes += n.cost()
	t.counts.Newest = max(t.counts.Newest, n.At)
	for k := range n.keys() {
		if err := t.set(tokenKey(k, n.ID), nil); err != nil {
			return err
		}
	}
	if err := t.indexIdentity(n, true); err != nil {
		return err
	}
	return t.set(numberedKey(prefixNote, n.ID), n.encode())
}

// expire removes the oldest notes and alerts.
func (t *journalTxn) expire(now int64) error {
	o := &t.journal.opts
	for t.removed < maxWrites && t.counts.FirstNote < t.counts.NextNote {
		n, err := t.note(t.counts.FirstNote)
		if err != nil {
			return err
		}
		if n != nil {
			at := t.counts.DateLimit.noteTime(n.ID, n.At)
			if t.counts.Bytes <= o.Bytes && at >= now-o.Keep {
				t.oldest = at
				break
			}
			t.counts.Forgotten = max(t.counts.Forgotten, at)
		}
		if err := t.removeNote(t.counts.FirstNote, n); err != nil {
			return err
		}
		if n == nil && t.counts.MergedNotes > 0 {
			t.counts.MergedNotes--
		}
		t.counts.FirstNote++
	}
	if t.counts.FirstNote == t.counts.NextNote {
		t.counts.Bytes, t.counts.MergedNotes, t.oldest = 0, 0, 0
	}
	return errors.Join(t.expireRestoredAlerts(now-o.Keep), t.expireAlerts(now-o.Keep))
}

// removeNote removes a note and its tokens. n is nil if the note is already gone or cannot be read.
func (t *journalTxn) removeNote(id uint64, n *PaymentNote) error {
	if n != nil {
		t.counts.Bytes -= n.cost()
		if err := errors.Join(t.removePaymentKey(id, n), t.indexIdentity(n, false)); err != nil {
			return err
		}
		for k := range n.keys() {
			if err := t.remove(tokenKey(k, id)); err != nil {
				return err
			}
		}
	}
	return t.remove(numberedKey(prefixNote, id))
}

// note reads a note. It returns nil if there is none, or if it cannot be read.
func (t *journalTxn) note(id uint64) (*PaymentNote, error) {
	raw, err := get(t.txn, numberedKey(prefixNote, id))
	if err != nil || raw == nil {
		return nil, err
	}
	n, err := decodeNote(raw)
	if err != nil {
		t.journal.opts.Logger.Error("alarm", "error", fmt.Errorf("journal note %d: %w", id, err))
		return nil, nil
	}
	n.ID = id
	return n, nil
}

func tokenKey(k Key, note uint64) []byte {
	key := append(append(make([]byte, 0, 26), prefixToken, byte(k.Kind)), k.Token[:]...)
	return append(key, numberedKey(0, note)[1:]...)
}

// Notes and alerts are removed in the order in which they were written. So a note that was written
// while the clock was ahead would keep all later notes from expiring, until its date has passed.

// dateLimit says that all notes and alerts with lower numbers were written before At, whatever their
// dates are.
type dateLimit struct {
	NextNote, NextAlert uint64
	At                  int64 // Unix milliseconds
}

// maxFutureMillis is how far in the future a date may be without a dateLimit.
const maxFutureMillis = int64(time.Hour / time.Millisecond)

func (l *dateLimit) noteTime(id uint64, at int64) int64 {
	if id < l.NextNote {
		return min(at, l.At)
	}
	return at
}

func (l *dateLimit) alertTime(number uint64, at int64) int64 {
	if number < l.NextAlert {
		return min(at, l.At)
	}
	return at
}

// LimitDates makes notes and alerts that are dated in the future expire as if they were written now.
// now is in Unix milliseconds, and must come from a clock that is known to be right.
func (j *Journal) LimitDates(now int64) error {
	if j.counts.Load().Newest <= now+maxFutureMillis {
		return nil
	}
	return j.update(func(t *journalTxn) error {
		t.counts.DateLimit = dateLimit{t.counts.NextNote, t.counts.NextAlert, now}
		t.counts.Newest, t.oldest = now, min(t.oldest, now)
		t.counts.Forgotten = min(t.counts.Forgotten, now)
		j.oldestAlert = 0
		return nil
	})
}
