package risk

import "encoding/binary"

// Offsets of two fields in a listing's record; see [Listing]. The record begins with the reporter's
// 16-byte ID. The item follows, without its operation byte. The item ends with two 8-byte times,
// Expiry and SourceDate, and a hash. Then come Rev, the 2-byte revision count and the state.
const (
	listingExpiryOffset = 16 + maxItemBytes - 1 - len(Hash{}) - 2*8
	listingStateOffset  = 16 + maxItemBytes - 1 + ItemIDBytes + 2
)

// InForceUntil returns the Unix time in milliseconds at which a listing stops affecting payment
// checks. For an expired listing, that time is in the past. It returns 0 if the listing is
// suspended, lifted or undone; see [Listing.ActiveAt]. It decodes only two fields of the record, so
// that callers can scan millions of listings.
func InForceUntil(record []byte) int64 {
	if len(record) < listingBytes {
		return 0
	}
	l := Listing{State: ListingState(record[listingStateOffset])}
	l.Item.Expiry = int64(binary.BigEndian.Uint64(record[listingExpiryOffset:]))
	if !l.ActiveAt(l.Item.Expiry - 1) {
		return 0
	}
	return l.Item.Expiry
}

// IsSuspendedRecord reports whether a listing's record has the state [Suspended]. It ignores the expiry.
func IsSuspendedRecord(record []byte) bool {
	return len(record) >= listingBytes && ListingState(record[listingStateOffset]) == Suspended
}

// ReadRevision decodes only [Listing.Rev], the ID of the current body, from a listing's record.
func ReadRevision(record []byte) ItemID {
	if len(record) < listingBytes {
		return ItemID{}
	}
	return ReadItemID(record[listingStateOffset-2-ItemIDBytes:])
}
