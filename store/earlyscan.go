package store

import (
	"slices"

	"github.com/dgraph-io/badger/v4"

	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store/lthash"
)

// earlyScan does the work of a [listingScan] while a snapshot is being received, so that most
// listings need not be read back from disk. A snapshot contains the links (index entries) before
// the listings. A listing can be verified early if it includes its body and a link points to it.
// All other listings, including invalid ones, are postponed until the state has been opened.
type earlyScan struct {
	scan      listingScan
	state     *meta    // from the snapshot header
	postponed []uint64 // packed ids of the unverified listings
	verified  uint64   // number of the other listings

	hasMalformedLink bool
}

// At most 1/postponedDivisor of the listings may be postponed. Beyond that, the whole state is
// scanned, because a lookup costs several times as much as one step of a scan.
const postponedDivisor = 8

func newEarlyScan(state *meta) *earlyScan {
	return &earlyScan{scan: listingScan{keyedHasher: lthash.NewKeyedHasher()}, state: state}
}

// addLink records a link.
func (e *earlyScan) addLink(key, value []byte) {
	target, others, err := parseLinkValue(value)
	if err != nil {
		e.hasMalformedLink = true // the scan of the whole state will report it
		return
	}
	e.scan.addLink(key, &link{to: target, others: others, version: e.state.version()})
}

// endLinks must be called after the last link, and before fork.
func (e *earlyScan) endLinks() { slices.Sort(e.scan.linked) }

// fork returns a scan for one batch of listings, which another goroutine may use. See join.
func (e *earlyScan) fork() *earlyScan {
	return &earlyScan{scan: listingScan{keyedHasher: e.scan.keyedHasher.Clone(), linked: e.scan.linked}, state: e.state}
}

// addListing verifies a listing, or postpones it. It must be called in increasing order of id.
func (e *earlyScan) addListing(id risk.ListingID, record, rawBody []byte) {
	if id.Leaf >= e.state.edge.Size() {
		return // no ledger entry has this number; isComplete will return false
	}
	index, isLinked := 0, len(e.scan.linked) > 0 && e.scan.linked[0] == packListingID(id)
	if !isLinked {
		index, isLinked = slices.BinarySearch(e.scan.linked, packListingID(id))
	}
	if e.scan.linked = e.scan.linked[index:]; isLinked {
		e.scan.linked = e.scan.linked[1:]
		if detail, ok := readSelfContained(id, record, rawBody); ok {
			e.scan.expectLinks(&detail, e.state.version())
			e.verified++
			return
		}
	}
	e.postponed = append(e.postponed, packListingID(id))
}

// readSelfContained returns a listing if rawBody is valid and is the only body that it refers to.
func readSelfContained(id risk.ListingID, record, rawBody []byte) (detail risk.ListingDetail, ok bool) {
	if rawBody == nil {
		return detail, false
	}
	listing, err := risk.ReadListing(id, record)
	if err != nil || listing.Rev != id || listing.ContentItem() != (risk.ItemID{}) {
		return detail, false
	}
	body, err := risk.ReadBody(rawBody)
	if err != nil || !listing.MatchesBody(&body) {
		return detail, false
	}
	content, err := risk.DecodeListingBody(body.Data)
	if err != nil {
		return detail, false
	}
	return risk.ListingDetail{Listing: *listing, Body: *content}, true
}

// join adds the results of a scan that fork has returned.
func (e *earlyScan) join(forked *earlyScan) {
	e.scan.expectedLinks.Join(&forked.scan.expectedLinks)
	e.verified += forked.verified
	e.postponed = append(e.postponed, forked.postponed...)
}

// isComplete reports whether finish can replace a scan of the whole state.
func (e *earlyScan) isComplete() bool {
	m := e.state
	return !e.hasMalformedLink && e.scan.links.Count == m.links && e.verified+uint64(len(e.postponed)) == m.listings &&
		uint64(len(e.postponed)) <= m.listings/postponedDivisor
}

// finish verifies the postponed listings in the opened state, and then compares the links with all
// listings.
func (e *earlyScan) finish(m *meta, txn *badger.Txn) error {
	if err := e.scan.attach(m, txn); err != nil {
		return err
	}
	e.scan.bodies = cursorAt(txn, []byte{prefixBody})
	defer e.scan.close()
	slices.Sort(e.postponed)
	for _, position := range e.postponed {
		id := unpackListingID(position)
		raw, err := get(txn, risk.ListingRecordKey(id))
		if err == nil {
			err = e.scan.verifyNext(id, m.version(), raw)
		}
		if err != nil {
			return err
		}
	}
	return e.scan.compareSums()
}
