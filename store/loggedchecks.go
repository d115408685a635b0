package store

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"fmt"
	"slices"

	"github.com/dgraph-io/badger/v4"

	"github.com/risknet/risknet/risk"
)

// A node keeps its checks in a log outside the journal. The journal gets a note about a payment only when the
// payment's listings have changed, so that the alert about this change is not repeated.

// Identity returns the key that all checks of a payment share. Without a usable transaction id, each check is a
// payment of its own. The key is zero if such a check is not in the log.
func (n *PaymentNote) Identity() PaymentKey {
	if key, hasKey := n.PaymentKey(); hasKey {
		return key
	}
	return n.Check
}

// Clone returns a copy that shares no memory with the note.
func (n *PaymentNote) Clone() *PaymentNote {
	clone := *n
	clone.Subjects, clone.Asked, clone.Told = slices.Clone(n.Subjects), slices.Clone(n.Asked), slices.Clone(n.Told)
	return &clone
}

// LoggedPayment has all logged checks with one [PaymentNote.Identity].
type LoggedPayment struct {
	Identity PaymentKey
	Checks   []*PaymentNote
}

// SearchPayments merges the checks of each payment with its note, if it has one, and examines the result. Like
// [Journal.SearchNotes], it writes a changed note and its alerts in one transaction. It changes the checks.
// Of several payments with one identity, the newest comes first.
func (j *Journal) SearchPayments(payments []LoggedPayment, examine Examine) error {
	var pending []*mergedNote
	for len(payments) > 0 || len(pending) > 0 {
		err := j.update(func(t *journalTxn) (err error) {
			for err == nil && t.writes < maxWrites && t.removed < maxWrites {
				switch {
				case len(pending) > 0:
					err = t.examineMerged(pending[0], examine)
					pending = pending[1:]
				case len(payments) > 0:
					pending, err = t.mergeChecks(payments[0])
					payments = payments[1:]
				default:
					return nil
				}
			}
			return err
		})
		if err != nil {
			return fmt.Errorf("search the journal: %w", err)
		}
	}
	return j.SearchNotes(nil, examine) // publishes the alerts
}

// mergedNote is all that is known about one payment.
type mergedNote struct {
	*PaymentNote
	firstCheck int64
	stored     *PaymentNote // the payment's note in the journal, or nil
}

// mergeChecks returns more than one note if the transaction id was used again after maxPaymentAge.
func (t *journalTxn) mergeChecks(payment LoggedPayment) ([]*mergedNote, error) {
	stored, err := t.notesWithIdentity(payment.Identity)
	if err != nil {
		return nil, err
	}
	slices.SortFunc(payment.Checks, func(a, b *PaymentNote) int {
		return cmp.Or(cmp.Compare(a.At, b.At), cmp.Compare(a.Size, b.Size), bytes.Compare(a.Check[:], b.Check[:]))
	})
	merged := slices.Clone(stored)
	var current *mergedNote // the payment of the previous check
	for _, check := range payment.Checks {
		if check.At <= t.counts.Forgotten {
			continue
		}
		if i := slices.IndexFunc(stored, func(m *mergedNote) bool { return m.stored.includes(check) }); i >= 0 {
			current = stored[i]
			current.firstCheck = min(current.firstCheck, check.At)
			continue
		}
		accepts := func(m *mergedNote) bool { return m != nil && m.add(check) }
		if !accepts(current) && !slices.ContainsFunc(stored, accepts) {
			current = &mergedNote{PaymentNote: check, firstCheck: check.At}
			merged = append(merged, current)
		}
	}
	slices.SortStableFunc(merged, func(a, b *mergedNote) int { return cmp.Compare(b.At, a.At) })
	return merged, nil
}

// includes reports whether a check of the same identity adds nothing to the note.
func (n *PaymentNote) includes(check *PaymentNote) bool {
	isNew := func(lookup risk.TokenLookup) bool { return !slices.Contains(n.Asked, lookup) }
	return check.At <= n.At && n.At-check.At < maxPaymentAge && check.Size <= n.Size &&
		!slices.ContainsFunc(check.Asked, isNew)
}

// add merges a check into the note. It returns false if the check belongs to another payment.
func (m *mergedNote) add(check *PaymentNote) bool {
	first, last := min(m.firstCheck, check.At), max(m.At, check.At)
	if last-first >= maxPaymentAge || !check.join(m.PaymentNote) {
		return false
	}
	check.At = last
	m.PaymentNote, m.firstCheck = check, first
	return true
}

func (t *journalTxn) examineMerged(m *mergedNote, examine Examine) error {
	alerts, changed := examine(m.PaymentNote)
	if !changed {
		return nil
	}
	for i := range alerts {
		if err := t.addAlert(&alerts[i]); err != nil {
			return err
		}
	}
	if m.stored == nil || m.stored.ID < t.counts.FirstNote {
		return t.appendNote(m.PaymentNote)
	}
	m.ID = m.stored.ID
	t.counts.Bytes -= m.stored.cost()
	return t.setNote(m.PaymentNote)
}

// notesWithIdentity returns the stored notes with an identity, oldest first.
func (t *journalTxn) notesWithIdentity(identity PaymentKey) (notes []*mergedNote, err error) {
	ids, err := noteIDsOf(t.txn, identity)
	if err != nil {
		return nil, err
	}
	// The notes of earlier releases have only this entry.
	newest, err := t.readPaymentEntry(append([]byte{prefixPayment}, identity[:]...))
	if err != nil {
		return nil, err
	}
	if newest.firstCheck != 0 && !slices.Contains(ids, newest.id) {
		ids = append(ids, newest.id)
	}
	for _, id := range ids {
		n, err := t.note(id)
		if err != nil {
			return nil, err
		}
		if n != nil {
			notes = append(notes, &mergedNote{PaymentNote: n.Clone(), firstCheck: n.At, stored: n})
		}
	}
	slices.SortStableFunc(notes, func(a, b *mergedNote) int { return cmp.Compare(a.At, b.At) })
	return notes, nil
}

func identityKey(identity PaymentKey) []byte { return append([]byte{prefixIdentity}, identity[:]...) }

func noteIDsOf(txn *badger.Txn, identity PaymentKey) (ids []uint64, err error) {
	raw, err := get(txn, identityKey(identity))
	for ; len(raw) >= 8; raw = raw[8:] {
		ids = append(ids, binary.BigEndian.Uint64(raw))
	}
	return ids, err
}

// indexIdentity adds a note to the notes of its identity, or removes it.
func (t *journalTxn) indexIdentity(n *PaymentNote, isStored bool) error {
	identity := n.Identity()
	ids, err := noteIDsOf(t.txn, identity)
	if err != nil || identity == (PaymentKey{}) || slices.Contains(ids, n.ID) == isStored {
		return err
	}
	var value []byte
	for _, id := range append(ids, n.ID) {
		if isStored || id != n.ID {
			value = binary.BigEndian.AppendUint64(value, id)
		}
	}
	if value == nil {
		return t.remove(identityKey(identity))
	}
	t.writes += len(value) / 256 // a transaction is limited in bytes too
	return t.set(identityKey(identity), value)
}

// Forgotten returns the time up to which the journal may lack notes about the alerts that were raised. Logged
// checks up to then must not be examined, or their alerts would be repeated. It is zero before [Journal.Forget].
func (j *Journal) Forgotten() int64 { return j.counts.Load().Forgotten }

// Forget sets [Journal.Forgotten], in Unix milliseconds.
func (j *Journal) Forget(until int64) error {
	err := j.update(func(t *journalTxn) error {
		t.counts.Forgotten = max(1, until)
		t.counts.Newest = max(t.counts.Newest, until)
		return nil
	})
	if err != nil {
		return err
	}
	return j.sync()
}

// WatchedSince returns the times from which the journal has raised the alerts of this node's checks, and of its
// siblings'. Earlier alerts were up to other journals. copies is zero before [Journal.BeginWatching].
func (j *Journal) WatchedSince() (own, copies int64) {
	counts := j.counts.Load()
	return counts.OwnSince, counts.CopiesSince
}

// BeginWatching sets [Journal.WatchedSince], in Unix milliseconds.
func (j *Journal) BeginWatching(own, copies int64) error {
	return j.update(func(t *journalTxn) error {
		t.counts.OwnSince, t.counts.CopiesSince = own, copies
		return nil
	})
}
