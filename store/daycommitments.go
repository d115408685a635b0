package store

import (
	"github.com/dgraph-io/badger/v4"

	"github.com/risknet/risknet/risk"
)

// DayCommitments calls visit for each closed day. An institution closes a day by publishing a hash
// of its payment totals for that day.
func (s *Store) DayCommitments(visit func(*risk.ClosedDay)) error {
	return s.scanNewest(func(_ *meta, txn *badger.Txn) error {
		return walk(txn, []byte{risk.TableDaysClosed}, func(item *badger.Item) error {
			return item.Value(func(raw []byte) error {
				d, err := risk.ReadClosedDay(item.Key(), raw)
				if err != nil {
					return damageErrorf("read a closed day: %w", err)
				}
				visit(d)
				return nil
			})
		})
	})
}
