package store

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/maphash"
	"slices"

	"github.com/dgraph-io/badger/v4"

	"github.com/risknet/risknet/risk"
)

// link is an index entry that points from a listing key to the newest listing with that key. If
// that listing is undone, the link may point back to an older one. A link is rewritten whenever its
// listing's record changes, so both have the same badger version. If a block is damaged, badger may
// return an outdated link or record, which the reader detects because the versions differ.
type link struct {
	key        risk.ListingKey
	to         risk.ListingID
	version    uint64 // badger version before this transaction; 0 if the link did not exist
	exists     bool   // the link exists
	isModified bool   // this transaction has written or removed it
}

// linkHashSeed is the seed of linkSum. It is different in each process, so these sums are never stored.
var linkHashSeed = maphash.MakeSeed()

// linkSum returns a link's contribution to the checksum of all links of its token. A reader that
// knows the checksum can detect missing or outdated links.
func linkSum(key []byte, version uint64) uint16 {
	var buffer [risk.ListingKeyBytes + risk.ItemIDBytes + 8]byte
	return uint16(maphash.Bytes(linkHashSeed, binary.BigEndian.AppendUint64(append(buffer[:0], key...), version)))
}

func findLink(txn *badger.Txn, k risk.ListingKey) (link, error) {
	item, err := txn.Get(linkKey(k))
	if errors.Is(err, badger.ErrKeyNotFound) {
		return link{}, nil
	}
	if err != nil {
		return link{}, err
	}
	return readLink(item)
}

func readLink(item *badger.Item) (link, error) {
	l := link{version: item.Version(), exists: true}
	err := item.Value(func(raw []byte) error {
		if len(raw) != risk.ItemIDBytes {
			return fmt.Errorf("%w: a link has an invalid length of %d bytes", ErrDamaged, len(raw))
		}
		l.to = risk.ReadItemID(raw)
		return nil
	})
	return l, err
}

// link returns the link for a key, including changes made by this transaction.
func (c *stateTxn) link(k risk.ListingKey) (*link, error) {
	if l := c.links[k]; l != nil {
		return l, nil
	}
	l, guessed := c.guessLink(k)
	if !guessed && !c.store.opts.Lacks(c.store.committed.Load().version(), Key{k.Kind, k.Token}) {
		var err error
		if l, err = findLink(c.txn, k); err != nil {
			return nil, err
		}
	}
	l.key = k
	if len(c.linkPool) == cap(c.linkPool) {
		c.linkPool = make([]link, 0, 128)
	}
	c.linkPool = append(c.linkPool, l)
	pooledLink := &c.linkPool[len(c.linkPool)-1]
	c.links[k] = pooledLink
	if k.Beside != (risk.ListingID{}) {
		plain := k
		plain.Beside = risk.ListingID{}
		c.additionalLinks[plain] = append(c.additionalLinks[plain], pooledLink)
	}
	return pooledLink, nil
}

// Beside returns the ids of the additional listings that share key k, in ascending order; see
// risk.Case. The result includes listings added by this transaction.
func (c *stateTxn) Beside(k risk.ListingKey) ([]risk.ListingID, error) {
	version := c.store.committed.Load().version()
	if isNewToken := c.store.opts.Lacks(version, Key{k.Kind, k.Token}); !isNewToken {
		if err := c.readAdditionalLinks(version, k); err != nil {
			return nil, err
		}
	}
	var ids []risk.ListingID
	for _, l := range c.additionalLinks[k] {
		if l.exists {
			c.requiredRecords[string(risk.ListingRecordKey(l.to))] = l.committedVersion()
			ids = append(ids, l.to)
		}
	}
	slices.SortFunc(ids, func(a, b risk.ListingID) int { return cmp.Compare(packListingID(a), packListingID(b)) })
	return ids, nil
}

// readAdditionalLinks reads the additional links of a key that were committed before this transaction.
func (c *stateTxn) readAdditionalLinks(version uint64, k risk.ListingKey) error {
	txn := c.meta.gen.db.NewTransactionAt(version, false)
	defer txn.Discard()
	var keys []risk.ListingKey
	err := walk(txn, linkKey(k), func(item *badger.Item) error {
		if one := risk.ParseListingKey(item.Key()[1:]); one.Beside != (risk.ListingID{}) {
			keys = append(keys, one)
		}
		return nil
	})
	if err != nil {
		return err
	}
	for _, one := range keys {
		if _, err := c.link(one); err != nil {
			return err
		}
	}
	return nil
}

func (c *stateTxn) markModified(l *link) {
	if !l.isModified {
		l.isModified = true
		c.modifiedLinks = append(c.modifiedLinks, l)
	}
}

// Find returns the newest listing of a key. It returns false if there is none.
func (c *stateTxn) Find(k risk.ListingKey) (risk.ListingID, bool, error) {
	l, err := c.link(k)
	if err != nil || !l.exists {
		return risk.ListingID{}, false, err
	}
	c.requiredRecords[string(risk.ListingRecordKey(l.to))] = l.committedVersion()
	return l.to, true, nil
}

// committedVersion returns the version on disk, or 0 if this transaction has changed the link.
func (l *link) committedVersion() uint64 {
	if l.isModified {
		return 0
	}
	return l.version
}

// Link makes a listing the newest of its key.
func (c *stateTxn) Link(k risk.ListingKey, id risk.ListingID) error {
	l, err := c.link(k)
	if err != nil {
		return err
	}
	if !l.exists {
		c.meta.links++
	}
	l.to, l.exists = id, true
	c.markModified(l)
	return c.set(appendLinkKey(c.slab.allocate(linkKeyBytes), &k), id.AppendTo(c.slab.allocate(risk.ItemIDBytes)))
}

// Unlink removes the link to a listing, unless it already points to another listing.
func (c *stateTxn) Unlink(k risk.ListingKey, id risk.ListingID) error {
	l, err := c.link(k)
	if err != nil || !l.exists || l.to != id {
		return err
	}
	c.meta.links--
	l.exists = false
	c.markModified(l)
	return c.delete(linkKey(k))
}

// relink rewrites a listing's link after its record has changed. During a replay, the body may be
// missing. In that case the key is unknown, and there is no link to rewrite.
func (c *stateTxn) relink(ch *risk.Change) error {
	if id := risk.ParseListingRecordKey(ch.Key); c.recent.id == id && c.recent.isCurrentAt(c.meta.latestTimestamp) {
		return c.rewriteLinkIfTarget(c.recent.key, id)
	}
	listing, err := risk.ReadListing(risk.ParseListingRecordKey(ch.Key), ch.New)
	if err != nil {
		return err
	}
	body, err := c.body(listing.Rev)
	if err != nil || body.Erased() {
		return err
	}
	content, err := risk.DecodeListingBody(body.Data)
	if err != nil {
		return err
	}
	return c.rewriteLinkIfTarget((&risk.ListingDetail{Listing: *listing, Body: *content}).Key(), listing.ID)
}

// rewriteLinkIfTarget rewrites a link if it points to the given listing.
func (c *stateTxn) rewriteLinkIfTarget(k risk.ListingKey, id risk.ListingID) error {
	if l, err := c.link(k); err != nil || !l.exists || l.to != id {
		return err
	}
	return c.Link(k, id)
}

// changedTokens returns the tokens of the links that this transaction has changed.
func (c *stateTxn) changedTokens() (linked, unlinked []TokenChange) {
	linked = make([]TokenChange, 0, len(c.modifiedLinks))
	var buffer [risk.ListingKeyBytes + risk.ItemIDBytes]byte
	for _, l := range c.modifiedLinks {
		raw := l.key.AppendTo(buffer[:0])
		t := TokenChange{Key: Key{l.key.Kind, l.key.Token}}
		if l.version != 0 {
			t.Delta -= linkSum(raw, l.version)
		}
		switch {
		case l.exists:
			t.Delta += linkSum(raw, c.meta.version())
			linked = append(linked, t)
		case l.version != 0:
			unlinked = append(unlinked, t)
		}
	}
	return linked, unlinked
}
