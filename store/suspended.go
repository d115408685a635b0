package store

import (
	"context"

	"github.com/dgraph-io/badger/v4"

	"github.com/risknet/risknet/risk"
)

// SuspendedListings calls visit for each listing with the state [risk.Suspended], in the order of their
// ids. Some of them may have expired. It scans the records of all listings.
func (r *Reader) SuspendedListings(ctx context.Context, version uint64, visit func(*risk.Listing)) error {
	return r.gen.scan(version, func(txn *badger.Txn) error {
		return walk(txn, []byte{risk.TableListings}, func(item *badger.Item) error {
			if err := ctx.Err(); err != nil {
				return err
			}
			return visitItemRecord(item, func(key, record []byte) error {
				if !risk.IsSuspendedRecord(record) {
					return nil
				}
				l, err := risk.ReadListing(risk.ParseListingRecordKey(key), record)
				if err != nil {
					return damageErrorf("listing %x: %w", key, err)
				}
				visit(l)
				return nil
			})
		})
	})
}
