package store

import (
	"github.com/dgraph-io/badger/v4"

	"github.com/risknet/risknet/risk"
)

// LatestAction returns the last action that an institution reported taking because of the listing,
// or zero if there is none. Actions, also called measures, use the same values as advice.
func (r *Reader) LatestAction(version uint64, id risk.ListingID, reporter risk.ID) (action risk.Advice, err error) {
	err = r.gen.view(version, func(txn *badger.Txn) error {
		key := append(id.AppendTo([]byte{risk.TableActs}), reporter[:]...) // the table of actions
		raw, err := get(txn, key)
		if err != nil || raw == nil {
			return err
		}
		record, err := risk.ReadMeasureRecord(key, raw)
		if err != nil {
			return damageErrorf("invalid action record for listing %s: %w", id, err)
		}
		action = record.Action
		return nil
	})
	return action, err
}
