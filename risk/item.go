package risk

import (
	"strconv"
	"strings"

	"github.com/risknet/risknet/internal/problem"
)

// ItemOp is the operation of an [Item]. Most operations concern a listing, which is one
// institution's entry on a [List] about one subject, such as a merchant or a phone number.
type ItemOp uint8

// The operations.
const (
	ItemPublish  ItemOp = 1 // create, extend or revise a listing
	ItemLift     ItemOp = 2 // end a listing
	ItemDocument ItemOp = 3 // publish a document, such as a rule set, in the body

	// From protocol 2 on:
	ItemSuspend   ItemOp = 4 // suspend a listing until it is resumed
	ItemResume    ItemOp = 5
	ItemProtect   ItemOp = 6 // limit the effect of reports on a subject
	ItemUnprotect ItemOp = 7 // end a protection

	// From protocol 3 on:
	ItemAddIdentifier ItemOp = 8 // add an identifier to the preceding report; see [Case]

	// From protocol 6 on:
	ItemSealedText ItemOp = 9 // encrypted text of a complaint or of a response to it
)

// itemOperations describes each operation. It is indexed by [ItemOp].
var itemOperations = [...]struct {
	protocol   uint32 // the first protocol version with the operation
	mainItemOp ItemOp // identifies the operation's group; a command contains only one group
}{
	ItemPublish: {1, ItemPublish}, ItemLift: {1, ItemPublish}, ItemSuspend: {2, ItemPublish}, ItemResume: {2, ItemPublish}, ItemAddIdentifier: {3, ItemPublish},
	ItemProtect: {2, ItemProtect}, ItemUnprotect: {2, ItemProtect},
	ItemDocument:   {1, ItemDocument},
	ItemSealedText: {6, ItemSealedText},
}

const itemOpCount = ItemOp(len(itemOperations))

// Protocol returns the first protocol version that has the operation, or 0 if the operation is
// unknown.
func (op ItemOp) Protocol() uint32 {
	if op >= itemOpCount {
		return 0
	}
	return itemOperations[op].protocol
}

// Level is the severity of a risk, as the Payment & Clearing Association of China defines it. It
// ranges from 1 (一级, the most severe) to 3.
type Level uint8

// OriginKind is the type of source from which the reporting institution learned of a risk.
type OriginKind uint8

// The kinds of origin.
const (
	OriginOwn       OriginKind = 1 // the reporter's own investigation
	OriginAuthority OriginKind = 2 // a court, a regulator, a sanctions list
	OriginCopy      OriginKind = 3 // a copy of another party's list
	OriginLink      OriginKind = 4 // another number of a merchant that is listed; see [LinkOrigin]
)

var originNames = [...]string{OriginOwn: "own", OriginAuthority: "authority", OriginCopy: "copy", OriginLink: "link"}

func (k OriginKind) String() string { return nameOf(originNames[:], uint8(k), "origin") }

// Valid reports whether k is a known kind of origin.
func (k OriginKind) Valid() bool { return k > 0 && int(k) < len(originNames) }

// ParseOriginKind parses the name of a kind of origin, such as "own".
func ParseOriginKind(name string) (OriginKind, error) {
	n, err := parseName(originNames[:], name, "origin")
	return OriginKind(n), err
}

// Origin is the source of a report. Reports that cite the same authority count as one report, even
// if different institutions sent them. The same is true of copied lists; see [Policy.Weigh].
type Origin struct {
	Kind OriginKind
	Ref  ID // first 16 bytes of the hash of the source's name, or zero
}

// OriginNamed returns the Origin of the source with the given name.
func OriginNamed(kind OriginKind, name string) Origin {
	sum := hashWithDomain(domainOrigin, []byte{uint8(kind)}, []byte(name))
	return Origin{Kind: kind, Ref: ID(sum[:16])}
}

// LiftReason is the reason why a listing is lifted, that is, ended before its expiry.
type LiftReason uint8

// The reasons for a lift.
const (
	LiftWithdrawn   LiftReason = 1 // the report is withdrawn
	LiftWrongReport LiftReason = 2 // the report was wrong; lowers the reporter's reputation

	// From protocol 3 on:
	LiftKeepingCase LiftReason = 3 // withdraws only this listing of its [Case]
)

var liftNames = [...]string{LiftWithdrawn: "withdrawn", LiftWrongReport: "error", LiftKeepingCase: "alone"}

func (l LiftReason) String() string { return nameOf(liftNames[:], uint8(l), "lift reason") }

// ParseLiftReason parses the name of a reason, such as "withdrawn".
func ParseLiftReason(name string) (LiftReason, error) {
	n, err := parseName(liftNames[:], name, "lift reason")
	return LiftReason(n), err
}

// ItemID identifies an item by its position. Leaf is the index of the item's command in the ledger,
// which is the log of all commands. Item is the index of the item in that command.
type ItemID struct {
	Leaf uint64
	Item uint16
}

// ListingID is the id of the item that first published the listing.
type ListingID = ItemID

func (id ItemID) String() string {
	var buf [26]byte // 20 digits, a dot and 5 digits
	text := append(strconv.AppendUint(buf[:0], id.Leaf, 10), '.')
	return string(strconv.AppendUint(text, uint64(id.Item), 10))
}

// ParseItemID parses an id in the form that [ItemID.String] returns, such as 41.7.
func ParseItemID(text string) (ItemID, error) {
	leaf, item, _ := strings.Cut(text, ".")
	leafIndex, leafErr := strconv.ParseUint(leaf, 10, 64)
	itemIndex, itemErr := strconv.ParseUint(item, 10, 16)
	id := ItemID{Leaf: leafIndex, Item: uint16(itemIndex)}
	if leafErr != nil || itemErr != nil || id.String() != text { // refuses other spellings, such as 07.1
		return ItemID{}, problem.Errorf("listing id: %q is not of the form LEAF.ITEM", text)
	}
	return id, nil
}

// Item is one operation in a command, such as the report of a listing. It holds the fields that
// must stay readable forever. Data that may have to be erased is in the item's [Body], and
// Commitment is the salted hash of that body. The encoding is a u8 operation, followed by:
//
//	publish:  u8 kind | u8 family | u8 length | u16 code | u8 level | u8 list |
//	          u8 origin | origin ref 16 | i64 expiry | i64 source_date | commitment 32
//	lift:     u64 leaf | u16 item | u8 reason | commitment 32
//	document: commitment 32
//	suspend, resume, unprotect: u64 leaf | u16 item | commitment 32
//	protect:  u8 kind | u8 family | u8 length | i64 expiry | commitment 32
//	add identifier: u8 kind | u8 family | u8 length | commitment 32
//	sealed text:    commitment 32
//
// The subject's token, which is its hashed identifier, is in the body. The subject's kind is in the
// item, because the restrictions on broad prefixes need it; see [Scope.Broad].
type Item struct {
	Op         ItemOp
	Commitment Hash

	Kind       Kind
	Scope      Scope
	Code       uint16
	Level      Level
	List       List
	Expiry     int64
	SourceDate int64 // date of the source; a later Expiry needs a later SourceDate
	Origin     Origin

	Target ListingID
	Reason LiftReason

	// IsAddedCard marks an [ItemAddIdentifier] as the card with the number of the report's account. It requires
	// protocol 11, and is encoded as the high bit of the operation.
	IsAddedCard bool
}

const (
	maxItemBytes = 73 // encoded length of an ItemPublish
	minItemBytes = 33 // only the operation and the commitment
)

func (item *Item) appendTo(dst []byte) []byte {
	dst = append(dst, markAddedCard(uint8(item.Op), item.Op == ItemAddIdentifier && item.IsAddedCard))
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

// appendContent appends the fields of the item that determine whether two reports are equal.
func (item *Item) appendContent(dst []byte) []byte {
	dst = append(dst, uint8(item.Kind), uint8(item.Scope.Family), item.Scope.Length)
	dst = putU16(dst, item.Code)
	dst = append(dst, uint8(item.Level), uint8(item.List), uint8(item.Origin.Kind))
	return append(dst, item.Origin.Ref[:]...)
}

func readItem(r *reader) Item {
	item := Item{Op: ItemOp(r.u8())}
	if item.Op == ItemAddIdentifier|addedCardBit {
		item.Op, item.IsAddedCard = ItemAddIdentifier, true
	}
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
		r.fail("an item has unknown operation %d", item.Op)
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

// Body is the part of an item that can be erased. It is sent along with the command's signed
// header. The header contains only the commitment SHA-256("risknet/v1 item\0" | salt | data). An
// unsalted hash of the data must never be stored, because it would let somebody verify guesses
// about an erased body.
//
// No node may erase a body on its own, because bodies are replicated state and later commands
// compare them. A listing's key in the index also contains the token, so that key must be removed
// before the body is erased.
type Body struct {
	Salt [16]byte
	Data []byte
}

// Commit returns the salted hash of the body, for [Item.Commitment].
func (b *Body) Commit() Hash { return hashWithDomain(domainItem, b.Salt[:], b.Data) }

// Erased reports whether the body has been erased. An empty body, such as the body of a lift
// without a note, is not erased: it still has its salt, and its Data is not nil.
func (b *Body) Erased() bool { return b.Data == nil }

// AppendTo appends the body in the form in which it is stored and sent: salt 16 | data.
func (b *Body) AppendTo(dst []byte) []byte {
	return append(append(dst, b.Salt[:]...), b.Data...)
}

// ReadBody decodes a body that [Body.AppendTo] wrote.
func ReadBody(raw []byte) (Body, error) {
	if len(raw) < len(Body{}.Salt) {
		return Body{}, refuse(Malformed, "body", "%d bytes is too short to contain the salt", len(raw))
	}
	b := Body{Data: raw[16:]}
	copy(b.Salt[:], raw)
	return b, nil
}
