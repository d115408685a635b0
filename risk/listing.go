package risk

import (
	"encoding/binary"
	"slices"
)

// ListingState is the state of a listing. [Expired] is not stored, but computed from the expiry;
// see [Listing.StateAt].
type ListingState uint8

// The states of a listing. Their numbers never change.
const (
	Submitted         ListingState = 1
	PendingSecond     ListingState = 2 // needs a second, independent report
	Active            ListingState = 3
	Suspended         ListingState = 4
	Disputed          ListingState = 5
	Amended           ListingState = 6
	ReviewDue         ListingState = 7
	Renewed           ListingState = 8
	Expired           ListingState = 9
	Withdrawn         ListingState = 10
	LiftedError       ListingState = 11
	Undone            ListingState = 12 // its report was taken back; from protocol 8 on
	listingStateCount ListingState = 13
)

var listingStateNames = [listingStateCount]string{
	Submitted: "submitted", PendingSecond: "pending_second", Active: "active",
	Suspended: "suspended", Disputed: "disputed", Amended: "amended",
	ReviewDue: "review_due", Renewed: "renewed", Expired: "expired",
	Withdrawn: "withdrawn", LiftedError: "lifted_error", Undone: "undone",
}

func (s ListingState) String() string { return nameOf(listingStateNames[:], uint8(s), "state") }

// ParseListingState reads a state's name.
func ParseListingState(name string) (ListingState, error) {
	n, err := parseName(listingStateNames[:], name, "state")
	return ListingState(n), err
}

// Terminal reports whether the listing has ended. Only an [Undo] changes such a state.
func (s ListingState) Terminal() bool {
	return s == Expired || s == Withdrawn || s == LiftedError || s == Undone
}

// Listing is the record of one listing. Its content comes from the item that published or last
// revised it. The clear part of this item is here, and its body is stored under Rev. The state
// digest covers only the commitment to the body, so that the body can be destroyed.
//
//	key l u64 leaf u16 item | reporter 16 | clear part as in an item, without
//	operation | u64 leaf u16 item of rev | u16 revisions | u8 state |
//	i64 reported | i64 changed | i64 ended | taken, if any; see [CountsByMeasure] | clean,
//	if any; see [CleanCount] | u8 0x81 and i64 start of the delay, if any |
//	case, cause, dispute and past, if any; see [Case]
type Listing struct {
	ID       ListingID
	Reporter ID
	Item     Item // Op is ItemPublish; the dates are the current ones
	Rev      ItemID

	Revisions  uint16
	State      ListingState
	ReportedAt int64 // network time of the first publication
	ChangedAt  int64
	EndedAt    int64 // zero until it is lifted

	Taken CountsByMeasure // the measures of institutions because of the listing
	Case  *Case           // from protocol 3 on; nil if the listing has none
	Cause ItemID          // last reason to lift, suspend or resume it; see [TextRecord]

	Dispute        Dispute        // from protocol 6 on; zero if there was never a complaint
	VersionHistory VersionHistory // from protocol 8 on; see [EarlierVersion]
	Clean          CleanCount

	// DelayFrom is the time from which the listing can delay a settlement without a second origin. It is
	// zero if the listing cannot. From protocol 8 on; see delaystart.go.
	DelayFrom int64
}

// StateAt returns the state at a time. It compares the expiry, so no command is needed to end a
// listing that has expired.
func (l *Listing) StateAt(t int64) ListingState {
	if !l.State.Terminal() && t >= l.Item.Expiry {
		return Expired
	}
	if l.Disputed() && (l.State == Active || l.State == Renewed) {
		return Disputed
	}
	return l.State
}

// ActiveAt reports whether the listing is in force at a time. It does not compare the effective
// date, which is in the body.
func (l *Listing) ActiveAt(t int64) bool {
	switch l.StateAt(t) {
	case Active, PendingSecond, Submitted, Disputed, ReviewDue, Renewed, Amended:
		return true
	default:
		return false
	}
}

// purgeAt returns the time from which the record may be removed. For phaseOnlyToken, only the token
// is destroyed then, unless the listing was undone.
func (l *Listing) purgeAt() int64 {
	switch l.erasurePhase() {
	case phaseOnlyToken: // then only the mark remains
		return l.EndedAt + tokenMillis
	case phaseOnlyMark: // until then, the same mistake is recognised
		if l.State == Undone { // the same report is allowed again, so no mark is needed
			return l.EndedAt + tokenMillis
		}
		return max(l.EndedAt, l.ReportedAt) + MaxListingMillis
	}
	end := l.Item.Expiry
	if l.EndedAt != 0 {
		end = min(end, l.EndedAt)
	}
	return end + RetentionMillis
}

func listingRecordKey(id ListingID) []byte {
	return putU16(putU64(append(make([]byte, 0, 11), tableListing), id.Leaf), id.Item)
}

func (l *Listing) key() []byte { return listingRecordKey(l.ID) }

// listingBytes is the length of the shortest record.
const listingBytes = 16 + maxItemBytes - 1 + ItemIDBytes + 2 + 1 + 3*8

func (l *Listing) appendTo(dst []byte) []byte {
	dst = append(slices.Grow(dst, listingBytes), l.Reporter[:]...)
	l.Item.Op = ItemPublish
	at := len(dst)
	dst = l.Item.appendTo(dst)
	dst = append(dst[:at], dst[at+1:]...) // the operation is always the same
	dst = putU16(putU64(dst, l.Rev.Leaf), l.Rev.Item)
	dst = append(putU16(dst, l.Revisions), uint8(l.State))
	dst = putI64(putI64(putI64(dst, l.ReportedAt), l.ChangedAt), l.EndedAt)
	hasCase := l.Case != nil || l.Cause != (ItemID{}) || l.Dispute != (Dispute{}) || l.VersionHistory != (VersionHistory{})
	if !hasCase && l.Clean == (CleanCount{}) && l.DelayFrom == 0 {
		return l.Taken.appendTo(dst)
	}
	if dst = appendDelayStart(l.Clean.appendTo(l.Taken.appendAll(dst)), l.DelayFrom); !hasCase {
		return dst
	}
	return l.Case.appendTo(dst, l.Cause, &l.Dispute, l.VersionHistory)
}

func (l *Listing) read(r *reader) {
	l.Reporter = r.id()
	l.Item.Op = ItemPublish
	l.Item.readPublish(r)
	l.Item.Commitment = r.hash()
	l.Rev, l.Revisions, l.State = r.listing(), r.u16(), ListingState(r.u8())
	l.ReportedAt, l.ChangedAt, l.EndedAt = r.i64(), r.i64(), r.i64()
	l.Taken.read(r)
	l.Clean.read(r)
	l.DelayFrom = readDelayStart(r)
	l.Case, l.Cause, l.Dispute, l.VersionHistory = readCase(r)
}

// ReadListing decodes the record of a listing.
func ReadListing(id ListingID, value []byte) (*Listing, error) {
	l := &Listing{ID: id}
	return l, readRecord(value, l.read)
}

// ListingRecordKey returns the key of a listing's record.
func ListingRecordKey(id ListingID) []byte { return listingRecordKey(id) }

// ParseListingRecordKey is the inverse of [ListingRecordKey].
func ParseListingRecordKey(key []byte) ListingID {
	return ListingID{Leaf: binary.BigEndian.Uint64(key[1:]), Item: binary.BigEndian.Uint16(key[9:])}
}

// ListingKey is the key of a listing in the index. A publication can continue a listing with the
// same key.
type ListingKey struct {
	Kind     Kind
	Token    Token
	Reporter ID
	List     List
	Code     uint16
	// Beside is the id of the listing itself if another listing of the same key was current when it
	// was made. Otherwise it is zero. See [Case].
	Beside ListingID
}

// ListingKeyBytes is the length of an encoded [ListingKey] without Beside. With it, the length is
// [ItemIDBytes] more.
const ListingKeyBytes = 36

// AppendTo appends kind | token | reporter | list | code, and Beside if it is set. In this order,
// all listings of one subject are next to each other.
func (k ListingKey) AppendTo(dst []byte) []byte {
	dst = append(append(dst, uint8(k.Kind)), k.Token[:]...)
	dst = append(append(dst, k.Reporter[:]...), uint8(k.List))
	dst = putU16(dst, k.Code)
	if k.Beside != (ListingID{}) {
		dst = k.Beside.AppendTo(dst)
	}
	return dst
}

// ParseListingKey is the inverse of [ListingKey.AppendTo].
func ParseListingKey(b []byte) ListingKey {
	k := ListingKey{Kind: Kind(b[0]), Token: Token(b[1:17]), Reporter: ID(b[17:33]),
		List: List(b[33]), Code: binary.BigEndian.Uint16(b[34:])}
	if len(b) > ListingKeyBytes {
		k.Beside = ReadItemID(b[ListingKeyBytes:])
	}
	return k
}

// ListingDetail is a listing with its body, and with the reputation of its reporter.
type ListingDetail struct {
	Listing Listing
	Body    ListingBody

	Reputation Reputation     // of its reporter
	ByHub      bool           // the hub is the reporter
	Source     *ListingDetail // of a link, else nil; see [ListingDetail.SetSource]
}

// ActiveAt reports whether the listing is in force at a time and its effective date has come.
func (s *ListingDetail) ActiveAt(t int64) bool {
	return s.Listing.ActiveAt(t) && t >= s.Body.Effective
}

// Key returns the key of the listing in the index.
func (s *ListingDetail) Key() ListingKey { return s.Listing.indexKey(s.Body.Token) }

// KeyWith returns the key of a listing with an encoded body, of which it decodes only the token. It
// returns false if there is no token.
func (l *Listing) KeyWith(body []byte) (ListingKey, bool) {
	if len(body) < 1+len(Token{}) || body[0] != codecVersion {
		return ListingKey{}, false
	}
	return l.indexKey(Token(body[1 : 1+len(Token{})])), true
}
