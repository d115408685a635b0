package simulation

import (
	"slices"

	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
)

// listingCache is the source of a network's checkers, and takes the place of their filters. Each
// filter would copy its recent changes for every report. And a fraudster may take thousands of payments
// between two reports, while reading his listings costs many times the rest of a check.
type listingCache struct {
	check.Source
	reader    *store.Reader
	wasListed map[check.Key]bool
	byKey     map[check.Key][]risk.ListingDetail
}

var _ check.TruncatingSource = (*listingCache)(nil)

const maxCachedKeys = 1 << 16

// StandingAt is what checks call. They have no checksum to compare, so it returns none.
func (c *listingCache) StandingAt(version uint64, kind risk.Kind, token risk.Token, now int64) ([]risk.ListingDetail, check.ListingChecksum, error) {
	key := check.Key{Kind: kind, Token: token}
	if !c.wasListed[key] {
		return nil, 0, nil
	}
	if listings, isCached := c.byKey[key]; isCached {
		return listings, 0, nil
	}
	listings, _, err := c.reader.StandingAt(version, kind, token, now)
	if len(c.byKey) == maxCachedKeys {
		clear(c.byKey)
	}
	if err == nil {
		c.byKey[key] = listings
	}
	return listings, 0, err
}

// takeChangedKeys removes them from a batch, so that the checkers' filters stay empty.
func (c *listingCache) takeChangedKeys(batch *check.Batch) {
	for _, changed := range slices.Concat(batch.Linked, batch.Unlinked) {
		c.wasListed[changed.Key] = true
		delete(c.byKey, changed.Key)
	}
	batch.Linked, batch.Unlinked = nil, nil
}

// forgetAll follows a command that may change a reputation, and with it the weight of other listings.
// A report does not, as long as nobody confirms it.
func (c *listingCache) forgetAll() { clear(c.byKey) }
