package store

import (
	"errors"

	"github.com/dgraph-io/badger/v4"

	"github.com/risknet/risknet/risk"
)

// errNoBody reports a listing without a body. That indicates damage, except in a replay.
var errNoBody = errors.New("has no body")

// addSource attaches the source to a listing that links a merchant's new number to a case; see [risk.LinkOrigin]. The
// source of a listing that has ended long ago may have been removed. If a replay lacks the body of the source, the
// content of the link replaces it.
func addSource(txn *badger.Txn, s *risk.ListingDetail) error {
	id := s.Listing.Item.Origin.LinkSource()
	raw, err := get(txn, risk.ListingRecordKey(id))
	if err != nil || raw == nil {
		return err
	}
	source, err := standingOf(txn, id, raw)
	if errors.Is(err, errNoBody) {
		var listing *risk.Listing
		if listing, err = risk.LoadListing(&direct{reader{txn: txn}}, id); err == nil {
			source = &risk.ListingDetail{Listing: *listing, Body: s.Body}
		}
	}
	if err == nil {
		s.SetSource(source)
	}
	return err
}
