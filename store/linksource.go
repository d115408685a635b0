package store

import (
	"errors"

	"github.com/dgraph-io/badger/v4"

	"github.com/risknet/risknet/risk"
)

// errNoBody reports a listing without a body. That indicates damage, except in a replay.
var errNoBody = errors.New("has no body")

// addSource loads the source of s and attaches it. s must be a link: a listing that extends another
// listing, its source, to a merchant's new number; see [risk.LinkOrigin]. If the link ended long
// ago, its source may have been removed, and nothing is attached. If a replay lacks the source's
// body, the link's body is used in its place.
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
