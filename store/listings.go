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

// listingScan verifies the body of each listing, and that the link of each key leads to the newest
// listing with this key. It reads listings, bodies and links in the order in which they are stored.
// It looks up only data that is elsewhere: the body of a revised listing, and the link of a listing
// that was replaced. It takes eight bytes of memory for each link.
type listingScan struct {
	txn    *badger.Txn
	strict bool // each listing must be linked or replaced by a newer one
	now    int64
	bodies *cursor
	beside uint64 // number of bodies that are stored with their records

	linked  []uint64 // places of the linked listings that are still to come
	keyed   *lthash.KeyedHasher
	element []byte          // reused buffer
	links   lthash.Multiset // sum over the links: key, listing, version of its record
	led     lthash.Multiset // the same sum, computed from the linked listings
}

// scanListings begins a scan. It reads the links.
func scanListings(ctx context.Context, m *meta, txn *badger.Txn) (*listingScan, error) {
	s := &listingScan{keyed: lthash.NewKeyedHasher()}
	if err := s.attach(m, txn); err != nil {
		return nil, err
	}
	err := walkLinks(txn, func(item *badger.Item) error {
		l, err := readLink(item)
		if err != nil {
			return err
		}
		s.linked = append(s.linked, place(l.to))
		s.add(&s.links, item.Key(), l.to, l.version)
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
		return damage("its network: %w", err)
	}
	// After a reset of the network's time, a newer listing and its link may be deleted before an
	// older listing with the same key.
	s.txn, s.strict, s.now = txn, net == nil || net.Resets == 0, m.lastAt
	return nil
}

func (s *listingScan) close() { s.bodies.close() }

// place returns a number for a listing. The numbers have the same order as the keys of the
// listings. They are unique, because there are less than 2^48 leaves. If a damaged link names a
// higher one, the sum over the links differs.
func place(id risk.ListingID) uint64 { return id.Leaf<<16 | uint64(id.Item) }

// idAtPlace is the inverse of place.
func idAtPlace(place uint64) risk.ListingID {
	return risk.ListingID{Leaf: place >> 16, Item: uint16(place)}
}

func (s *listingScan) add(m *lthash.Multiset, key []byte, to risk.ListingID, version uint64) {
	s.element = binary.BigEndian.AppendUint64(to.AppendTo(append(s.element[:0], key...)), version)
	m.Add(s.keyed, s.element)
}

// hold verifies the next listing.
func (s *listingScan) hold(id risk.ListingID, version uint64, raw []byte) error {
	record, beside, err := splitListing(raw)
	if err != nil {
		return fmt.Errorf("listing %s: %w", id, err)
	}
	l, err := risk.ReadListing(id, record)
	if err != nil {
		return fmt.Errorf("listing %s: %w", id, err)
	}
	body, err := s.body(l, beside)
	if err != nil {
		return err
	}
	content, err := risk.DecodeListingBody(body.Data)
	if err != nil {
		return fmt.Errorf("listing %s: %w", id, err)
	}
	if speaker := l.ContentItem(); speaker != (risk.ItemID{}) {
		if said, err := readBody(s.txn, speaker); err != nil || said.Erased() {
			return fmt.Errorf("listing %s: the body %s with its current content is missing: %v", id, speaker, err)
		}
	}
	key := (&risk.ListingDetail{Listing: *l, Body: *content}).Key()
	if s.isLinked(id) {
		s.add(&s.led, linkKey(key), id, version)
		return nil
	}
	return s.replaced(l, key)
}

// body returns the body of a listing, and verifies that it belongs to the record.
func (s *listingScan) body(l *risk.Listing, beside []byte) (body risk.Body, err error) {
	var raw []byte
	if beside != nil && l.Rev != l.ID {
		return body, fmt.Errorf("listing %s was revised, but is stored with its first body", l.ID)
	}
	if beside != nil {
		s.beside++
		raw = beside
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
		return body, errOtherBody(l.Rev)
	}
	return body, nil
}

// isLinked reports whether a link leads to a listing. It must be called in the order of the
// listings.
func (s *listingScan) isLinked(id risk.ListingID) bool {
	for len(s.linked) > 0 && s.linked[0] < place(id) {
		s.linked = s.linked[1:]
	}
	return len(s.linked) > 0 && s.linked[0] == place(id)
}

// replaced verifies a listing to which no link leads: the link of its key has to lead to a newer
// listing. There are two exceptions. If the listing has ended, the link may be missing, because the
// newer listing has lost its token since. If the listing was taken back, the link may lead to an
// older listing, which was restored.
func (s *listingScan) replaced(l *risk.Listing, key risk.ListingKey) error {
	if !s.strict {
		return nil
	}
	link, err := findLink(s.txn, key)
	if err != nil {
		return err
	}
	gaveBack := l.State == risk.Undone || l.State == risk.LiftedError
	if !link.exists && !l.StateAt(s.now).Terminal() || link.exists && place(link.to) <= place(l.ID) && !gaveBack {
		return fmt.Errorf("no link leads to listing %s", l.ID)
	}
	return nil
}

// agree ends a scan. It verifies that each link has led to a listing with the same key and version.
// To do so, it compares two sums. Only if they differ, it follows each link to find the wrong one,
// which costs two look-ups for each.
func (s *listingScan) agree() error {
	if s.links == s.led {
		return nil
	}
	if err := verifyLinks(s.txn); err != nil {
		return err
	}
	return errors.New("its links do not lead to its listings")
}

// verifyLinks verifies that each link leads to a listing with the same key.
func verifyLinks(txn *badger.Txn) error {
	return walkLinks(txn, func(item *badger.Item) error {
		key := risk.ParseListingKey(item.Key()[1:])
		one, err := readListingOfLinkItem(txn, item)
		if err != nil {
			return err
		}
		if one.Key() != key {
			return fmt.Errorf("a link leads to listing %s, which is about something else", one.Listing.ID)
		}
		return nil
	})
}
