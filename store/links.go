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
	others     []risk.Token // the listing's other tokens
	version    uint64       // badger version before this transaction; 0 if the link did not exist
	exists     bool         // the link exists
	isModified bool         // this transaction has written or removed it
	previous   *link        // the link of the same token that was modified before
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
	err := item.Value(func(raw []byte) (err error) {
		l.to, l.others, err = parseLinkValue(raw)
		return err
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
	if k.Beside != (risk.ListingID{}) && !isPlainLink(k) {
		shared := k
		shared.Beside = risk.ListingID{}
		c.additionalLinks[shared] = append(c.additionalLinks[shared], pooledLink)
	}
	return pooledLink, nil
}

// Without these methods, the state machine would fall back to another result, and compute another root.
var (
	_ risk.ParallelFinder = (*stateTxn)(nil)
	_ risk.SubjectFinder  = (*stateTxn)(nil)
)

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

// FindAll returns the ids of all linked listings with the kind, token and reporter of k. The result includes
// the changes of this transaction, because replicas divide the same commands into different transactions.
func (c *stateTxn) FindAll(k risk.ListingKey) (ids []risk.ListingID, err error) {
	add := func(l *link) {
		if l.exists && l.key.Kind == k.Kind && l.key.Reporter == k.Reporter && !isPlainLink(l.key) {
			c.requiredRecords[string(risk.ListingRecordKey(l.to))] = l.committedVersion()
			ids = append(ids, l.to)
		}
	}
	for l := c.lastModifiedLinks[k.Token]; l != nil; l = l.previous {
		add(l)
	}
	version := c.store.committed.Load().version()
	if c.store.opts.Lacks(version, Key{k.Kind, k.Token}) {
		return ids, nil
	}
	txn := c.meta.gen.db.NewTransactionAt(version, false)
	defer txn.Discard()
	err = walk(txn, append(subjectPrefix(k.Kind, k.Token), k.Reporter[:]...), func(item *badger.Item) error {
		l, err := c.link(risk.ParseListingKey(item.Key()[1:]))
		if err == nil && !l.isModified {
			add(l)
		}
		return err
	})
	return ids, err
}

func (c *stateTxn) markModified(l *link) {
	if !l.isModified {
		l.isModified = true
		c.modifiedLinks = append(c.modifiedLinks, l)
		l.previous = c.lastModifiedLinks[l.key.Token]
		c.lastModifiedLinks[l.key.Token] = l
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
	others, err := c.otherTokensOf(id)
	if err != nil {
		return err
	}
	return c.setLinks(l, id, others)
}

func (c *stateTxn) setLink(l *link, id risk.ListingID, others []risk.Token) error {
	if !l.exists {
		c.meta.links++
	}
	l.to, l.others, l.exists = id, others, true
	c.markModified(l)
	return c.set(appendLinkKey(c.slab.allocate(linkKeyBytes), &l.key), appendLinkValue(c.slab.allocate(risk.ItemIDBytes), id, others))
}

// Unlink removes the link to a listing, unless it already points to another listing.
func (c *stateTxn) Unlink(k risk.ListingKey, id risk.ListingID) error {
	l, err := c.link(k)
	if err != nil || !l.exists || l.to != id {
		return err
	}
	if err := c.deletePlainLinks(l); err != nil {
		return err
	}
	return c.deleteLink(l)
}

func (c *stateTxn) deleteLink(l *link) error {
	c.meta.links--
	l.exists = false
	c.markModified(l)
	return c.delete(linkKey(l.key))
}

// relink rewrites a listing's link after its record has changed. During a replay, the body may be
// missing. In that case the key is unknown, and there is no link to rewrite.
func (c *stateTxn) relink(ch *risk.Change) error {
	id := risk.ParseListingRecordKey(ch.Key)
	if c.recent.id == id && risk.ReadRevision(ch.New) == id && c.recent.isCurrentAt(c.meta.latestTimestamp) {
		return c.rewriteLinkIfTarget(c.recent.key, id, nil) // isCurrentAt is false if there are other tokens
	}
	listing, err := risk.ReadListing(id, ch.New)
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
	return c.rewriteLinkIfTarget((&risk.ListingDetail{Listing: *listing, Body: *content}).Key(), id, content.OtherTokens())
}

// rewriteLinkIfTarget rewrites a link if it points to the given listing.
func (c *stateTxn) rewriteLinkIfTarget(k risk.ListingKey, id risk.ListingID, others []risk.Token) error {
	l, err := c.link(k)
	if err != nil || !l.exists || l.to != id {
		return err
	}
	return c.setLinks(l, id, others)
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

// A linked listing whose body has risk.ListingBody.OtherTokens has a further link for each, a plain link. That
// link is among the links of the other token, so a reader of one token's listings, and the filter, need
// not know the difference. A reader that visits every listing once must skip plain links.
//
// The value of the listing's first link ends with the other tokens. So the plain links can be removed even
// if the body has been replaced or destroyed.

// plainLinkFlag is set in the list of a plain link's key.
const plainLinkFlag risk.List = 0x80

func isPlainLink(k risk.ListingKey) bool { return k.List&plainLinkFlag != 0 }

// plainLinkKey returns the key of the plain link of a listing whose first link has the key k. It ends with
// the listing's id, because a reporter can list several spellings.
func plainLinkKey(k risk.ListingKey, id risk.ListingID, plain risk.Token) risk.ListingKey {
	k.Token, k.List, k.Beside = plain, k.List|plainLinkFlag, id
	return k
}

// appendLinkValue appends the value of a link: the listing's id, and its other tokens.
func appendLinkValue(dst []byte, id risk.ListingID, others []risk.Token) []byte {
	dst = id.AppendTo(dst)
	for i := range others {
		dst = append(dst, others[i][:]...)
	}
	return dst
}

func parseLinkValue(raw []byte) (id risk.ListingID, others []risk.Token, err error) {
	rest := raw[min(len(raw), risk.ItemIDBytes):]
	for ; len(rest) >= len(risk.Token{}) && risk.Token(rest) != (risk.Token{}); rest = rest[len(risk.Token{}):] {
		others = append(others, risk.Token(rest))
	}
	if len(raw) < risk.ItemIDBytes || len(rest) > 0 {
		return id, nil, fmt.Errorf("%w: a link has an invalid value of %d bytes", ErrDamaged, len(raw))
	}
	return risk.ReadItemID(raw), others, nil
}

// otherTokensOf returns the other tokens in the current body of a listing.
func (c *stateTxn) otherTokensOf(id risk.ListingID) ([]risk.Token, error) {
	if err := c.flushPendingListing(); err != nil {
		return nil, err
	}
	raw := c.recent.raw
	if raw == nil || c.recent.id != id {
		var err error
		if raw, _, err = c.read(risk.ListingRecordKey(id)); err != nil || raw == nil {
			return nil, err
		}
	}
	record, _, err := splitListing(raw)
	if err != nil {
		return nil, err
	}
	body, err := c.body(risk.ReadRevision(record))
	return body.OtherTokens(), err
}

// setLinks points the link l to a listing, and writes the plain links that go with it.
func (c *stateTxn) setLinks(l *link, id risk.ListingID, others []risk.Token) error {
	if l.to != id || !slices.Equal(l.others, others) {
		if err := c.deletePlainLinks(l); err != nil {
			return err
		}
	}
	err := c.setLink(l, id, others)
	for i := 0; err == nil && i < len(others); i++ {
		var plainLink *link
		if plainLink, err = c.link(plainLinkKey(l.key, id, others[i])); err == nil {
			err = c.setLink(plainLink, id, nil)
		}
	}
	return err
}

// deletePlainLinks deletes the plain links that go with l.
func (c *stateTxn) deletePlainLinks(l *link) error {
	for i := 0; l.exists && i < len(l.others); i++ {
		plainLink, err := c.link(plainLinkKey(l.key, l.to, l.others[i]))
		if err != nil {
			return err
		}
		if !plainLink.exists {
			return damageErrorf("a plain link of listing %s is missing", l.to)
		}
		if err := c.deleteLink(plainLink); err != nil {
			return err
		}
	}
	return nil
}

// linkKeyUnder returns the key of a listing's link among those of a token. ok is false if the listing lacks that token.
func linkKeyUnder(detail *risk.ListingDetail, token risk.Token) (key risk.ListingKey, ok bool) {
	if key = detail.Key(); key.Token == token {
		return key, true
	}
	return plainLinkKey(key, detail.Listing.ID, token), token == detail.Body.PlainToken || slices.Contains(detail.Body.FormerTokens, token)
}
