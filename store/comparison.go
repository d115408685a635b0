package store

import (
	"github.com/dgraph-io/badger/v4"

	"github.com/risknet/risknet/risk"
)

// CompareReports compares reports with the newest state at the time at. It may run at the same time as
// Apply. It reads through a transaction that is never committed, because a transaction also finds listings
// beside others, and reads a repeated list ahead.
func (s *Store) CompareReports(comparison *risk.Comparison, at int64) (result risk.Compared, err error) {
	err = s.newest(func(m *meta, _ *badger.Txn) error {
		apart := &Store{opts: s.opts} // does not share the data with which Apply works
		apart.now.Store(m)
		c := apart.begin()
		defer c.end()
		result, err = comparison.Run(c, m.head.Size, at)
		return err
	})
	return result, err
}
