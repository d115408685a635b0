package store

import (
	"github.com/dgraph-io/badger/v4"

	"github.com/risknet/risknet/risk"
)

// readAheadState speeds up transactions that change listings in storage order. This is typical when
// an institution reports the same list every night. Reading the next record from an iterator costs
// one-fifth as much as a lookup in badger's tables.
//
// When a transaction reads two nearby listings, a sequential run begins, and the following listing
// is prefetched. The prefetched listing is used only if it is the one requested next. Any other
// listing is looked up as usual, so prefetching never changes the result.
type readAheadState struct {
	isInRun     bool           // a sequential run is in progress
	lastListing risk.ListingID // the last listing of the run
	skipped     int            // reads outside the run since lastListing
	nextListing cachedListing  // the prefetched listing, if any
	txn         *badger.Txn    // reads the state as it was before this transaction
	it          *badger.Iterator
	changed     map[risk.ListingID]bool // listings changed by this transaction
}

// maxSkipped limits both the gap between the listings of a run and the number of consecutive reads
// outside the run. Some slack is needed because a list may differ slightly from the previous
// night's.
const maxSkipped = 8

// updateRunAfterLookup updates the run after a listing had to be looked up.
func (a *readAheadState) updateRunAfterLookup(id risk.ListingID) {
	isNear := id.Leaf == a.lastListing.Leaf && id.Item > a.lastListing.Item && id.Item-a.lastListing.Item <= maxSkipped
	if !isNear && a.isInRun && a.skipped < maxSkipped {
		a.skipped++
		return
	}
	a.isInRun, a.lastListing, a.skipped, a.nextListing = isNear, id, 0, cachedListing{}
}

// useNext moves the prefetched listing into c.recent, the cache of the last listing read.
func (c *stateTxn) useNext() {
	a := &c.ahead
	c.recent, a.lastListing, a.skipped, a.nextListing = a.nextListing, a.nextListing.id, 0, cachedListing{}
}

// hasNext prefetches the next listing of the run if necessary, and reports whether it is usable. It
// is not usable if this transaction has changed it.
func (c *stateTxn) hasNext() bool {
	a := &c.ahead
	if a.isInRun && a.nextListing.raw == nil {
		a.isInRun = c.readAhead()
	}
	return a.isInRun && !a.changed[a.nextListing.id]
}

// readAhead reads the listing after lastListing into nextListing, and reports whether it succeeded.
func (c *stateTxn) readAhead() bool {
	a := &c.ahead
	if a.it == nil {
		a.txn = c.meta.gen.db.NewTransactionAt(c.store.committed.Load().version(), false)
		a.it = a.txn.NewIterator(badger.IteratorOptions{Prefix: []byte{risk.TableListings}})
	}
	if a.it.Valid() && risk.ParseListingRecordKey(a.it.Item().Key()) == a.lastListing {
		a.it.Next()
	} else {
		a.it.Seek(risk.ListingRecordKey(risk.ListingID{Leaf: a.lastListing.Leaf, Item: a.lastListing.Item + 1}))
	}
	if !a.it.Valid() {
		return false
	}
	item := a.it.Item()
	raw, err := item.ValueCopy(c.slab.allocate(int(item.ValueSize())))
	a.nextListing = cachedListing{id: risk.ParseListingRecordKey(item.Key()), raw: raw, version: item.Version()}
	return err == nil && len(raw) > 0
}

func (a *readAheadState) close() {
	if a.it != nil {
		a.it.Close()
		a.txn.Discard()
	}
}

// guessLink tries to derive the link for k from c.recent or from the prefetched listing, which
// saves a lookup. A link is the index entry that points from a key to its newest listing.
func (c *stateTxn) guessLink(k risk.ListingKey) (link, bool) {
	// Beside is set for an additional listing that shares its key with another.
	if !c.canGuess || c.replaying || c.changed[risk.TableNetwork] || k.Beside != (risk.ListingID{}) {
		return link{}, false
	}
	if l, ok := c.linkTo(&c.recent, k); ok {
		return l, true
	}
	if !c.hasNext() {
		return link{}, false
	}
	l, ok := c.linkTo(&c.ahead.nextListing, k)
	if ok {
		c.useNext()
	}
	return l, ok
}

// linkTo returns the link for k if the link provably points to the cached listing r. Two conditions prove
// this without reading the link. First, r has not ended, so no other listing can have replaced it. Second,
// k's token (the hashed subject) has no other link, because the checksum of all its links equals the
// checksum of this link alone; see linkSum.
func (c *stateTxn) linkTo(r *cachedListing, k risk.ListingKey) (link, bool) {
	if !r.isCurrentAt(c.meta.latestTimestamp) || r.key != k {
		return link{}, false
	}
	var buffer [risk.ListingKeyBytes]byte
	sum, known := c.store.opts.Sum(c.store.committed.Load().version(), Key{k.Kind, k.Token})
	if !known || sum != linkSum(k.AppendTo(buffer[:0]), r.version) {
		return link{}, false
	}
	return link{to: r.id, version: r.version, exists: true}, true
}

// isCurrentAt reports whether the listing has not ended and is unchanged by this transaction. If it
// returns true, it has also set r.key.
func (r *cachedListing) isCurrentAt(now int64) bool {
	if r.raw != nil && !r.isWritten && !r.isKeyRead {
		r.isKeyRead = true
		r.key, r.isCurrent = currentKey(r.id, r.raw, now)
	}
	return r.isCurrent
}

// currentKey returns the key of a listing. It returns false if the listing has ended or was
// revised, or if its body is stored separately or has a plain token.
func currentKey(id risk.ListingID, raw []byte, now int64) (k risk.ListingKey, isCurrent bool) {
	record, rawBody, err := splitListing(raw)
	if err != nil || rawBody == nil {
		return k, false
	}
	l, err := risk.ReadListing(id, record)
	if err != nil || l.Rev != l.ID || l.StateAt(now).Terminal() {
		return k, false
	}
	body, err := risk.ReadBody(rawBody)
	if err != nil {
		return k, false
	}
	return l.KeyWith(body.Data)
}
