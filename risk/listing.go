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
	Undone            ListingState = 12 // its report was reverted by an [Undo]; from protocol 8 on
	listingStateCount ListingState = 13
)

var listingStateNames = [listingStateCount]string{
	Submitted: "submitted", PendingSecond: "pending_second", Active: "active",
	Suspended: "suspended", Disputed: "disputed", Amended: "amended",
	ReviewDue: "review_due", Renewed: "renewed", Expired: "expired",
	Withdrawn: "withdrawn", LiftedError: "lifted_error", Undone: "undone",
}

func (s ListingState) String() string { return nameOf(listingStateNames[:], uint8(s), "state") }

// ParseListingState parses the name of a state, such as "active".
func ParseListingState(name string) (ListingState, error) {
	n, err := parseName(listingStateNames[:], name, "state")
	return ListingState(n), err
}

// Terminal reports whether the listing has ended. Only an [Undo] can restore an ended listing.
func (s ListingState) Terminal() bool {
	return s == Expired || s == Withdrawn || s == LiftedError || s == Undone
}

// Listing is the record of one listing. Its content comes from the item that published or last
// revised it. The record contains that item, but the item's body is stored separately, under the ID
// Rev. The state digest covers only a salted hash of the body, so that the body can be destroyed.
// The byte layout is:
//
//	key:   'l' | u64 leaf | u16 item
//	value: reporter 16 | the item, without its operation | u64 leaf | u16 item (of Rev) |
//	       u16 revisions | u8 state | i64 reported | i64 changed | i64 ended
//
// These optional parts follow, in order:
//
//   - Taken; see [CountsByMeasure].
//   - Clean; see [CleanCount].
//   - DelayFrom, as u8 0x81 | i64 time.
//   - SuspendedImport, as u8 0x82 | u64 from | u64 to.
//   - u8 0x84, if a [Testimony] has named the listing.
//   - Case, Cause, Dispute and VersionHistory; see [Case].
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

	Taken CountsByMeasure // measures that institutions took because of the listing
	Case  *Case           // from protocol 3 on; nil if the listing has none
	Cause ItemID          // ID of the note on the last lift, suspension or resumption; see [TextRecord]

	Dispute        Dispute        // from protocol 6 on; zero if there was never a complaint
	VersionHistory VersionHistory // from protocol 8 on; see [EarlierVersion]
	Clean          CleanCount

	// DelayFrom is the start of the settlement delay that the listing can cause without
	// confirmation from a second source, or zero if there is none. It requires protocol 8.
	DelayFrom int64

	// SuspendedImport is set while the listing is suspended as part of an import, from protocol 9 on. It
	// is the import's range of the ledger. An [Undo] ends such a suspension if it restores a version from
	// before the import.
	SuspendedImport LeafRange

	hasWitnesses bool // see witnessesMarker
}

// StateAt returns the listing's state at time t. It checks the expiry, so a listing expires without
// any command.
func (l *Listing) StateAt(t int64) ListingState {
	if !l.State.Terminal() && t >= l.Item.Expiry {
		return Expired
	}
	if l.Disputed() && (l.State == Active || l.State == Renewed) {
		return Disputed
	}
	return l.State
}

// ActiveAt reports whether the listing is in force at time t. It ignores the effective date, which
// is in the body.
func (l *Listing) ActiveAt(t int64) bool {
	switch l.StateAt(t) {
	case Active, PendingSecond, Submitted, Disputed, ReviewDue, Renewed, Amended:
		return true
	default:
		return false
	}
}

// purgeAt returns the earliest time at which the record may be removed. An erased listing that
// still has its token (phaseOnlyToken) loses only the token at that time, unless it was undone.
func (l *Listing) purgeAt() int64 {
	switch l.erasurePhase() {
	case phaseOnlyToken: // the token is then replaced by its hash, a [Mark]
		return l.EndedAt + clearedTokenRetentionMillis
	case phaseOnlyMark: // the mark is kept to detect repeats of the false report
		if l.State == Undone { // the same report is allowed again, so no mark is needed
			return l.EndedAt + clearedTokenRetentionMillis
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
	opIndex := len(dst)
	dst = l.Item.appendTo(dst)
	dst = append(dst[:opIndex], dst[opIndex+1:]...) // drop the operation, which is always the same
	dst = putU16(putU64(dst, l.Rev.Leaf), l.Rev.Item)
	dst = append(putU16(dst, l.Revisions), uint8(l.State))
	dst = putI64(putI64(putI64(dst, l.ReportedAt), l.ChangedAt), l.EndedAt)
	hasCase := l.Case != nil || l.Cause != (ItemID{}) || l.Dispute != (Dispute{}) || l.VersionHistory != (VersionHistory{})
	suspendedImport := LeafRange{}
	if l.State == Suspended {
		suspendedImport = l.SuspendedImport
	}
	if !hasCase && !l.hasWitnesses && l.Clean == (CleanCount{}) && l.DelayFrom == 0 && suspendedImport == (LeafRange{}) {
		return l.Taken.appendTo(dst)
	}
	dst = appendDelayStart(l.Clean.appendTo(l.Taken.appendAll(dst)), l.DelayFrom)
	dst = appendSuspendedImport(dst, suspendedImport)
	if l.hasWitnesses {
		dst = append(dst, witnessesMarker)
	}
	if !hasCase {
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
	l.SuspendedImport = readSuspendedImport(r)
	l.hasWitnesses = r.skipMarker(witnessesMarker)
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

// ListingKey is the key of a listing in the index. A new report can update an existing listing
// that has the same key.
type ListingKey struct {
	Kind     Kind
	Token    Token
	Reporter ID
	List     List
	Code     uint16
	// Beside distinguishes listings whose keys are otherwise equal. It is zero for the primary
	// listing. For a listing created alongside the primary, it is the listing's own id. See [Case].
	Beside ListingID
}

// ListingKeyBytes is the length of an encoded [ListingKey] whose Beside field is zero. A nonzero
// Beside adds [ItemIDBytes].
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

	Reputation Reputation     // the reporter's reputation
	ByHub      bool           // the hub is the reporter
	Source     *ListingDetail // nil unless the listing is a link; see [ListingDetail.SetSource]

	witnesses *[]Witness // shared by the token's listings; see [LoadWitnesses]
}

// ActiveAt reports whether the listing is in force at time t and has reached its effective date.
func (s *ListingDetail) ActiveAt(t int64) bool {
	return s.Listing.ActiveAt(t) && t >= s.Body.Effective
}

// Key returns the key of the listing in the index.
func (s *ListingDetail) Key() ListingKey { return s.Listing.indexKey(s.Body.Token) }

// KeyWith returns the listing's index key, using the token from the given encoded body. It returns
// false if the body has no token, or also a plain token.
func (l *Listing) KeyWith(body []byte) (ListingKey, bool) {
	if len(body) < 1+len(Token{}) || body[0] != codecVersion {
		return ListingKey{}, false
	}
	return l.indexKey(Token(body[1 : 1+len(Token{})])), true
}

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

// Mark is a hash of a listing's token (hashed identifier), reporter and source. The mark stays in
// the ledger after the listing's content is destroyed; see cleared.go. Anybody who knows a token
// can compute its mark, and so find out whether the listing was about that token.
type Mark [16]byte

// MarkOf returns the mark for a token, reporter and source.
func MarkOf(token Token, reporter ID, origin Origin) Mark {
	return Mark(computeMark(token, reporter, origin))
}

// Marks returns the marks of the erased listings in this outcome. If there are several marks, their
// listings belong to the same [Case]. Except after an [Undo], the marks are in the order of
// [Case.Members].
func (o *Outcome) Marks() []Mark {
	// o.Left holds one block of remainsLength bytes per listing. Each block begins with the mark.
	marks := make([]Mark, len(o.Left)/remainsLength)
	for i := range marks {
		marks[i] = Mark([]byte(o.Left[i*remainsLength:][:len(Mark{})]))
	}
	return marks
}

// LookupOutcome returns the first outcome of a command, or nil if the command has no leaf. The state keeps
// outcomes only until the command's not-after time. After this time, LookupOutcome returns an error if
// there is no outcome.
func LookupOutcome(st State, id Hash, notAfter int64) (*CommandOutcome, error) {
	s := &stateMachine{State: st}
	if err := s.loadTime(0); err != nil {
		return nil, err
	}
	if found, err := s.loadOutcome(id); found != nil || err != nil {
		return found, err
	}
	if notAfter < s.now {
		return nil, refuse(TooOld, "not_after", "passed %d s ago by the network's clock, so the command's outcome may no longer be stored; look for it in the ledger", (s.now-notAfter)/1000)
	}
	return nil, nil
}
