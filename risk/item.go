package risk

import (
	"fmt"
	"strconv"
	"strings"
)

// ItemOp is the operation of one item in a command.
type ItemOp uint8

// The operations.
const (
	ItemPublish  ItemOp = 1 // report a listing: new, unchanged, extended or revised
	ItemLift     ItemOp = 2 // end a listing
	ItemDocument ItemOp = 3 // publish a document, such as a rule set, in the body

	// From protocol 2 on:
	ItemSuspend   ItemOp = 4 // suspend a listing until it is resumed
	ItemResume    ItemOp = 5
	ItemProtect   ItemOp = 6 // protect a subject
	ItemUnprotect ItemOp = 7 // end a protection

	// From protocol 3 on:
	ItemAddIdentifier ItemOp = 8 // add an identifier to the report before it; see [Case]

	// From protocol 6 on:
	ItemSealedText ItemOp = 9 // the sealed text of a complaint, or of an act on one
)

// itemOperations has a row for each operation.
var itemOperations = [...]struct {
	protocol  uint32 // the first protocol that has it
	comesWith ItemOp // must be the items of the command's row in [commands]
}{
	ItemPublish: {1, ItemPublish}, ItemLift: {1, ItemPublish}, ItemSuspend: {2, ItemPublish}, ItemResume: {2, ItemPublish}, ItemAddIdentifier: {3, ItemPublish},
	ItemProtect: {2, ItemProtect}, ItemUnprotect: {2, ItemProtect},
	ItemDocument:   {1, ItemDocument},
	ItemSealedText: {6, ItemSealedText},
}

const itemOpCount = ItemOp(len(itemOperations))

// Protocol returns the first protocol that has the operation, or 0 if this program does not know
// it.
func (op ItemOp) Protocol() uint32 {
	if op >= itemOpCount {
		return 0
	}
	return itemOperations[op].protocol
}

// Level is the grade of a risk, as the Payment & Clearing Association defines it: 1 is the gravest
// (一级), 3 the mildest.
type Level uint8

// OriginKind is the sort of source from which a reporter knows about a risk.
type OriginKind uint8

// The kinds of origin.
const (
	OriginOwn       OriginKind = 1 // the reporter's own case
	OriginAuthority OriginKind = 2 // a court, a regulator, a sanctions list
	OriginCopy      OriginKind = 3 // somebody else's list
	OriginLink      OriginKind = 4 // another case of the merchant; see [LinkOrigin]
)

var originNames = [...]string{OriginOwn: "own", OriginAuthority: "authority", OriginCopy: "copy", OriginLink: "link"}

func (k OriginKind) String() string { return nameOf(originNames[:], uint8(k), "origin") }

// Valid reports whether this protocol knows the origin.
func (k OriginKind) Valid() bool { return k > 0 && int(k) < len(originNames) }

// ParseOriginKind reads an origin's name.
func ParseOriginKind(name string) (OriginKind, error) {
	n, err := parseName(originNames[:], name, "origin")
	return OriginKind(n), err
}

// Origin is the source of a report. Reports from the same authority count once, even if different
// institutions have sent them. So do copies of lists; see [Policy.Weigh].
type Origin struct {
	Kind OriginKind
	Ref  ID // first 16 bytes of the hash of the source's name, or zero
}

// OriginNamed returns the origin for the name of a source.
func OriginNamed(kind OriginKind, name string) Origin {
	sum := hashUnder(domainOrigin, []byte{uint8(kind)}, []byte(name))
	return Origin{Kind: kind, Ref: ID(sum[:16])}
}

// LiftReason is the reason why a listing is lifted.
type LiftReason uint8

// The reasons for a lift.
const (
	LiftWithdrawn   LiftReason = 1 // the report is withdrawn
	LiftWrongReport LiftReason = 2 // the report was wrong; counts against the reporter

	// From protocol 3 on:
	LiftKeepingCase LiftReason = 3 // withdrawn, while the rest of its case stays; see [Case]
)

var liftNames = [...]string{LiftWithdrawn: "withdrawn", LiftWrongReport: "error", LiftKeepingCase: "alone"}

func (l LiftReason) String() string { return nameOf(liftNames[:], uint8(l), "lift reason") }

// ParseLiftReason reads a reason's name.
func ParseLiftReason(name string) (LiftReason, error) {
	n, err := parseName(liftNames[:], name, "lift reason")
	return LiftReason(n), err
}

// ItemID is the id of an item: the index of its leaf in the ledger, and its own index in the
// command.
type ItemID struct {
	Leaf uint64
	Item uint16
}

// ListingID is the id of the item that first published the listing.
type ListingID = ItemID

func (id ItemID) String() string {
	var room [26]byte
	text := append(strconv.AppendUint(room[:0], id.Leaf, 10), '.')
	return string(strconv.AppendUint(text, uint64(id.Item), 10))
}

// ParseItemID reads the form that [ItemID.String] prints.
func ParseItemID(text string) (ItemID, error) {
	leaf, item, _ := strings.Cut(text, ".")
	of, wrongLeaf := strconv.ParseUint(leaf, 10, 64)
	at, wrongItem := strconv.ParseUint(item, 10, 16)
	id := ItemID{Leaf: of, Item: uint16(at)}
	if wrongLeaf != nil || wrongItem != nil || id.String() != text { // refuses other spellings, such as 07.1
		return ItemID{}, fmt.Errorf("listing id: %q is not of the form LEAF.ITEM", text)
	}
	return id, nil
}

// Item is the clear part of one item. The network must be able to read it even after the body has
// been destroyed. Encodings, after the u8 operation:
//
//	publish:  u8 kind | u8 family | u8 length | u16 code | u8 level | u8 list |
//	          u8 origin | origin ref 16 | i64 expiry | i64 source_date | commitment 32
//	lift:     u64 leaf | u16 item | u8 reason | commitment 32
//	document: commitment 32
//	suspend, resume, unprotect: u64 leaf | u16 item | commitment 32
//	protect:  u8 kind | u8 family | u8 length | i64 expiry | commitment 32
//	also:     u8 kind | u8 family | u8 length | commitment 32
//	words:    commitment 32
//
// The kind of the subject is in clear, because rules about broad prefixes need it. The token is in
// the body.
type Item struct {
	Op         ItemOp
	Commitment Hash

	Kind       Kind
	Scope      Scope
	Code       uint16
	Level      Level
	List       List
	Expiry     int64
	SourceDate int64 // date of the source; a later expiry needs a later one
	Origin     Origin

	Target ListingID
	Reason LiftReason
}

const (
	itemBytes    = 73
	minItemBytes = 33
)

func (item *Item) appendTo(dst []byte) []byte {
	dst = append(dst, uint8(item.Op))
	switch item.Op {
	case ItemPublish:
		dst = item.appendContent(dst)
		dst = putI64(dst, item.Expiry)
		dst = putI64(dst, item.SourceDate)
	case ItemLift:
		dst = putU16(putU64(dst, item.Target.Leaf), item.Target.Item)
		dst = append(dst, uint8(item.Reason))
	case ItemSuspend, ItemResume, ItemUnprotect:
		dst = putU16(putU64(dst, item.Target.Leaf), item.Target.Item)
	case ItemProtect:
		dst = putI64(append(dst, uint8(item.Kind), uint8(item.Scope.Family), item.Scope.Length), item.Expiry)
	case ItemAddIdentifier:
		dst = append(dst, uint8(item.Kind), uint8(item.Scope.Family), item.Scope.Length)
	}
	return append(dst, item.Commitment[:]...)
}

// appendContent appends the clear fields that decide whether two reports are equal.
func (item *Item) appendContent(dst []byte) []byte {
	dst = append(dst, uint8(item.Kind), uint8(item.Scope.Family), item.Scope.Length)
	dst = putU16(dst, item.Code)
	dst = append(dst, uint8(item.Level), uint8(item.List), uint8(item.Origin.Kind))
	return append(dst, item.Origin.Ref[:]...)
}

func readItem(r *reader) Item {
	item := Item{Op: ItemOp(r.u8())}
	switch item.Op {
	case ItemPublish:
		item.readPublish(r)
	case ItemLift:
		item.Target, item.Reason = r.listing(), LiftReason(r.u8())
	case ItemDocument, ItemSealedText:
	case ItemSuspend, ItemResume, ItemUnprotect:
		item.Target = r.listing()
	case ItemProtect:
		item.Kind, item.Scope, item.Expiry = Kind(r.u8()), r.scope(), r.i64()
	case ItemAddIdentifier:
		item.Kind, item.Scope = Kind(r.u8()), r.scope()
	default:
		r.fail("has an item of operation %d, which this protocol does not know", item.Op)
	}
	item.Commitment = r.hash()
	return item
}

func (item *Item) readPublish(r *reader) {
	item.Kind, item.Scope, item.Code = Kind(r.u8()), r.scope(), r.u16()
	item.Level, item.List = Level(r.u8()), List(r.u8())
	item.Origin = Origin{Kind: OriginKind(r.u8()), Ref: r.id()}
	item.Expiry, item.SourceDate = r.i64(), r.i64()
}

// Body is the part of an item that can be destroyed. It is sent beside the header, which has a
// commitment to it: SHA-256("risknet/v1 item\0" | salt | data). No hash without the salt may be
// stored anywhere, because somebody could use it to guess the content of a destroyed body.
//
// Bodies are replicated state, and commands compare them. So no node may destroy a body alone. The
// key of the listing also has the token, and must leave the index first.
type Body struct {
	Salt [16]byte
	Data []byte
}

// Commit returns the commitment to the body, which is in the signed header.
func (b *Body) Commit() Hash { return hashUnder(domainItem, b.Salt[:], b.Data) }

// Erased reports whether the body has been destroyed. An empty body, such as for a lift without a
// note, still has its salt and is not erased.
func (b *Body) Erased() bool { return b.Data == nil }

// AppendTo appends the body in the form in which it is stored and sent: salt 16 | data.
func (b *Body) AppendTo(dst []byte) []byte {
	return append(append(dst, b.Salt[:]...), b.Data...)
}

// ReadBody is the inverse of [Body.AppendTo].
func ReadBody(raw []byte) (Body, error) {
	if len(raw) < len(Body{}.Salt) {
		return Body{}, refuse(Malformed, "body", "has %d bytes, fewer than its salt", len(raw))
	}
	b := Body{Data: raw[16:]}
	copy(b.Salt[:], raw)
	return b, nil
}
