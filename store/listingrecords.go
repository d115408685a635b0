package store

import (
	"github.com/dgraph-io/badger/v4"

	"github.com/risknet/risknet/risk"
)

// ListingRecords returns the listings with the given ids from the newest state, without their
// contents (bodies). listings[i] is nil if ids[i] no longer exists.
func (s *Store) ListingRecords(ids []risk.ListingID) (listings []*risk.Listing, err error) {
	err = s.queryNewest(func(m *meta, txn *badger.Txn) error {
		listings = make([]*risk.Listing, len(ids))
		for i, id := range ids {
			if listings[i], err = risk.LoadListing(&reader{meta: m, txn: txn}, id); err != nil {
				return err
			}
		}
		return nil
	})
	return listings, err
}
