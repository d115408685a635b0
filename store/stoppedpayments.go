package store

import "github.com/dgraph-io/badger/v4"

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
