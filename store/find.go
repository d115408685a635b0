package store

import (
	"bytes"
	"slices"

	"github.com/dgraph-io/badger/v4"

	"github.com/risknet/risknet/risk"
)

// ListingsAfter calls visit for each listing whose key is greater than after, in key order, until visit
// returns false. If kind is not zero, it visits only listings of that kind. The result end reports
// whether the last listing was reached.
//
// A listing keeps its key until it is lifted or expires. A caller can therefore page through the
// listings by passing the last key it saw, even across replicas or versions. A listing that does
// not end in the meantime is visited exactly once.
//
// If a disk block is damaged while the node runs, ListingsAfter silently skips the keys in that
// block. [Store.Listings] and the next startup detect the damage.
func (r *Reader) ListingsAfter(version uint64, after risk.ListingKey, kind risk.Kind, visit func(*ListingCursor) (more bool, err error)) (end bool, err error) {
	prefix, start := []byte{prefixLink}, []byte{prefixLink}
	if kind != 0 {
		prefix = append(prefix, byte(kind))
	}
	if after != (risk.ListingKey{}) {
		start = append(linkKey(after), 0)
	}
	if slices.Compare(start, prefix) < 0 { // badger finds nothing if it starts before the prefix
		start = prefix
	}
	err = r.gen.scan(version, func(txn *badger.Txn) error {
		it := txn.NewIterator(badger.IteratorOptions{Prefix: prefix})
		defer it.Close()
		c := &ListingCursor{gen: r.gen, txn: txn, state: cachedState{uncachedReader{reader{txn: txn}}, map[string][]byte{}}}
		defer c.close()
		for it.Seek(start); it.Valid(); it.Next() {
			c.item = it.Item()
			if c.Key = risk.ParseListingKey(c.item.Key()[1:]); isPlainLink(c.Key) {
				continue
			}
			if more, err := visit(c); err != nil || !more {
				return err
			}
		}
		end = true
		return nil
	})
	return end && err == nil, err
}

// ListingCursor is the current position of [Reader.ListingsAfter]. It is valid only until visit returns.
type ListingCursor struct {
	Key risk.ListingKey

	gen          *generation
	txn          *badger.Txn
	item         *badger.Item
	state        cachedState
	subjectLinks *badger.Iterator // reused across calls to SubjectListings
}

func (c *ListingCursor) close() {
	if c.subjectLinks != nil {
		c.subjectLinks.Close()
	}
}

// Listing returns the listing at this position.
func (c *ListingCursor) Listing() (*risk.ListingDetail, error) {
	return readListingOfLinkItem(c.txn, c.item)
}

// SubjectListings returns the listings that a payment check would use for the current subject. The
// argument detail must be the result of [ListingCursor.Listing]. [Reader.StandingAt] returns the
// same result at three times the cost.
func (c *ListingCursor) SubjectListings(detail *risk.ListingDetail, now int64) (list []risk.ListingDetail, err error) {
	prefix := subjectPrefix(c.Key.Kind, c.Key.Token)
	if c.subjectLinks == nil {
		c.subjectLinks = c.txn.NewIterator(badger.IteratorOptions{Prefix: prefix[:1]})
	}
	it := c.subjectLinks
	if !it.Valid() || !bytes.HasPrefix(it.Item().Key(), prefix) {
		it.Seek(prefix)
	}
	var reporter risk.ID
	listingCount, maxCount := 0, 0
	for ; it.ValidForPrefix(prefix); it.Next() {
		if linkReporter := risk.ParseListingKey(it.Item().Key()[1:]).Reporter; linkReporter != reporter {
			reporter, listingCount = linkReporter, 0
		}
		listingCount++
		if maxCount = max(maxCount, listingCount); maxCount > risk.MaxListingsPerReporter {
			continue
		}
		l, err := readLink(it.Item())
		if err != nil {
			return nil, err
		}
		if l.to == detail.Listing.ID {
			list = append(list, *detail)
			continue
		}
		other, err := readLinkedListing(c.txn, &l)
		if err != nil {
			return nil, err
		}
		list = append(list, *other)
	}
	if maxCount > risk.MaxListingsPerReporter {
		if list, err = c.gen.chooseListings(c.txn, Key{c.Key.Kind, c.Key.Token}, now); err != nil {
			return nil, err
		}
	}
	return list, addReputations(&c.state, list)
}

// AfterUndo gives a listing of the current subject the state and content that it would have after an undo.
func (c *ListingCursor) AfterUndo(undo *risk.UndoPreview, detail *risk.ListingDetail) error {
	return undo.Update(&c.state, detail)
}

// cachedState reads one version of the state and caches the records.
type cachedState struct {
	uncachedReader
	records map[string][]byte
}

func (c *cachedState) Record(key []byte) ([]byte, error) {
	if raw, isCached := c.records[string(key)]; isCached {
		return raw, nil
	}
	raw, err := c.uncachedReader.Record(key)
	if err == nil {
		c.records[string(key)] = raw
	}
	return raw, err
}
