// Package listinghint summarizes the listings of a token in eight bytes, so that a node can keep the summary in memory.
// Package store computes hints, and package check stores them beside the fingerprints of its filter.
//
// A token is a member of the blacklist while it has a listing in force that may be used for screening, and that does
// not name a victim. A hint may know less than the store, but never contradicts it.
//
// The store computes a hint in the transaction that changes a listing, so both take effect in the same view.
// The Redis endpoint answers membership queries from the hint's expiry, and a check uses its id to skip the
// search of badger's index.
//
// If a hint is inconclusive, the node reads the store. That happens within 17.5 minutes of the expiry, before
// a listing takes effect, for linked merchant numbers, while the node's clock is behind a network time that
// was reset, and if memory does not suffice for a filter of twice the current size.
package listinghint

import "github.com/risknet/risknet/risk"

// Hint describes all listings of one token. From the top bit down, it holds:
//
//	22 bits  the membership expiry, rounded down to units of 17.5 minutes; zero if no listing makes it a member
//	 8 bits  the scope of the listing with that expiry
//	 1 bit   set if the expiry is exact; otherwise the token may be a member for longer
//	33 bits  the id of the token's only listing; zero if it may have several
type Hint uint64

// Unknown is the hint that sends every lookup to the store.
const Unknown Hint = 0

const (
	itemBits = 9 // enough for risk.MaxItems
	leafBits = 24
	idMask   = 1<<(leafBits+itemBits) - 1

	exactFlag   = idMask + 1
	scopeShift  = leafBits + itemBits + 1
	expiryShift = scopeShift + 8
	maxExpiry   = 1<<(64-expiryShift) - 1 // the year 2109
	unitMillis  = 1 << 20
)

// Change describes a listing that a transaction has written.
type Change struct {
	Hint  Hint // as if the token had no other listing
	IsNew bool // it neither updates nor replaces another listing
}

// ForID returns the hint for a token that has one listing, of which only the id is known.
func ForID(id risk.ListingID) Hint { return Hint(id.Leaf<<itemBits|uint64(id.Item)) & idMask }

// ForListing returns the hint for a token that has one listing. It is valid from networkTime on.
func ForListing(l *risk.ListingDetail, networkTime int64) Hint {
	h, item := ForID(l.Listing.ID), &l.Listing.Item
	switch {
	case l.Listing.IsMerchantLink(): // its role and purposes change with another token's listing
		return h
	case !l.Listing.ActiveAt(networkTime) || l.Body.Part == risk.CaseRoleVictim || l.Body.Purposes&risk.PurposeScreening == 0:
		return h | exactFlag
	case !l.ActiveAt(networkTime): // it takes effect later
		return h
	}
	h |= Hint(scopeCode(item.Scope)) << scopeShift
	if expiry := item.Expiry / unitMillis; expiry < maxExpiry {
		return h | exactFlag | Hint(expiry)<<expiryShift
	}
	return h | maxExpiry<<expiryShift
}

// ForListings returns the hint for a token, given the listings that the store returns for it.
func ForListings(list []risk.ListingDetail, networkTime int64) Hint {
	if len(list) == 0 {
		return Unknown
	}
	h := ForListing(&list[0], networkTime)
	for i := 1; i < len(list); i++ {
		h = h.With(ForListing(&list[i], networkTime))
	}
	if len(list) >= risk.MaxListingsPerReporter { // the store may have left some out
		h &^= exactFlag
	}
	return h
}

// scopeCode tells the scopes of one kind of token apart.
func scopeCode(s risk.Scope) uint8 {
	if s.Family == risk.FamilyIPv6 {
		return s.Length + 64
	}
	return s.Length
}

func (h Hint) expiry() int64 { return int64(h >> expiryShift) }
func (h Hint) scope() uint8  { return uint8(h >> scopeShift) }

// With returns the hint for a token that has the listings of both hints.
func (h Hint) With(other Hint) Hint {
	later, earlier := max(h, other), min(h, other)
	combined := later &^ idMask
	if earlier&exactFlag == 0 || earlier.expiry() != 0 && earlier.scope() != later.scope() {
		combined &^= exactFlag
	}
	return combined
}

// Refine returns the hint for a token after one of its listings has been read. isSole means that it has no other.
func (h Hint) Refine(listing Hint, isSole bool) Hint {
	switch {
	case isSole || h.IsSole():
		return max(h.withID(listing), listing)
	case h&exactFlag != 0:
		return h
	}
	return h.With(listing)
}

func (h Hint) withID(other Hint) Hint { return h&^idMask | other&idMask }

// IsMember reports whether the token is certainly a member at time now.
func (h Hint) IsMember(scope risk.Scope, now int64) bool {
	return now/unitMillis < h.expiry() && h.scope() == scopeCode(scope)
}

// IsNoMember reports whether the token is certainly not a member at time now.
func (h Hint) IsNoMember(now int64) bool {
	return h&exactFlag != 0 && now/unitMillis > h.expiry()
}

// IsSole reports whether the token is known to have only one listing.
func (h Hint) IsSole() bool { return h&idMask != 0 }

// SoleID returns the id of the token's only listing. A hint has only the low bits of the listing's leaf, so the id is
// wrong if the ledger has since grown by 16 million leaves. The reader must verify the listing's token.
func (h Hint) SoleID(ledgerSize uint64) risk.ListingID {
	age := (ledgerSize - uint64(h&idMask)>>itemBits) % (1 << leafBits)
	return risk.ListingID{Leaf: ledgerSize - age, Item: uint16(h % (1 << itemBits))}
}
