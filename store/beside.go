package store

import (
	"encoding/binary"
	"slices"

	"github.com/dgraph-io/badger/v4"

	"github.com/risknet/risknet/risk"
)

// A listing consists of a record and a body. If the listing's first body is short, as most are, it
// is stored inline, under the record's key. This reduces the writes of an import by about a third,
// and saves a lookup in each check. Where a body is stored does not affect the replicated data.
//
//	u16 length of record | record | salt | body (salt and body are omitted if stored separately)

// maxInlineBodyBytes is the maximum length of an inline body. The body is rewritten whenever its
// listing changes, and a command may change 512 listings; see maxBytesPerCommand.
const maxInlineBodyBytes = 512

func joinListing(record, body []byte) []byte {
	return append(appendRecord(make([]byte, 0, 2+len(record)+len(body)), record), body...)
}

// appendRecord appends a listing's record with its length. The body may follow.
func appendRecord(dst, record []byte) []byte {
	return append(binary.BigEndian.AppendUint16(dst, uint16(len(record))), record...)
}

// splitListing returns the record, and the body if it is stored with the record.
func splitListing(raw []byte) (record, body []byte, err error) {
	if len(raw) < 2 || len(raw)-2 < int(binary.BigEndian.Uint16(raw)) {
		return nil, nil, damageErrorf("a stored listing is cut short: it has only %d bytes", len(raw))
	}
	n := 2 + int(binary.BigEndian.Uint16(raw))
	if len(raw) > n {
		body = raw[n:]
	}
	return raw[2:n:n], body, nil
}

// stripInlineBody returns the record without a body. The digest of the state covers only this part.
func stripInlineBody(key, raw []byte) ([]byte, error) {
	if key[0] != risk.TableListings {
		return raw, nil
	}
	record, _, err := splitListing(raw)
	return record, err
}

// visitItemRecord calls visit with the record of an item, without a body.
func visitItemRecord(item *badger.Item, visit func(key, record []byte) error) error {
	return item.Value(func(raw []byte) error {
		record, err := stripInlineBody(item.Key(), raw)
		if err != nil {
			return err
		}
		return visit(item.Key(), record)
	})
}

// getRecord returns the record stored under key, without a body, or nil if the key is not found.
func getRecord(txn *badger.Txn, key []byte) ([]byte, error) {
	raw, err := get(txn, key)
	if err != nil || raw == nil {
		return nil, err
	}
	return stripInlineBody(key, raw)
}

// readBody reads a body, whether it is stored with its listing's record or under its own key.
func readBody(txn *badger.Txn, id risk.ItemID) (risk.Body, error) {
	raw, err := get(txn, bodyKey(id))
	if err == nil && raw == nil {
		raw, err = readInlineBody(txn, id)
	}
	return parseBody(raw, err)
}

func readInlineBody(txn *badger.Txn, id risk.ItemID) ([]byte, error) {
	raw, err := get(txn, risk.ListingRecordKey(id))
	if err != nil || raw == nil {
		return nil, err
	}
	_, body, err := splitListing(raw)
	return body, err
}

// walkBodies visits all bodies, as if each were stored under its own key, and in the order of these
// keys.
func walkBodies(txn *badger.Txn, visit func(key, body []byte) error) error {
	separateBodies := cursorAt(txn, []byte{prefixBody})
	defer separateBodies.close()
	err := walk(txn, []byte{risk.TableListings}, func(item *badger.Item) error {
		return item.Value(func(raw []byte) error {
			_, body, err := splitListing(raw)
			if err != nil || body == nil {
				return err
			}
			key := bodyKey(risk.ParseListingRecordKey(item.Key()))
			if err := separateBodies.visitBefore(key, visit); err != nil {
				return err
			}
			return visit(key, body)
		})
	})
	if err != nil {
		return err
	}
	return separateBodies.visitBefore([]byte{prefixBody + 1}, visit)
}

// visitBefore advances the cursor up to key, visiting each value on the way.
func (c *cursor) visitBefore(key []byte, visit func(key, value []byte) error) error {
	for ; c.it.Valid() && slices.Compare(c.it.Item().Key(), key) < 0; c.next() {
		item := c.it.Item()
		if err := item.Value(func(value []byte) error { return visit(item.Key(), value) }); err != nil {
			return err
		}
	}
	return nil
}

// pendingListing is a new listing whose write is deferred until its body arrives.
type pendingListing struct{ key, record []byte }

// putListing writes a listing. For a new listing, the write is deferred until KeepBody supplies the
// body. An existing listing keeps its inline body.
func (c *stateTxn) putListing(ch *risk.Change) error {
	if ch.Old == nil {
		c.unwrittenListing = pendingListing{ch.Key, ch.New}
		return nil
	}
	_, body, err := c.listing(ch.Key)
	if err != nil {
		return err
	}
	if id := risk.ParseListingRecordKey(ch.Key); body != nil && risk.ReadRevision(ch.New) != id {
		// The inline body has been replaced, and only a risk.EarlierVersion still needs it. Move it
		// to its own key, so that deleting it later does not rewrite the listing.
		if err := c.set(bodyKey(id), body); err != nil {
			return err
		}
		body = nil
	}
	joined := appendRecord(c.slab.allocate(2+len(ch.New)+len(body)), ch.New)
	return c.set(ch.Key, append(joined, body...))
}

// listing reads a listing's record, and the body if it is stored with the record. It returns nil if
// there is no such listing.
func (c *stateTxn) listing(key []byte) (record, body []byte, err error) {
	raw, _, err := c.read(key)
	if err != nil || raw == nil {
		return nil, nil, err
	}
	return splitListing(raw)
}

// flushPendingListing writes the pending listing, if any, without a body. It must be called before
// anything that may read the listing.
func (c *stateTxn) flushPendingListing() error {
	pending := c.unwrittenListing
	if pending.key == nil {
		return nil
	}
	c.unwrittenListing = pendingListing{}
	return c.set(pending.key, joinListing(pending.record, nil))
}

// KeepBody stores a body outside of the ledger.
func (c *stateTxn) KeepBody(id risk.ItemID, b risk.Body) error {
	pending, size := c.unwrittenListing, len(b.Salt)+len(b.Data)
	if len(b.Data) > maxInlineBodyBytes || pending.key == nil || risk.ParseListingRecordKey(pending.key) != id {
		return c.set(bodyKey(id), b.AppendTo(make([]byte, 0, size)))
	}
	c.unwrittenListing = pendingListing{}
	return c.set(pending.key, b.AppendTo(appendRecord(c.slab.allocate(2+len(pending.record)+size), pending.record)))
}

// DropBody destroys a body. If the body is stored with a record, the record is written again
// without it. That leaves a stale record version in the listing's index entry. The caller in
// package risk updates the record next, which also refreshes the entry.
func (c *stateTxn) DropBody(id risk.ItemID) error {
	if err := c.flushPendingListing(); err != nil {
		return err
	}
	key := risk.ListingRecordKey(id)
	record, body, err := c.listing(key)
	switch {
	case err != nil:
		return err
	case body != nil:
		return c.set(key, joinListing(record, nil))
	}
	return c.delete(bodyKey(id))
}

// Body returns the body of an item. Package risk asks only for bodies of records that it has read,
// and these bodies still exist. A missing body therefore indicates damage, except during a replay,
// when bodies may be absent.
func (c *stateTxn) Body(id risk.ItemID) (risk.Body, error) {
	if err := c.flushPendingListing(); err != nil {
		return risk.Body{}, err
	}
	body, err := c.body(id)
	if err == nil && body.Erased() && !c.replaying {
		err = damageErrorf("body %s is missing", id)
	}
	return body, err
}
