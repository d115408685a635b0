package store

import (
	"fmt"

	"github.com/dgraph-io/badger/v4"

	"github.com/risknet/risknet/risk"
)

// ChangeReason returns the reason given when the listing was last lifted, suspended or resumed. It
// returns "" if no reason was given or the text has been deleted.
func (r *Reader) ChangeReason(version uint64, l *risk.Listing) (text string, err error) {
	if l.Cause == (risk.ItemID{}) {
		return "", nil
	}
	err = r.gen.view(version, func(txn *badger.Txn) error {
		body, err := readBody(txn, l.Cause)
		text = string(body.Data)
		return err
	})
	return text, err
}

// verifyTextRecords verifies that each [risk.TextRecord] (a change reason or the text of a
// complaint) matches its recorded hash.
func verifyTextRecords(txn *badger.Txn) error {
	return walk(txn, []byte{risk.TableTextRecords}, func(item *badger.Item) error {
		return item.Value(func(raw []byte) error {
			c, err := risk.ReadTextRecord(item.Key(), raw)
			if err != nil {
				return fmt.Errorf("read a text record: %w", err)
			}
			return verifyBody(txn, c.ID, c.Commitment)
		})
	})
}
