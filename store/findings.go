package store

import (
	"github.com/dgraph-io/badger/v4"

	"github.com/risknet/risknet/risk"
)

// FindingsOf counts the findings about a listing, grouped by result. A finding is an institution's
// feedback on whether the listing was correct.
func (r *Reader) FindingsOf(version uint64, id risk.ListingID) (counts map[risk.FindingResult]uint32, err error) {
	err = r.gen.view(version, func(txn *badger.Txn) error {
		return walk(txn, id.AppendTo([]byte{risk.TableFindings}), func(item *badger.Item) error {
			return item.Value(func(raw []byte) error {
				f, err := risk.ReadFinding(item.Key(), raw)
				if err != nil {
					return damageErrorf("read a finding about listing %s: %w", id, err)
				}
				// A record without a reporter is not a finding. It only marks the listing as confirmed.
				if f.Reporter.IsZero() {
					return nil
				}
				if counts == nil {
					counts = map[risk.FindingResult]uint32{}
				}
				counts[f.Result]++
				return nil
			})
		})
	})
	return counts, err
}
