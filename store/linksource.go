package store

import (
	"errors"

	"github.com/dgraph-io/badger/v4"

	"github.com/risknet/risknet/risk"
)

// errNoBody reports that a listing's content (its body) is missing. That indicates damage, except
// in a state that was rebuilt by replaying the ledger.
var errNoBody = errors.New("its body is missing")

// addSource attaches the source listing to detail, which must be a derived listing. When a listed merchant
// gets a new number, the hub lists that number too. The new listing is derived, and the original listing
// is its source; see [risk.LinkOrigin]. If the source no longer exists, addSource does nothing. If only
// the source's body is missing, detail's own body is used in its place.
func addSource(txn *badger.Txn, detail *risk.ListingDetail) error {
	id := detail.Listing.Item.Origin.LinkSource()
	raw, err := get(txn, risk.ListingRecordKey(id))
	if err != nil || raw == nil {
		return err
	}
	source, err := decodeListingDetail(txn, id, raw)
	if errors.Is(err, errNoBody) {
		var listing *risk.Listing
		if listing, err = risk.LoadListing(&uncachedReader{reader{txn: txn}}, id); err == nil {
			source = &risk.ListingDetail{Listing: *listing, Body: detail.Body}
		}
	}
	if err == nil {
		detail.SetSource(source)
	}
	return err
}
