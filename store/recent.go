package store

import (
	"errors"

	"github.com/dgraph-io/badger/v4"

	"github.com/risknet/risknet/risk"
)

// cachedListing caches the stored value of the listing that a transaction last read or wrote. Applying a
// command typically reads a listing's record, reads the body (content) stored with it, and then
// changes the record. Without this cache, those steps would cost five lookups in badger.
type cachedListing struct {
	id        risk.ListingID
	raw       []byte // nil if the cache is empty
	version   uint64 // the record's version before this transaction wrote it
	isWritten bool   // written by this transaction

	// isKeyRead is set once key and isCurrent have been decoded from raw. isCurrent means that the listing
	// has not ended.
	isKeyRead, isCurrent bool
	key                  risk.ListingKey
}

// read returns the value and version of a key, using the cache for listings. The value is nil if
// the key does not exist.
func (c *stateTxn) read(key []byte) (raw []byte, version uint64, err error) {
	if key[0] != risk.TableListings {
		return c.readUncached(key)
	}
	id := risk.ParseListingRecordKey(key)
	if c.recent.raw != nil && c.recent.id == id {
		return c.recent.raw, c.recent.version, nil
	}
	// c.ahead prefetches the next listing while listings are read in order.
	if c.hasNext() && c.ahead.nextListing.id == id {
		c.useNext()
		return c.recent.raw, c.recent.version, nil
	}
	if raw, version, err = c.readUncached(key); err == nil && raw != nil {
		c.recent = cachedListing{id: id, raw: raw, version: version, isWritten: c.ahead.changed[id]}
		c.ahead.updateRunAfterLookup(id)
	}
	return raw, version, err
}

// readUncached reads a key from badger's tables.
func (c *stateTxn) readUncached(key []byte) (raw []byte, version uint64, err error) {
	item, err := c.txn.Get(key)
	if errors.Is(err, badger.ErrKeyNotFound) {
		return nil, 0, nil
	}
	if err != nil {
		return nil, 0, err
	}
	raw, err = item.ValueCopy(nil)
	return raw, item.Version(), err
}

// recordWrite updates the cache after a write. The value is nil if the key was deleted.
func (c *stateTxn) recordWrite(key, value []byte) {
	if key[0] != risk.TableListings {
		return
	}
	id := risk.ParseListingRecordKey(key)
	c.recent = cachedListing{id: id, raw: value, version: c.txn.ReadTs(), isWritten: true}
	if id.Leaf < c.store.committed.Load().head.Size { // new listings are never read ahead
		c.ahead.changed[id] = true
	}
}

// body returns an item's body. The body is stored either with the listing's record or under a
// separate key.
func (c *stateTxn) body(id risk.ItemID) (risk.Body, error) {
	if c.recent.raw != nil && c.recent.id == id {
		if _, rawBody, err := splitListing(c.recent.raw); err != nil || rawBody != nil {
			return parseBody(rawBody, err)
		}
	}
	return readBody(c.txn, id)
}

func parseBody(raw []byte, err error) (risk.Body, error) {
	if err != nil || raw == nil {
		return risk.Body{}, err
	}
	return risk.ReadBody(raw)
}
