package risk

// Status is the result of applying one [Item] of a command. Most items concern a listing, which is
// an entry on one of the shared lists; see [List].
type Status uint8

// The statuses of items.
const (
	Created   Status = 1 // a new listing was created; it has the item's id
	Unchanged Status = 2 // nothing has changed
	Revised   Status = 3 // the listing has new content
	Extended  Status = 4 // the listing has a later expiry
	Lifted    Status = 5
	Refused   Status = 6 // the reason is in [Outcome.Refusal]
	Kept      Status = 7 // a document, such as a rule set, was stored

	// From protocol 2 on:
	WasSuspended Status = 8
	WasResumed   Status = 9
	WasRenewed   Status = 10 // renewed with new evidence after the listing became due for review
	Noted        Status = 11 // a measure, a finding or a complaint step was saved

	// From protocol 3 on:
	CreatedAdditional Status = 12 // new, although the reporter already lists the subject
	TooManyListings   Status = 13 // not created; the subject has too many listings

	// From protocol 6 on:
	Erased Status = 14 // the listing has ended, and its text was erased

	// From protocol 8 on:
	StatusUndone   Status = 15 // the listing has ended, because its report was undone
	StatusRestored Status = 16 // changes to the listing were undone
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

// hasTarget reports whether an outcome with this status has the id of a listing or a [Protection]
// in [Outcome.Target].
func (s Status) hasTarget() bool {
	switch s {
	case Unchanged, Revised, Extended, Lifted, WasSuspended, WasResumed, WasRenewed, Noted, TooManyListings, Erased, StatusUndone, StatusRestored:
		return true
	default:
		return false
	}
}

// hasRemains reports whether an outcome with this status has the field [Outcome.Left] in its
// encoding.
func (s Status) hasRemains() bool { return s == Erased || s == StatusUndone || s == StatusRestored }

// Outcome is the result of one item, or of one act of a [Feedback] command.
//
// When a listing's text is erased, 22 bytes are kept so that a repeat of the report can be
// recognised. These bytes are called the remains; see cleared.go. The field Left holds the remains
// of each ended listing in the target's [Case].
//
// The encoding starts with a u8 status. If DelayFrom is set, 0x80 is added to the status, and i64
// DelayFrom follows. If the listing received a ruling, 0x40 is added, and 17 bytes come next; see
// ruling.go. The rest depends on the status:
//
//	Created, CreatedAdditional, Kept:     nothing
//	Refused:                              u8 refusal
//	Erased, StatusUndone, StatusRestored: u64 leaf | u16 item | u8 n { remains 22 }
//	all others:                           u64 leaf | u16 item
type Outcome struct {
	Status  Status
	Refusal Refusal
	Target  ListingID
	Left    string // the concatenated remains

	DelayFrom int64 // from protocol 8 on; see [Listing.DelayFrom]

	ruling rulingOutcome // from protocol 11 on
}

func (o Outcome) appendTo(dst []byte) []byte {
	statusIndex := len(dst)
	if o.DelayFrom == 0 {
		dst = append(dst, uint8(o.Status))
	} else {
		dst = putI64(append(dst, uint8(o.Status)+outcomeHasDelayFlag), o.DelayFrom)
	}
	if !o.ruling.isZero() {
		dst[statusIndex] |= outcomeHasRulingFlag
		dst = o.ruling.appendTo(dst)
	}
	switch {
	case o.Status.hasRemains():
		return append(append(o.Target.AppendTo(dst), uint8(len(o.Left)/remainsLength)), o.Left...)
	case o.Status.hasTarget():
		return putU16(putU64(dst, o.Target.Leaf), o.Target.Item)
	case o.Status == Refused:
		return append(dst, uint8(o.Refusal))
	default:
		return dst
	}
}

func readOutcome(r *reader) Outcome {
	o := Outcome{Status: Status(r.u8())}
	hasRuling := o.Status&outcomeHasRulingFlag != 0 && (o.Status &^ (outcomeHasRulingFlag | outcomeHasDelayFlag)).canHaveRuling()
	if hasRuling {
		o.Status -= outcomeHasRulingFlag
	}
	if o.Status > outcomeHasDelayFlag && (o.Status - outcomeHasDelayFlag).canStartDelay() {
		o.Status, o.DelayFrom = o.Status-outcomeHasDelayFlag, readDelayTime(r)
	}
	if hasRuling {
		o.ruling = readRulingOutcome(r)
	}
	switch {
	case o.Status.hasRemains():
		o.Target = r.listing()
		n := int(r.u8())
		if n > MaxCaseIdentifiers {
			r.fail("an outcome has the remains of %d listings; a case has at most %d", n, MaxCaseIdentifiers)
			n = 0
		}
		o.Left = string(r.take(n * remainsLength))
	case o.Status.hasTarget():
		o.Target = r.listing()
	case o.Status == Refused:
		o.Refusal = Refusal(r.u8())
		if !o.Refusal.Valid() || o.Refusal == Accepted {
			r.fail("an item has unknown refusal reason %d", o.Refusal)
		}
	case o.Status == Created || o.Status == Kept || o.Status == CreatedAdditional:
	default:
		r.fail("an item has unknown status %d", o.Status)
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
	n := r.count(MaxItems, 1) // an outcome has at least 1 byte
	if n == 0 {
		return nil
	}
	list := make([]Outcome, n)
	for i := range list {
		list[i] = readOutcome(r)
	}
	return list
}

// Leaf is one entry of the ledger, the permanent log of all commands. The ledger is a Merkle tree.
// A leaf holds a signed command, the time of its proposal, the proposing node, the command's
// result, and the digest of the whole state after the command. It does not hold the bodies of the
// items, because a [Body] can be erased. The byte layout is:
//
//	u8 version=1 | u32 header | u8 signatures { 64 } | i64 at | proposer 16 |
//	u8 refusal | u16 outcomes { outcome } | state digest 32
//
// The hash of a leaf in the tree is SHA-256(0x00 | leaf), as in RFC 6962.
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

// DecodeLeaf decodes a leaf, and accepts only the canonical encoding. The leaf's Outcomes are never
// nil, so a replay of the ledger can pass them to [Step] as the recorded outcomes.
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
		r.fail("unknown refusal reason %d", l.Refusal)
	}
	l.Outcomes, l.State = r.outcomes(), r.hash()
	if l.Outcomes == nil {
		l.Outcomes = []Outcome{} // for Step, nil would mean a new leaf and not a replay
	}
	if l.Refusal != Accepted && len(l.Outcomes) > 0 {
		r.fail("a refused command must not have item outcomes")
	}
	if err := r.done(); err != nil {
		return nil, err
	}
	return l, nil
}
