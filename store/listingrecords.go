package store

import (
	"github.com/dgraph-io/badger/v4"

	"github.com/risknet/risknet/risk"
)

// ListingRecords returns the listings with the given ids from the newest state, without their
// bodies. list[i] is nil if ids[i] no longer exists.
func (s *Store) ListingRecords(ids []risk.ListingID) (list []*risk.Listing, err error) {
	err = s.newest(func(m *meta, txn *badger.Txn) error {
		list = make([]*risk.Listing, len(ids))
		for i, id := range ids {
			if list[i], err = risk.LoadListing(&reader{meta: m, txn: txn}, id); err != nil {
				return err
			}
		}
		return nil
	})
	return list, err
}
