package store

import (
	"fmt"

	"github.com/dgraph-io/badger/v4"

	"github.com/risknet/risknet/risk"
)

// verifyEarlierVersions verifies the stored contents (bodies) of superseded listing versions. These
// versions are kept so that an import can be undone.
func verifyEarlierVersions(txn *badger.Txn) error {
	return walk(txn, []byte{risk.TableEarlierVersions}, func(item *badger.Item) error {
		return item.Value(func(raw []byte) error {
			_, err := verifyEarlierVersion(txn, item.Key(), raw)
			return err
		})
	})
}

// verifyEarlierVersion verifies one superseded version, and returns the number of bodies stored for
// it (0 or 1).
func verifyEarlierVersion(txn *badger.Txn, key, value []byte) (bodies uint64, err error) {
	version, err := risk.ReadEarlierVersion(key, value)
	if err != nil {
		return 0, fmt.Errorf("read an earlier version of a listing: %w", err)
	}
	if !version.ReplacedBody { // the command did not replace the body
		return 0, nil
	}
	return 1, verifyBody(txn, version.Listing.Rev, version.Listing.Item.Commitment)
}
