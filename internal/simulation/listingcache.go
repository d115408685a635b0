package simulation

import (
	"slices"

	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
)

// listingCache is the source of a network's checkers. A fraudster may take thousands of payments
// between two reports, and reading his listings costs many times the rest of a check.
type listingCache struct {
	check.Source
	reader *store.Reader
	byKey  map[check.Key]cachedListings
}

type cachedListings struct {
	listings []risk.ListingDetail
	sum      check.ListingChecksum
}

const maxCachedKeys = 1 << 14

// StandingAt is what checks call. Listings that are in force come first, and none begins later than its report.
func (c *listingCache) StandingAt(version uint64, kind risk.Kind, token risk.Token, now int64) ([]risk.ListingDetail, check.ListingChecksum, error) {
	key := check.Key{Kind: kind, Token: token}
	if cached, isCached := c.byKey[key]; isCached {
		return cached.listings, cached.sum, nil
	}
	listings, sum, err := c.reader.StandingAt(version, kind, token, now)
	if len(c.byKey) == maxCachedKeys {
		clear(c.byKey)
	}
	if err == nil {
		c.byKey[key] = cachedListings{listings, sum}
	}
	return listings, sum, err
}

// forgetChanged follows each commit.
func (c *listingCache) forgetChanged(batch *check.Batch) {
	for _, changed := range slices.Concat(batch.Linked, batch.Unlinked) {
		delete(c.byKey, changed.Key)
	}
}

// forgetAll follows a command that may change a reputation, and with it the weight of other listings.
// A report does not, as long as nobody confirms it.
func (c *listingCache) forgetAll() { clear(c.byKey) }
