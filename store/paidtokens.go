package store

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/dgraph-io/badger/v4"

	"github.com/risknet/risknet/risk"
)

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
		if n, err := decodeNote(raw); err == nil && n.wasLetThrough() { // ignore damaged notes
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

// wasLetThrough reports whether the note is a payment check whose advice allowed the money to move.
func (n *PaymentNote) wasLetThrough() bool {
	return n.Purpose == risk.PurposeScreening && n.Advice < risk.HoldFunds
}
