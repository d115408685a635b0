package store

import (
	"github.com/dgraph-io/badger/v4"

	"github.com/risknet/risknet/risk"
)

// CompareReports compares reports with the newest state, as of the given time. It may be called
// concurrently with Apply.
//
// It reads through a write transaction that it never commits. Unlike a plain reader, a transaction
// also finds listings whose key has [risk.ListingKey.Beside] set, and it prefetches listings, which
// speeds up the comparison if the same list was reported before.
func (s *Store) CompareReports(comparison *risk.Comparison, at int64) (result risk.Compared, err error) {
	err = s.newest(func(m *meta, _ *badger.Txn) error {
		scratch := &Store{opts: s.opts} // shares no mutable state with Apply
		scratch.now.Store(m)
		txn := scratch.begin()
		defer txn.end()
		result, err = comparison.Run(txn, m.head.Size, at)
		return err
	})
	return result, err
}
