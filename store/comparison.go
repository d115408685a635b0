package store

import "github.com/risknet/risknet/risk"

// FindHidden returns a listing that checks would no longer find after the given erasure, or nil if
// there is none. It may be called concurrently with Apply.
func (s *Store) FindHidden(erase *risk.Erase, now int64) (hidden *risk.HiddenListing, err error) {
	err = s.preview(func(txn *stateTxn, _ *meta) error {
		hidden, err = erase.FindHidden(txn, now)
		return err
	})
	return hidden, err
}

// CompareReports compares a batch of reports with the listings in the newest state, as of now. It
// may be called concurrently with Apply.
func (s *Store) CompareReports(comparison *risk.Comparison, now int64) (result risk.ComparisonResult, err error) {
	err = s.preview(func(txn *stateTxn, m *meta) error {
		result, err = comparison.Run(txn, m.head.Size, now)
		return err
	})
	return result, err
}
