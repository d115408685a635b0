package store

import (
	"github.com/dgraph-io/badger/v4"

	"github.com/risknet/risknet/risk"
)

// CompareReports compares a batch of reports with the listings in the newest state, as of now. It
// may be called concurrently with Apply.
//
// It reads through a write transaction that it never commits, for two reasons. A listing can exist in
// parallel with another one of the same key, and only a transaction finds it; see
// [risk.ListingKey.Beside]. A transaction also prefetches listings, which is faster if the same reports
// were submitted before.
func (s *Store) CompareReports(comparison *risk.Comparison, now int64) (result risk.Compared, err error) {
	err = s.newest(func(m *meta, _ *badger.Txn) error {
		scratch := &Store{opts: s.opts} // shares no mutable state with Apply
		scratch.committed.Store(m)
		txn := scratch.begin()
		defer txn.end()
		result, err = comparison.Run(txn, m.head.Size, now)
		return err
	})
	return result, err
}
