package store

import (
	"context"
	"encoding/binary"
	"hash/maphash"

	"github.com/dgraph-io/badger/v4"

	"github.com/risknet/risknet/risk"
)

// Listings is like [Store.Export] without a filter.
func (s *Store) Listings(ctx context.Context, visit func(*risk.ListingDetail) error) error {
	return s.Export(ctx, func(*risk.Listing) bool { return true }, visit)
}

// Export calls visit for each linked listing in the newest state for which isWanted returns true.
// Listings are normally visited in the order in which they were first reported. The listing passed
// to isWanted has no body.
//
// A link is an index entry that points from a [risk.ListingKey] to the newest listing with that
// key. Older listings with the same key are unlinked.
//
// Export scans the listings rather than the links. Links are sorted by the hash of the subject's
// identifier, so following them would read a different disk block for nearly every listing.
func (s *Store) Export(ctx context.Context, isWanted func(*risk.Listing) bool, visit func(*risk.ListingDetail) error) error {
	return s.scanNewest(func(m *meta, txn *badger.Txn) error {
		network, err := risk.LoadNetwork(&reader{meta: m})
		if err != nil || network == nil {
			return err
		}
		e := &exporter{ctx: ctx, txn: txn, isWanted: isWanted, visit: visit, now: m.latestTimestamp, listings: m.listings}
		if network.Resets > 0 || s.replayed.Load() {
			return walkFirstLinks(txn, e.exportLinked)
		}
		if err := walk(txn, []byte{risk.TableListings}, e.exportRecord); err != nil {
			return err
		}
		return e.compareLinks()
	})
}

// exporter holds the state of one call to Export.
type exporter struct {
	ctx      context.Context
	txn      *badger.Txn
	isWanted func(*risk.Listing) bool
	visit    func(*risk.ListingDetail) error

	now       int64  // time of the latest command
	listings  uint64 // number of all listings
	linkedSum uint64 // sum of hashLinkTarget over the linked listings seen
	raw       []byte // reused buffer

	// These fields are set by readLinks.
	hasReadLinks bool
	unlinked     uint64 // number of unlinked listings not yet seen
	targetSum    uint64 // sum of hashLinkTarget over the links
}

// exportRecord exports a listing if it is linked and wanted. A listing that has not ended (expired
// or been lifted) cannot have been replaced, so it is always linked. For an ended listing,
// exportRecord looks up the link, unless it has already seen all unlinked listings.
func (e *exporter) exportRecord(item *badger.Item) (err error) {
	if err := e.ctx.Err(); err != nil {
		return err
	}
	if e.raw, err = item.ValueCopy(e.raw); err != nil {
		return err
	}
	id := risk.ParseListingRecordKey(item.Key())
	record, _, err := splitListing(e.raw)
	if err != nil {
		return err
	}
	l, err := risk.ReadListing(id, record)
	if err != nil {
		return damageErrorf("listing %s: %w", id, err)
	}
	isWanted, isLinked := e.isWanted(l), !l.StateAt(e.now).Terminal()
	if !isLinked {
		if err := e.readLinks(); err != nil {
			return err
		}
		isLinked = e.unlinked == 0
	}
	if isLinked && !isWanted {
		e.linkedSum += hashLinkTarget(id, item.Version())
		return nil
	}
	detail, err := decodeListingDetail(e.txn, id, e.raw)
	if err != nil {
		return err
	}
	if !isLinked {
		link, err := findLink(e.txn, detail.Key())
		if err != nil {
			return err
		}
		if !link.exists || link.to != id {
			e.unlinked--
			return nil
		}
	}
	e.linkedSum += hashLinkTarget(id, item.Version())
	if !isWanted {
		return nil
	}
	return e.visit(detail)
}

// readLinks counts and sums the links, unless it has already done so.
func (e *exporter) readLinks() error {
	if e.hasReadLinks {
		return nil
	}
	e.hasReadLinks, e.unlinked = true, e.listings
	return walkFirstLinks(e.txn, func(item *badger.Item) error {
		l, err := readLink(item)
		if err != nil {
			return err
		}
		e.unlinked--
		e.targetSum += hashLinkTarget(l.to, l.version)
		return e.ctx.Err()
	})
}

// compareLinks verifies that the links point to exactly the listings and versions that the scan
// treated as linked.
func (e *exporter) compareLinks() error {
	err := e.readLinks()
	if err == nil && e.targetSum != e.linkedSum {
		err = damageErrorf("the index links do not match the readable listings")
	}
	return err
}

// walkFirstLinks is like walkLinks, but skips plain links.
func walkFirstLinks(txn *badger.Txn, visit func(item *badger.Item) error) error {
	return walkLinks(txn, func(item *badger.Item) error {
		if isPlainLink(risk.ParseListingKey(item.Key()[1:])) {
			return nil
		}
		return visit(item)
	})
}

// hashLinkTarget hashes the listing id and version that a link points to. The hashes are added up, so
// that two sets can be compared regardless of order.
func hashLinkTarget(id risk.ListingID, version uint64) uint64 {
	var buffer [risk.ItemIDBytes + 8]byte
	return maphash.Bytes(linkHashSeed, binary.BigEndian.AppendUint64(id.AppendTo(buffer[:0]), version))
}

// exportLinked exports the listing that a link points to. Export uses it instead of exportRecord in
// two cases. After a reset of the network's clock, a replaced listing may appear not to have ended.
// After a replay from the ledger, bodies may be missing.
func (e *exporter) exportLinked(item *badger.Item) error {
	detail, err := readListingOfLinkItem(e.txn, item)
	if err != nil {
		return err
	}
	if err := e.ctx.Err(); err != nil || !e.isWanted(&detail.Listing) {
		return err
	}
	return e.visit(detail)
}
