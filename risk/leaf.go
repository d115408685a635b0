package risk

// Status is the result of one item.
type Status uint8

// The statuses of items.
const (
	Created   Status = 1 // a new listing, whose id is the item's own
	Unchanged Status = 2 // nothing has changed
	Revised   Status = 3 // the listing has new content
	Extended  Status = 4 // the listing has a later expiry
	Lifted    Status = 5
	Refused   Status = 6 // see the outcome's refusal
	Kept      Status = 7 // a document was accepted

	// From protocol 2 on:
	WasSuspended Status = 8
	WasResumed   Status = 9
	WasRenewed   Status = 10 // the listing has new evidence after its review
	Noted        Status = 11 // a measure, a finding or an act on a complaint was saved

	// From protocol 3 on:
	CreatedAdditional Status = 12 // a new listing beside another one of its reporter
	TooManyListings   Status = 13 // no listing, because the subject has too many already

	// From protocol 6 on:
	Erased Status = 14 // the listing has ended, and its words are destroyed

	// From protocol 8 on:
	StatusUndone   Status = 15 // the listing has ended, because its report was taken back
	StatusRestored Status = 16 // the listing is again as it was before the undone changes
	statusCount    Status = 17
)

var statusNames = [statusCount]string{
	Created: "created", Unchanged: "unchanged", Revised: "revised", Extended: "extended",
	Lifted: "lifted", Refused: "refused", Kept: "kept",
	WasSuspended: "suspended", WasResumed: "resumed", WasRenewed: "renewed", Noted: "noted",
	CreatedAdditional: "created_beside", TooManyListings: "shared", Erased: "erased",
	StatusUndone: "undone", StatusRestored: "restored",
}

func (s Status) String() string { return nameOf(statusNames[:], uint8(s), "status") }

// concerns reports whether an outcome with this status has the id of a listing or a protection.
func (s Status) concerns() bool {
	switch s {
	case Unchanged, Revised, Extended, Lifted, WasSuspended, WasResumed, WasRenewed, Noted, TooManyListings, Erased, StatusUndone, StatusRestored:
		return true
	default:
		return false
	}
}

// leaves reports whether an outcome of this status contains the remains of ended listings; see
// [Outcome].
func (s Status) leaves() bool { return s == Erased || s == StatusUndone || s == StatusRestored }

// Outcome is the result of one item, or of one act of a [Feedback]. Its encoding: u8
// status, then for refused u8 refusal, for created (beside) and kept nothing, and for all
// others u64 leaf | u16 item of the listing or protection. An erased, undone or restored
// outcome also has u8 n and the remains of the n listings of the case that have ended, 22
// bytes each; see cleared.go. If DelayFrom is set, 0x80 is added to the status, and i64
// DelayFrom follows it.
type Outcome struct {
	Status  Status
	Refusal Refusal
	Target  ListingID
	Left    string

	DelayFrom int64 // from protocol 8 on; see [Listing.DelayFrom]
}

func (o Outcome) appendTo(dst []byte) []byte {
	if o.DelayFrom == 0 {
		dst = append(dst, uint8(o.Status))
	} else {
		dst = putI64(append(dst, uint8(o.Status)+outcomeHasDelayFlag), o.DelayFrom)
	}
	switch {
	case o.Status.leaves():
		return append(append(o.Target.AppendTo(dst), uint8(len(o.Left)/remainsLength)), o.Left...)
	case o.Status.concerns():
		return putU16(putU64(dst, o.Target.Leaf), o.Target.Item)
	case o.Status == Refused:
		return append(dst, uint8(o.Refusal))
	default:
		return dst
	}
}

func readOutcome(r *reader) Outcome {
	o := Outcome{Status: Status(r.u8())}
	if o.Status > outcomeHasDelayFlag && (o.Status - outcomeHasDelayFlag).canStartDelay() {
		o.Status, o.DelayFrom = o.Status-outcomeHasDelayFlag, readDelayTime(r)
	}
	switch {
	case o.Status.leaves():
		o.Target = r.listing()
		n := int(r.u8())
		if n > MaxCaseIdentifiers {
			r.fail("has the remains of %d listings of a case; a case has at most %d", n, MaxCaseIdentifiers)
			n = 0
		}
		o.Left = string(r.take(n * remainsLength))
	case o.Status.concerns():
		o.Target = r.listing()
	case o.Status == Refused:
		o.Refusal = Refusal(r.u8())
		if !o.Refusal.Valid() || o.Refusal == Accepted {
			r.fail("has an item refused for reason %d, which this protocol does not know", o.Refusal)
		}
	case o.Status == Created || o.Status == Kept || o.Status == CreatedAdditional:
	default:
		r.fail("has an item of status %d, which this protocol does not know", o.Status)
	}
	return o
}

func appendOutcomes(dst []byte, outcomes []Outcome) []byte {
	dst = putU16(dst, uint16(len(outcomes)))
	for _, o := range outcomes {
		dst = o.appendTo(dst)
	}
	return dst
}

func (r *reader) outcomes() []Outcome {
	n := r.count(MaxItems, 1)
	if n == 0 {
		return nil
	}
	list := make([]Outcome, n)
	for i := range list {
		list[i] = readOutcome(r)
	}
	return list
}

// Leaf is one entry of the ledger, which is kept for ever. It has the signed command, the time and
// the node that proposed it, its result, and the digest of the whole state after it. It has no
// bodies. Its encoding:
//
//	u8 version=1 | u32 header | u8 signatures { 64 } | i64 at | proposer 16 |
//	u8 refusal | u16 outcomes { outcome } | state digest 32
//
// Its hash in the tree is SHA-256(0x00 | leaf), as in RFC 6962.
type Leaf struct {
	Header     []byte
	Signatures [][]byte
	At         int64
	Proposer   ID
	Refusal    Refusal
	Outcomes   []Outcome // see [AllOutcomes]; none if the command was refused
	State      Hash
}

// Encode returns the bytes that are hashed for the tree.
func (l *Leaf) Encode() []byte {
	dst := make([]byte, 0, 128+len(l.Header)+64*len(l.Signatures)+11*len(l.Outcomes))
	dst = appendSignedHeader(append(dst, codecVersion), l.Header, l.Signatures)
	dst = append(putI64(dst, l.At), l.Proposer[:]...)
	dst = appendOutcomes(append(dst, uint8(l.Refusal)), l.Outcomes)
	return append(dst, l.State[:]...)
}

// DecodeLeaf decodes a leaf strictly. Its outcomes are never nil, so that [Step] can use them as
// recorded.
func DecodeLeaf(data []byte) (*Leaf, error) {
	if len(data) > MaxLeafBytes {
		return nil, refuse(Malformed, "leaf", "has %d bytes; at most %d are allowed", len(data), MaxLeafBytes)
	}
	r := readerOf("leaf", data)
	r.version()
	l := &Leaf{}
	l.Header, l.Signatures = readSignedHeader(r)
	l.At, l.Proposer, l.Refusal = r.i64(), r.id(), Refusal(r.u8())
	if !l.Refusal.Valid() {
		r.fail("is refused for reason %d, which this protocol does not know", l.Refusal)
	}
	l.Outcomes, l.State = r.outcomes(), r.hash()
	if l.Outcomes == nil {
		l.Outcomes = []Outcome{} // Step would take nil for a new leaf
	}
	if l.Refusal != Accepted && len(l.Outcomes) > 0 {
		r.fail("is refused and has outcomes of items")
	}
	if err := r.done(); err != nil {
		return nil, err
	}
	return l, nil
}
