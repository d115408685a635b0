package store

import (
	"context"
	"encoding/json"
	"fmt"

	"github.com/dgraph-io/badger/v4"

	"github.com/risknet/risknet/risk"
)

// Change describes what has happened to a listing since a payment was checked.
type Change string

// The changes that an alert can report.
const (
	Listed    Change = "listed" // it is new, or had no effect before
	Escalated Change = "risen"  // its advice is stricter, or its level is more serious
	Lifted    Change = "lifted" // it stopped having an effect before its expiry

	// PaymentCanGoOn means that rules had stopped the payment, but a new check allows it. No
	// listing is involved.
	PaymentCanGoOn Change = "can_go_on"
)

// Cause explains why a listing no longer has an effect, or why a payment can proceed.
type Cause string

// The causes of Lifted. If the listing has ended or is suspended, the cause is its state.
const (
	Suspended   Cause = "suspended"
	Withdrawn   Cause = "withdrawn"
	LiftedError Cause = "lifted_error"
	Undone      Cause = "undone"     // its report was undone
	Expired     Cause = "expired"    // its reporter moved its expiry date earlier
	Outweighed  Cause = "outweighed" // it is in force, but other information takes precedence
)

// The causes of PaymentCanGoOn.
const (
	RuleOff       Cause = "rule_off"       // the hub has turned off a rule that stopped the payment
	RuleBraked    Cause = "rule_braked"    // this node has reverted such a rule to its previous version
	RulesReplaced Cause = "rules_replaced" // another rule set is active
)

// CauseOf returns the reason why a listing has no effect at a time.
func CauseOf(l *risk.Listing, at int64) Cause {
	switch state := l.StateAt(at); state {
	case risk.Suspended, risk.Withdrawn, risk.LiftedError, risk.Undone, risk.Expired:
		return Cause(state.String())
	}
	return Outweighed
}

// OwnBlock takes the place of a listing's id in a note or an alert about the institution's private lists or
// exceptions. No ledger has this leaf.
var OwnBlock = risk.ListingID{Leaf: 1 << 62}

// Alert tells an institution that something has changed for a payment that it has checked.
type Alert struct {
	Cursor  uint64 // increases with each alert of this node
	At      int64  // time of the alert
	What    Change
	Kind    risk.Kind // of the subject
	Listing risk.ListingID
	Code    uint16
	Level   risk.Level
	List    risk.List

	Transaction string
	CheckedAt   int64
	Amount      int64
	Currency    string
	Then        risk.Advice // advice returned by the check
	Now         risk.Advice // current advice for this listing
	Size        uint64      // ledger size that includes the change

	// Alerts stored by older releases lack the following fields.
	Cause Cause      `json:",omitempty"` // for Lifted and PaymentCanGoOn
	Epoch risk.Epoch `json:",omitempty"`
	Token risk.Token `json:",omitzero"` // token under which the subject is listed
	// WasDenied is set if the check kept the payment from going through.
	WasDenied bool `json:",omitempty"`
	// ChangedAt is the time of the change that has caused the alert, if it is known.
	ChangedAt int64 `json:",omitempty"`
	// MayRepeat means that the node may have raised this alert before it lost its disk and was restored.
	MayRepeat bool `json:"-"`

	// The following fields are for PaymentCanGoOn.
	RulesChange  string `json:",omitempty"` // id of the rule change; the same on all nodes
	Rules        string `json:",omitempty"` // ids of the rules that stopped the payment, space-separated
	RulesVersion uint32 `json:",omitempty"` // version of the active rule set
	Decision     string `json:",omitempty"` // id of the answer that had stopped the payment
}

// Examine is the callback of a journal search. It compares a note, the record of a check, with the
// current state. It returns the resulting alerts, and records in the note what the institution has
// been told. changed reports whether the note was modified.
type Examine func(n *PaymentNote) (alerts []Alert, changed bool)

// searchBatchSize is the number of notes examined before yielding to other writers.
const searchBatchSize = 256

// SearchToken examines the notes about checks of a token.
func (j *Journal) SearchToken(ctx context.Context, k Key, examine Examine) error {
	prefix := tokenKey(k, 0)[:18]
	return j.searchInBatches(ctx, prefix, tokenKey(k, 0), examine)
}

// NoteIDs returns the id of the oldest note, and the id that the next note will get. Some ids in between have no note.
func (j *Journal) NoteIDs() (first, next uint64) {
	c := j.counts.Load()
	return c.FirstNote, c.NextNote
}

// searchInBatches examines notes in several transactions. It scans the keys with the given prefix,
// starting at from. Each key ends with the id of a note.
func (j *Journal) searchInBatches(ctx context.Context, prefix, from []byte, examine Examine) error {
	for ctx.Err() == nil {
		if c := j.counts.Load(); c.FirstNote == c.NextNote {
			return nil // no notes; this saves a search per token during an import
		}
		ids, err := j.idsFrom(prefix, from)
		if err != nil {
			return err
		}
		if len(ids) == 0 {
			return nil
		}
		if err := j.SearchNotes(ids, examine); err != nil {
			return err
		}
		from = append(from[:len(from)-8:len(from)-8], numberedKey(0, ids[len(ids)-1]+1)[1:]...)
	}
	return ctx.Err()
}

func (j *Journal) idsFrom(prefix, from []byte) (ids []uint64, err error) {
	err = j.journalDB.view(j.version.Load(), func(txn *badger.Txn) error {
		it := txn.NewIterator(badger.IteratorOptions{Prefix: prefix})
		defer it.Close()
		for it.Seek(from); it.Valid() && len(ids) < searchBatchSize; it.Next() {
			key := it.Item().Key()
			id, _ := readNumber(key[len(key)-8:])
			ids = append(ids, id)
		}
		return nil
	})
	return ids, err
}

// SearchNotes examines the notes with the given ids. A changed note and its alerts are written in
// one transaction, so repeating a search creates no duplicate alerts. A search may be repeated
// after a crash, or for another token of the same note.
func (j *Journal) SearchNotes(ids []uint64, examine Examine) error {
	for len(ids) > 0 {
		err := j.update(func(t *journalTxn) error {
			for len(ids) > 0 && t.writes < maxWrites {
				if err := t.examine(ids[0], examine); err != nil {
					return err
				}
				ids = ids[1:]
			}
			return nil
		})
		if err != nil {
			return fmt.Errorf("search the journal: %w", err)
		}
	}
	if j.counts.Load().NextAlert == j.visibleAlertsEnd.Load() {
		return nil
	}
	return j.publishAlerts() // includes alerts that an earlier search did not sync
}

func (t *journalTxn) examine(id uint64, examine Examine) error {
	n, err := t.note(id)
	if err != nil || n == nil {
		return err
	}
	alerts, changed := examine(n)
	if !changed {
		return nil
	}
	for i := range alerts {
		if err := t.addAlert(&alerts[i]); err != nil {
			return err
		}
	}
	return t.set(numberedKey(prefixNote, id), n.encode())
}

func (t *journalTxn) addAlert(a *Alert) error {
	a.Cursor = t.counts.NextAlert
	t.counts.NextAlert++
	t.counts.Newest = max(t.counts.Newest, a.At)
	encoded, err := json.Marshal(a)
	if err != nil {
		return err
	}
	if err := t.set(numberedKey(prefixAlert, a.Cursor), encoded); err != nil {
		return err
	}
	if t.counts.NextAlert-t.counts.FirstAlert > uint64(t.journal.opts.Alerts) {
		return t.dropAlert()
	}
	return nil
}

func (t *journalTxn) dropAlert() error {
	t.counts.FirstAlert++
	return t.remove(numberedKey(prefixAlert, t.counts.FirstAlert-1))
}

// expireAlerts removes the alerts that were made before a time.
func (t *journalTxn) expireAlerts(before int64) error {
	for t.removed < 2*maxWrites && t.counts.FirstAlert < t.counts.NextAlert {
		a, err := t.journal.readAlert(t.txn, t.counts.FirstAlert)
		if err != nil {
			return err
		}
		if a != nil {
			t.journal.oldestAlert = t.counts.DateLimit.alertTime(t.counts.FirstAlert, a.At)
			if t.journal.oldestAlert >= before {
				return nil
			}
		}
		if err := t.dropAlert(); err != nil {
			return err
		}
	}
	return nil
}

// readAlert reads an alert. It returns nil if there is none, or if it cannot be read.
func (j *Journal) readAlert(txn *badger.Txn, cursor uint64) (*Alert, error) {
	raw, err := get(txn, numberedKey(prefixAlert, cursor))
	if err != nil || raw == nil {
		return nil, err
	}
	a := &Alert{}
	if err := json.Unmarshal(raw, a); err != nil {
		j.opts.Logger.Error("alarm", "error", fmt.Errorf("%w: alert %d: %w", ErrDamaged, cursor, err))
		return nil, nil
	}
	return a, nil
}

// publishAlerts syncs the new alerts, and then makes them visible to readers.
func (j *Journal) publishAlerts() error {
	// If we crash here, the alerts and their note updates are saved or lost together.
	next := j.counts.Load().NextAlert
	if err := j.sync(); err != nil {
		return fmt.Errorf("sync the journal: %w", err)
	}
	j.changedMu.Lock()
	defer j.changedMu.Unlock()
	j.visibleAlertsEnd.Store(max(next, j.visibleAlertsEnd.Load()))
	close(j.changed)
	j.changed = make(chan struct{})
	return nil
}

// Changed returns a channel that is closed when there are new alerts.
func (j *Journal) Changed() <-chan struct{} {
	j.changedMu.Lock()
	defer j.changedMu.Unlock()
	return j.changed
}

// NextAlertCursor returns a number above the cursors of all alerts that readers can see.
func (j *Journal) NextAlertCursor() uint64 { return j.visibleAlertsEnd.Load() }

// Alerts returns up to limit alerts that follow the cursor, in order. lost counts the alerts that
// were skipped because they had been removed or could not be read.
func (j *Journal) Alerts(after uint64, limit int) (list []Alert, lost uint64, err error) {
	c, end := j.counts.Load(), j.visibleAlertsEnd.Load()
	if list, err = j.restoredAlerts(after, limit); err != nil || len(list) == limit {
		return list, 0, err
	}
	from := max(after+1, c.InitialAlert)
	if from < c.FirstAlert {
		lost, from = c.FirstAlert-from, c.FirstAlert
	}
	err = j.journalDB.view(j.version.Load(), func(txn *badger.Txn) error {
		for cursor := from; cursor < end && len(list) < limit; cursor++ {
			a, err := j.readAlert(txn, cursor)
			if err != nil {
				return err
			}
			if a == nil {
				lost++
				continue
			}
			a.MayRepeat = max(a.CheckedAt, a.ChangedAt) < c.RestoredAt
			list = append(list, *a)
		}
		return nil
	})
	return list, lost, err
}
