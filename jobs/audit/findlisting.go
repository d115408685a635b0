package audit

import (
	"context"
	"slices"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
)

// bodyReader reads the ledger and the payloads (bodies) of its entries. [Log] implements it.
type bodyReader interface {
	Checkpoint(ctx context.Context) (*SignedCheckpoint, error)
	Bodies(ctx context.Context, leaf uint64) ([]risk.Body, error)
}

// listingReader looks up listings by token. [client.Client] implements it.
type listingReader interface {
	ListingsOf(ctx context.Context, kind string, tokens []*apiv1.AskedToken) ([]*apiv1.Listing, error)
}

// FindListing returns the listing with the given id, or nil if there is none.
// Nodes look up listings only by token (the hash of the listed identifier), so FindListing first
// reads the token from the ledger.
func FindListing(ctx context.Context, log bodyReader, node listingReader, id risk.ListingID) (*apiv1.Listing, error) {
	signed, err := log.Checkpoint(ctx)
	if err != nil || id.Leaf >= signed.Size {
		return nil, err
	}
	bodies, err := log.Bodies(ctx, id.Leaf)
	if err != nil || int(id.Item) >= len(bodies) {
		return nil, err
	}
	body, err := risk.DecodeListingBody(bodies[id.Item].Data)
	if err != nil { // the body was erased, or the item is not a listing
		return nil, nil //nolint:nilerr // there is no such listing
	}
	token := []*apiv1.AskedToken{{Epoch: uint32(body.Epoch), Token: body.Token[:]}}
	// Try every kind, because reading the kind from the ledger could fetch up to 16 MiB.
	for _, kind := range risk.AllKinds() {
		listings, err := node.ListingsOf(ctx, kind.String(), token)
		if err != nil {
			return nil, err
		}
		if i := slices.IndexFunc(listings, func(l *apiv1.Listing) bool { return l.Id == id.String() }); i >= 0 {
			return listings[i], nil
		}
	}
	return nil, nil
}
