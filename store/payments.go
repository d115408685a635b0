package store

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"slices"

	"github.com/dgraph-io/badger/v4"

	"github.com/risknet/risknet/risk"
)

// An institution may check one payment several times: before authorization, during it, and again
// after a timeout. Each check is described by a note, which has the payment and the
// answer. The older note for the same payment is merged into the new one, so that the institution
// receives only one alert if a party to the payment is listed later.

// Checks with the same key belong to the same payment if they occur within maxPaymentAge
// milliseconds of the first check.
const maxPaymentAge = 24 * 60 * 60 * 1000

// paymentKey returns a hash of the fields that all checks of a payment share: transaction id,
// amount, currency, payee and purpose. It returns nil if the transaction id is missing or may have
// been truncated.
func (n *PaymentNote) paymentKey() []byte {
	if n.Transaction == "" || len(n.Transaction) >= risk.MaxNameBytes {
		return nil
	}
	currency, _ := risk.Currencies.Canonical(n.Currency)
	payee := n.payee()
	data := appendUvarintString(binary.AppendVarint(make([]byte, 0, 64+len(n.Transaction)), n.Amount), cmp.Or(currency, n.Currency))
	data = append(append(data, uint8(n.Purpose), uint8(payee.Kind)), payee.Token[:]...)
	hash := sha256.Sum256(append(data, n.Transaction...))
	return append([]byte{prefixPayment}, hash[:16]...)
}

// payee returns the payee's identifier, or zero if there is no payee. If there are several, it
// picks the one with the lowest risk.Kind, as package check does.
func (n *PaymentNote) payee() Key {
	var payee Key
	start := 0
	for _, s := range n.Subjects {
		// n.Asked lists the lookups of all subjects. s.Asked counts the lookups of one subject.
		lookups := n.Asked[start : start+s.Asked]
		start += s.Asked
		if s.Role == risk.RolePayee && len(lookups) > 0 && (payee.Kind == 0 || s.Kind < payee.Kind) {
			payee = Key{s.Kind, risk.PrimaryToken(s.Kind, lookups).Token}
		}
	}
	return payee
}

// paymentIndexEntry is the value stored under a payment's key. The zero value means not found.
type paymentIndexEntry struct {
	id         uint64 // id of the payment's newest note
	firstCheck int64  // time of the first check
}

func (t *journalTxn) readPaymentEntry(key []byte) (p paymentIndexEntry, err error) {
	raw, err := get(t.txn, key)
	if err == nil && len(raw) == 16 {
		p = paymentIndexEntry{binary.BigEndian.Uint64(raw), int64(binary.BigEndian.Uint64(raw[8:]))}
	}
	return p, err
}

func (t *journalTxn) setPaymentEntry(key []byte, p paymentIndexEntry) error {
	if key == nil {
		return nil
	}
	value := binary.BigEndian.AppendUint64(make([]byte, 0, 16), p.id)
	return t.set(key, binary.BigEndian.AppendUint64(value, uint64(p.firstCheck)))
}

// removePaymentKey deletes the payment key of a note that is being removed, unless the key already
// points to a newer note.
func (t *journalTxn) removePaymentKey(id uint64, n *PaymentNote) error {
	key := n.paymentKey()
	if key == nil {
		return nil
	}
	p, err := t.readPaymentEntry(key)
	if err != nil || p.firstCheck == 0 || p.id != id {
		return err
	}
	return t.remove(key)
}

// joinOlderNote merges the older note for the same payment into n, and removes the older note. It
// returns the time of the payment's first check.
func (t *journalTxn) joinOlderNote(n *PaymentNote, key []byte) (firstCheck int64, err error) {
	n.Since = n.Size // ledger size from which later changes must be examined
	if key == nil {
		return n.At, nil
	}
	p, err := t.readPaymentEntry(key)
	if err != nil || p.firstCheck == 0 || max(n.At-p.firstCheck, p.firstCheck-n.At) >= maxPaymentAge {
		return n.At, err
	}
	old, err := t.note(p.id)
	if err != nil || old == nil || !n.join(old) {
		return n.At, err
	}
	n.At = max(n.At, old.At)
	t.counts.MergedNotes++
	return p.firstCheck, t.removeNote(p.id, old)
}

// join merges old into n. The result contains the subjects of both notes, and the listings already
// reported to the institution for each subject. It returns false if the result would be too large.
func (n *PaymentNote) join(old *PaymentNote) bool {
	// Start from the note with the larger ledger size, because it holds the latest answer sent to the
	// institution. This can be the older note, because an alert may have updated it while the newer check
	// was running.
	latest, other := n, old
	if old.Size > n.Size {
		latest, other = old, n
	}
	subjects, lookups, listings := slices.Clone(latest.Subjects), slices.Clone(latest.Asked), slices.Clone(latest.Told)
	start := 0
	for i, s := range other.Subjects {
		subjectLookups := other.Asked[start : start+s.Asked]
		start += s.Asked
		if !slices.ContainsFunc(subjectLookups, func(lookup risk.TokenLookup) bool { return !slices.Contains(latest.Asked, lookup) }) {
			continue // latest already has all lookups of this subject
		}
		for _, notified := range other.Told {
			if int(notified.Subject) == i && !slices.ContainsFunc(listings, func(existing NotifiedListing) bool { return existing.Listing == notified.Listing }) {
				notified.Subject = uint8(len(subjects))
				listings = append(listings, notified)
			}
		}
		subjects, lookups = append(subjects, s), append(lookups, subjectLookups...)
	}
	if len(subjects) > risk.MaxSubjects || len(lookups) > risk.MaxTokenLookups {
		return false
	}
	n.Since = min(n.Size, old.Size)
	if len(listings) > len(latest.Told) {
		n.Since = 0 // the union has extra listings: examine the whole ledger again
	}
	n.Subjects, n.Asked, n.Told, n.Size = subjects, lookups, listings, latest.Size
	return true
}

// maxNotesPerToken limits how many notes FindPaidTokens reads per token. A note is the journal's
// record of a payment check. A token is the keyed hash of an identifier, such as a phone number.
const maxNotesPerToken = 16

// FindPaidTokens returns the indexes, in ascending order, of the tokens that appear in a payment
// that the node allowed to proceed.
func (j *Journal) FindPaidTokens(kind risk.Kind, tokens []risk.Token) (indexes []uint32, err error) {
	if c := j.counts.Load(); c.FirstNote == c.NextNote {
		return nil, nil
	}
	order := make([]uint32, len(tokens)) // indexes sorted by token, the journal's key order
	for i := range order {
		order[i] = uint32(i)
	}
	slices.SortFunc(order, func(a, b uint32) int { return bytes.Compare(tokens[a][:], tokens[b][:]) })
	err = j.journalDB.view(j.version.Load(), func(txn *badger.Txn) error {
		it := txn.NewIterator(badger.IteratorOptions{Prefix: []byte{prefixToken, byte(kind)}})
		defer it.Close()
		for _, i := range order {
			start := tokenKey(Key{kind, tokens[i]}, 0)
			if !it.Valid() || bytes.Compare(it.Item().Key(), start) < 0 {
				if it.Seek(start); !it.Valid() {
					return nil // no notes for this or any later token
				}
			}
			paid, err := wasPaid(txn, it, start[:len(start)-8])
			if err != nil {
				return err
			}
			if paid {
				indexes = append(indexes, i)
			}
		}
		return nil
	})
	slices.SortFunc(indexes, cmp.Compare[uint32])
	return indexes, err
}

// wasPaid reports whether any of a token's first maxNotesPerToken notes records an allowed payment.
// The token's keys start with prefix, and the iterator must already be positioned at the first such
// key, if there is one.
func wasPaid(txn *badger.Txn, it *badger.Iterator, prefix []byte) (bool, error) {
	for range maxNotesPerToken {
		if !it.ValidForPrefix(prefix) {
			return false, nil
		}
		key := it.Item().Key()
		raw, err := get(txn, append([]byte{prefixNote}, key[len(key)-8:]...))
		if err != nil {
			return false, err
		}
		if n, err := decodeNote(raw); err == nil && n.WasLetThrough() { // ignore damaged notes
			return true, nil
		}
		it.Next()
	}
	return false, nil
}

// OldestNoteTime returns the time of the oldest note in Unix milliseconds, or zero if the journal
// is empty.
func (j *Journal) OldestNoteTime() (oldest int64, err error) {
	if statsOldest := j.Stats().Oldest; statsOldest != 0 {
		return statsOldest, nil
	}
	err = j.journalDB.view(j.version.Load(), func(txn *badger.Txn) error { // Stats().Oldest is unset just after the journal is opened
		it := txn.NewIterator(badger.IteratorOptions{Prefix: []byte{prefixNote}})
		defer it.Close()
		for it.Rewind(); it.Valid(); it.Next() {
			raw, err := it.Item().ValueCopy(nil)
			if err != nil {
				return err
			}
			if n, err := decodeNote(raw); err == nil {
				oldest = n.At
				return nil
			}
		}
		return nil
	})
	return oldest, err
}

// WasLetThrough reports whether the note is a payment check whose advice allowed the money to move.
func (n *PaymentNote) WasLetThrough() bool {
	return n.Purpose == risk.PurposeScreening && n.Advice < risk.HoldFunds
}

// When the active rules change, a node rechecks the payments that the previous rules stopped. If a
// payment may now proceed, the node alerts the institution. The journal records the last answer for
// each payment, so the alert is sent only once, even across restarts.

// PaymentKey identifies a payment. The journal's record of a check is a [PaymentNote], and all notes for
// one payment share a key.
type PaymentKey [16]byte

// PaymentKey returns the key of the note's payment. It returns false if the payment has no usable
// transaction id.
func (n *PaymentNote) PaymentKey() (key PaymentKey, hasKey bool) {
	raw := n.paymentKey()
	if raw != nil {
		copy(key[:], raw[1:])
	}
	return key, raw != nil
}

// FindPayments returns the id of the newest note for each payment. Payments without a note are
// omitted.
func (j *Journal) FindPayments(keys []PaymentKey) (notes map[PaymentKey]uint64, err error) {
	notes = map[PaymentKey]uint64{}
	err = j.journalDB.view(j.version.Load(), func(txn *badger.Txn) error {
		t := &journalTxn{journal: j, txn: txn}
		for _, key := range keys {
			note, err := t.readPaymentEntry(append([]byte{prefixPayment}, key[:]...))
			if err != nil {
				return err
			}
			if note.firstCheck != 0 {
				notes[key] = note.id
			}
		}
		return nil
	})
	return notes, err
}

// Rules returns the value last passed to [Journal.SetRules], or "" if there is none.
func (j *Journal) Rules() string { return j.counts.Load().Rules }

// SetRules records an identifier of the rules that were active during the last recheck of stopped
// payments.
func (j *Journal) SetRules(rules string) error {
	return j.update(func(t *journalTxn) error {
		t.counts.Rules = rules
		return nil
	})
}
