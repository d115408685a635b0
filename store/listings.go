package store

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"github.com/dgraph-io/badger/v4"

	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store/lthash"
)

// listingScan verifies the body of each listing. It also verifies that each link (index entry)
// points to the newest listing with its key. It reads listings, bodies and links in storage order.
// Only two cases need a lookup: the body of a revised listing, and the link of a replaced listing.
// The scan uses eight bytes of memory per link.
type listingScan struct {
	txn          *badger.Txn
	strict       bool // each listing must be linked or replaced by a newer one
	now          int64
	bodies       *cursor
	inlineBodies uint64 // number of bodies that are stored with their records

	linked        []uint64 // packed ids of the linked listings not yet scanned
	keyedHasher   *lthash.KeyedHasher
	element       []byte          // reused buffer
	links         lthash.Multiset // sum over the links: key, listing, version of its record
	expectedLinks lthash.Multiset // the same sum, computed from the linked listings
}

// scanListings begins a scan. It reads the links.
func scanListings(ctx context.Context, m *meta, txn *badger.Txn) (*listingScan, error) {
	s := &listingScan{keyedHasher: lthash.NewKeyedHasher()}
	if err := s.attach(m, txn); err != nil {
		return nil, err
	}
	err := walkLinks(txn, func(item *badger.Item) error {
		l, err := readLink(item)
		if err != nil {
			return err
		}
		s.addLink(item.Key(), &l)
		return ctx.Err()
	})
	if err != nil {
		return nil, err
	}
	slices.Sort(s.linked)
	s.bodies = cursorAt(txn, []byte{prefixBody})
	return s, nil
}

// attach sets the state that the scan reads.
func (s *listingScan) attach(m *meta, txn *badger.Txn) error {
	net, err := risk.LoadNetwork(&reader{meta: m})
	if err != nil {
		return damageErrorf("invalid network record: %w", err)
	}
	// After a reset of the network's time, a newer listing and its link may be deleted before an
	// older listing with the same key.
	s.txn, s.strict, s.now = txn, net == nil || net.Resets == 0, m.latestTimestamp
	return nil
}

func (s *listingScan) close() { s.bodies.close() }

// packListingID packs a listing id into a number that sorts like the listing's record key. The numbers are
// unique, because there are fewer than 2^48 leaves. A damaged link with a higher leaf number is
// detected when the sums are compared.
func packListingID(id risk.ListingID) uint64 { return id.Leaf<<16 | uint64(id.Item) }

// unpackListingID is the inverse of packListingID.
func unpackListingID(packedID uint64) risk.ListingID {
	return risk.ListingID{Leaf: packedID >> 16, Item: uint16(packedID)}
}

func (s *listingScan) add(m *lthash.Multiset, key []byte, l *link) {
	s.element = binary.BigEndian.AppendUint64(appendLinkValue(append(s.element[:0], key...), l.to, l.plain), l.version)
	m.Add(s.keyedHasher, s.element)
}

// addLink records a link that is stored.
func (s *listingScan) addLink(key []byte, l *link) {
	if !isPlainLink(risk.ParseListingKey(key[1:])) {
		s.linked = append(s.linked, packListingID(l.to))
	}
	s.add(&s.links, key, l)
}

// expectLinks records the links that a linked listing must have.
func (s *listingScan) expectLinks(detail *risk.ListingDetail, version uint64) {
	key, id, plain := detail.Key(), detail.Listing.ID, detail.Body.PlainToken
	s.add(&s.expectedLinks, linkKey(key), &link{to: id, plain: plain, version: version})
	if plain != (risk.Token{}) {
		s.add(&s.expectedLinks, linkKey(plainLinkKey(key, id, plain)), &link{to: id, version: version})
	}
}

// verifyNext verifies the next listing.
func (s *listingScan) verifyNext(id risk.ListingID, version uint64, raw []byte) error {
	record, inlineBody, err := splitListing(raw)
	if err != nil {
		return fmt.Errorf("listing %s: %w", id, err)
	}
	l, err := risk.ReadListing(id, record)
	if err != nil {
		return fmt.Errorf("listing %s: %w", id, err)
	}
	body, err := s.body(l, inlineBody)
	if err != nil {
		return err
	}
	content, err := risk.DecodeListingBody(body.Data)
	if err != nil {
		return fmt.Errorf("listing %s: %w", id, err)
	}
	if contentID := l.ContentItem(); contentID != (risk.ItemID{}) {
		if override, err := readBody(s.txn, contentID); err != nil || override.Erased() {
			return fmt.Errorf("listing %s: its current content (body %s) is missing: %v", id, contentID, err)
		}
	}
	detail := risk.ListingDetail{Listing: *l, Body: *content}
	if s.isLinked(id) {
		s.expectLinks(&detail, version)
		return nil
	}
	return s.verifyReplaced(l, detail.Key())
}

// body returns the body of a listing, and verifies that it belongs to the record.
func (s *listingScan) body(l *risk.Listing, inlineBody []byte) (body risk.Body, err error) {
	var raw []byte
	if inlineBody != nil && l.Rev != l.ID {
		return body, fmt.Errorf("listing %s was revised, but is stored with its first body", l.ID)
	}
	if inlineBody != nil {
		s.inlineBodies++
		raw = inlineBody
	} else if l.Rev == l.ID {
		raw, err = s.bodies.get(bodyKey(l.ID))
	} else {
		raw, err = get(s.txn, bodyKey(l.Rev))
	}
	if err == nil && raw != nil {
		body, err = risk.ReadBody(raw)
	}
	if err != nil {
		return body, fmt.Errorf("body %s: %w", l.Rev, err)
	}
	if !l.MatchesBody(&body) {
		return body, bodyMismatchError(l.Rev)
	}
	return body, nil
}

// isLinked reports whether a link points to the listing. Calls must be in ascending order of id.
func (s *listingScan) isLinked(id risk.ListingID) bool {
	for len(s.linked) > 0 && s.linked[0] < packListingID(id) {
		s.linked = s.linked[1:]
	}
	return len(s.linked) > 0 && s.linked[0] == packListingID(id)
}

// verifyReplaced verifies a listing that no link points to. The link for its key must point to a
// newer listing, with two exceptions. If the listing has ended, the link may be missing, because
// the newer listing's token may have been erased. If the listing was undone or lifted as an error,
// the link may point to an older listing that was restored.
func (s *listingScan) verifyReplaced(l *risk.Listing, key risk.ListingKey) error {
	if !s.strict {
		return nil
	}
	link, err := findLink(s.txn, key)
	if err != nil {
		return err
	}
	isRetracted := l.State == risk.Undone || l.State == risk.LiftedError
	if !link.exists && !l.StateAt(s.now).Terminal() || link.exists && packListingID(link.to) <= packListingID(l.ID) && !isRetracted {
		return fmt.Errorf("no link points to listing %s", l.ID)
	}
	return nil
}

// compareSums finishes a scan. It verifies that each link points to a listing with the same key and
// version, by comparing two sums. If they differ, it follows each link to find the wrong one, at a
// cost of two lookups per link.
func (s *listingScan) compareSums() error {
	if s.links == s.expectedLinks {
		return nil
	}
	if err := verifyLinks(s.txn); err != nil {
		return err
	}
	return errors.New("its links do not match its listings")
}

// verifyLinks verifies that each link points to a listing with the same key.
func verifyLinks(txn *badger.Txn) error {
	return walkLinks(txn, func(item *badger.Item) error {
		key := risk.ParseListingKey(item.Key()[1:])
		detail, err := readListingOfLinkItem(txn, item)
		if err != nil {
			return err
		}
		if detail.Key() != key && plainLinkKey(detail.Key(), detail.Listing.ID, detail.Body.PlainToken) != key {
			return fmt.Errorf("a link points to listing %s, which has a different key", detail.Listing.ID)
		}
		return nil
	})
}
