package risk

import (
	"unicode/utf8"
)

// Tier is the strength of the proof for a report. It ranges from 0 (a suspicion) to 3 (a court's
// judgment or a confession).
type Tier uint8

// MaxTier is the highest tier.
const MaxTier Tier = 3

// Evidence describes a document that supports a report. The listing does not contain the document,
// but two institutions may exchange it directly.
type Evidence struct {
	Hash   Hash
	Type   string
	Holder ID // pseudonymous id of the institution with the document
}

// AppealInstructions explains how a listed person or merchant can appeal against the listing. The
// law requires stating the procedure and the necessary documents.
type AppealInstructions struct {
	How    string // the steps to take
	Papers string // the documents to provide
	Whom   string // the contact
	Days   uint16 // days within which an appeal is answered
}

// ListingBody holds the details of a listing, which is one institution's entry about one subject,
// such as a merchant or a phone number. The other fields of the listing are in its [Item]. All
// times are in Unix milliseconds. PCAC is the Payment & Clearing Association of China. The byte
// layout is:
//
//	u8 version=1 | token 16 | u32 epoch | u8 part | text category | u8 action |
//	u8 phases | u8 purposes | text legal_basis | i64 occurred_from |
//	i64 occurred_to | i64 found | i64 effective | i64 review | text channel |
//	text reference | u8 tier | u16 handling | u16 evidence { hash 32, text type,
//	holder 16 } | text exit.how | text exit.papers | text exit.whom |
//	u16 exit.days | text note | text note_zh
//
// A body with a PlainToken has the version 9, and those 16 bytes follow the token. One with FormerTokens has the
// version 14; see formertokens.go.
type ListingBody struct {
	Token Token
	Epoch Epoch
	// PlainToken is the token of the subject's plain spelling, such as a name without accents. It is zero
	// if that equals Token. A check finds the listing by either token.
	PlainToken Token
	// FormerTokens are the subject's tokens under absorbed institution codes and, encrypted, under earlier token keys.
	// The store finds the listing by them too.
	FormerTokens []Token
	// SinceLeaf is set if the listing has only moved to a new token. It is the ledger index from which its content dates.
	SinceLeaf uint64

	Part       CaseRole // the subject's role, such as suspect or victim
	Category   string
	Action     Advice // the action that the reporter recommends
	Phases     uint8  // bit 1<<phase for each [Phase]; zero means all phases
	Purposes   Purpose
	LegalBasis string

	OccurredFrom int64
	OccurredTo   int64
	Found        int64 // when the risk was discovered
	Effective    int64 // when the listing takes effect
	Review       int64 // when the listing is due for review; zero for the default

	Channel   string // PCAC code of the source; see [SourceChannels]
	Reference string // the source's own number for the case
	Tier      Tier
	Handling  uint16 // PCAC code of the measure that the reporter has taken
	Evidence  []Evidence
	Exit      AppealInstructions // how the subject can get off the list
	Note      string
	NoteZH    string
}

// Encode returns the canonical encoding of the body. If a field is invalid or too long, it returns
// an error.
func (b *ListingBody) Encode() ([]byte, error) {
	dst := b.appendTokens(make([]byte, 0, 192))
	dst = putU32(dst, uint32(b.Epoch))
	dst = append(dst, uint8(b.Part))
	dst = putText(dst, b.Category)
	dst = append(dst, uint8(b.Action), b.Phases, uint8(b.Purposes))
	dst = putText(dst, b.LegalBasis)
	for _, t := range []int64{b.OccurredFrom, b.OccurredTo, b.Found, b.Effective, b.Review} {
		dst = putI64(dst, t)
	}
	dst = putText(dst, b.Channel)
	dst = putText(dst, b.Reference)
	dst = append(dst, uint8(b.Tier))
	dst = putU16(dst, b.Handling)
	dst = putU16(dst, uint16(len(b.Evidence)))
	for _, e := range b.Evidence {
		dst = append(dst, e.Hash[:]...)
		dst = putText(dst, e.Type)
		dst = append(dst, e.Holder[:]...)
	}
	dst = putText(dst, b.Exit.How)
	dst = putText(dst, b.Exit.Papers)
	dst = putText(dst, b.Exit.Whom)
	dst = putU16(dst, b.Exit.Days)
	dst = putText(dst, b.Note)
	dst = putText(dst, b.NoteZH)
	if b.isKnownValid() && len(dst) <= MaxBodyBytes {
		return dst, nil
	}
	var decoded ListingBody // decoding finds the error, if there is one
	if err := decoded.decode(dst); err != nil {
		return nil, err
	}
	return dst, nil
}

// isKnownValid is a fast test that lets Encode skip decoding its own output. True means that all
// fields are valid. False is inconclusive. For example, it is returned for every body with
// evidence, which is slower to validate.
func (b *ListingBody) isKnownValid() bool {
	for _, name := range [...]string{b.Category, b.Channel, b.Reference} {
		if len(name) > MaxNameBytes || !utf8.ValidString(name) {
			return false
		}
	}
	for _, text := range [...]string{b.LegalBasis, b.Exit.How, b.Exit.Papers, b.Exit.Whom, b.Note, b.NoteZH} {
		if len(text) > MaxTextBytes || !utf8.ValidString(text) {
			return false
		}
	}
	return len(b.Evidence) == 0 && b.hasValidFormerTokens() && (b.PlainToken != b.Token || b.Token == Token{}) && b.validate() == nil
}

// DecodeListingBody decodes and validates a body. It accepts only the canonical encoding.
func DecodeListingBody(data []byte) (*ListingBody, error) {
	b := &ListingBody{}
	if err := b.decode(data); err != nil {
		return nil, err
	}
	return b, nil
}

func (b *ListingBody) decode(data []byte) error {
	r := readerOf("body", data)
	if size := len(data) - b.readTokens(r); size > MaxBodyBytes {
		return refuse(Malformed, "body", "has %d bytes; at most %d are allowed", size, MaxBodyBytes)
	}
	b.Epoch, b.Part, b.Category = Epoch(r.u32()), CaseRole(r.u8()), r.text(MaxNameBytes)
	b.Action, b.Phases, b.Purposes = Advice(r.u8()), r.u8(), Purpose(r.u8())
	b.LegalBasis = r.text(MaxTextBytes)
	b.OccurredFrom, b.OccurredTo, b.Found = r.i64(), r.i64(), r.i64()
	b.Effective, b.Review = r.i64(), r.i64()
	b.Channel, b.Reference = r.text(MaxNameBytes), r.text(MaxNameBytes)
	b.Tier, b.Handling = Tier(r.u8()), r.u16()
	b.Evidence = readEvidence(r)
	b.Exit = AppealInstructions{How: r.text(MaxTextBytes), Papers: r.text(MaxTextBytes), Whom: r.text(MaxTextBytes), Days: r.u16()}
	b.Note, b.NoteZH = r.text(MaxTextBytes), r.text(MaxTextBytes)
	if err := r.done(); err != nil {
		return err
	}
	return b.validate()
}

func readEvidence(r *reader) []Evidence {
	n := r.count(MaxEvidence, 50) // an entry has at least 50 bytes: hash, text length and id
	if n == 0 {
		return nil
	}
	list := make([]Evidence, n)
	for i := range list {
		list[i] = Evidence{Hash: r.hash(), Type: r.text(MaxNameBytes), Holder: r.id()}
	}
	return list
}

func (b *ListingBody) validate() error {
	switch {
	case !b.Part.Valid():
		return refuse(BadField, "role", "must be suspect, victim or linked")
	case !b.Action.Valid():
		return refuse(BadField, "advice", "must be allow, observe, step_up, limit, delay_settlement, hold_funds or deny")
	case b.Phases&^(1<<PhasePre|1<<PhaseIn|1<<PhasePost) != 0:
		return refuse(BadField, "phase", "must be pre, in or post")
	case !b.Purposes.Valid():
		return refuse(BadField, "purposes", "at least one valid purpose is required")
	case b.Tier > MaxTier:
		return refuse(BadField, "tier", "must be 0 to %d", MaxTier)
	case b.OccurredTo != 0 && b.OccurredTo < b.OccurredFrom:
		return refuse(BadField, "occurred", "the period ends before it begins")
	}
	return nil
}

// sameContent reports whether two reports are equal. Each is passed as its item and its encoded
// body. The comparison ignores the expiry, the source date and the body's salt. It also ignores former tokens, and a plain
// token that only the earlier report a has, because a program of an earlier release cannot repeat that.
func sameContent(a *Item, bodyA []byte, b *Item, bodyB []byte) bool {
	var bufA, bufB [maxItemBytes]byte
	return string(a.appendContent(bufA[:0])) == string(b.appendContent(bufB[:0])) &&
		(string(bodyA) == string(bodyB) || repeatsBody(bodyA, bodyB))
}

// The bodies of a command's items are always encoded in the same way,
// separately from the header:
//
//	u16 bodies { u32 body }
//
// Each body is encoded by [Body.AppendTo]. An erased body has no bytes.

// EncodeBodies encodes the bodies of one leaf.
func EncodeBodies(bodies []Body) []byte { return appendBodies(nil, bodies) }

// DecodeBodies decodes bodies that [EncodeBodies] has encoded, and refuses all other data. The
// caller must verify their commitments.
func DecodeBodies(data []byte) ([]Body, error) {
	if len(data) > MaxEntryBytes {
		return nil, refuse(Malformed, "bodies", "have %d bytes; at most %d are allowed", len(data), MaxEntryBytes)
	}
	r := readerOf("bodies", data)
	bodies := readBodies(r)
	return bodies, r.done()
}

func appendBodies(dst []byte, bodies []Body) []byte {
	dst = putU16(dst, uint16(len(bodies)))
	for i := range bodies {
		if bodies[i].Erased() {
			dst = putU32(dst, 0)
			continue
		}
		dst = putU32(dst, uint32(16+len(bodies[i].Data)))
		dst = bodies[i].AppendTo(dst)
	}
	return dst
}

func readBodies(r *reader) []Body {
	bodies := make([]Body, r.count(MaxItems, 4))
	for i := range bodies {
		raw := r.bytesWithU32Length(MaxRuleSetBytes + 16)
		if len(raw) == 0 {
			continue
		}
		body, err := ReadBody(raw)
		if err != nil {
			r.fail("has a body too short to hold its salt")
		}
		bodies[i] = body
	}
	return bodies
}

// FirstProtocolWithPlainTokens is the first protocol in which a listing or a protection can have a second
// token; see [ListingBody.PlainToken].
const FirstProtocolWithPlainTokens = 9

// plainBodyVersion is the version of a body whose token is followed by a plain token. It is the number
// of the protocol that has introduced it.
const plainBodyVersion = 9

// appendBodyTokens begins a body with its version and its tokens.
func appendBodyTokens(dst []byte, token, plain Token) []byte {
	if plain == (Token{}) {
		return append(append(dst, codecVersion), token[:]...)
	}
	return append(append(append(dst, plainBodyVersion), token[:]...), plain[:]...)
}

// bodyTokens is the inverse of appendBodyTokens.
func (r *reader) bodyTokens() (token, plain Token) {
	if len(r.rest) == 0 || r.rest[0] != plainBodyVersion {
		r.version()
		r.fill(token[:])
		return token, plain
	}
	r.u8()
	r.fill(token[:])
	if r.fill(plain[:]); plain == (Token{}) || plain == token {
		r.fail("has a plain token that is zero or equals its token")
	}
	return token, plain
}

// PlainToken returns the [ListingBody.PlainToken] of a listing's body without decoding the rest.
func (b *Body) PlainToken() Token {
	const start = 1 + len(Token{})
	if len(b.Data) < start+len(Token{}) || b.Data[0] != plainBodyVersion && b.Data[0] != formerBodyVersion {
		return Token{}
	}
	return Token(b.Data[start:])
}

// repeatsBody reports whether later equals body, apart from the tokens that sameContent ignores.
func repeatsBody(body, later []byte) bool {
	var a, b ListingBody
	restA, restB := readerOf("body", body), readerOf("body", later)
	a.readTokens(restA)
	b.readTokens(restB)
	return len(restA.rest) > 0 && string(restA.rest) == string(restB.rest) && a.Token == b.Token && (a.PlainToken == b.PlainToken || b.PlainToken == Token{})
}

// validatePlainToken refuses a new body with a plain token before protocol 9, just as a node of an earlier
// release does, and one with former tokens before protocol 14. A range has no other spellings, so it cannot have a
// plain token.
func (s *stateMachine) validatePlainToken(scope Scope, body Body) error {
	switch {
	case body.Erased() || len(body.Data) == 0:
		return nil
	case body.Data[0] == formerBodyVersion && s.net.Protocol < FirstProtocolWithFormerTokens:
		return refuse(Malformed, "body", "has former tokens, which need protocol %d", FirstProtocolWithFormerTokens)
	case body.Data[0] != plainBodyVersion && body.PlainToken() == Token{}:
		return nil
	case s.net.Protocol < FirstProtocolWithPlainTokens:
		return refuse(Malformed, "body", "has a plain token, which needs protocol %d", FirstProtocolWithPlainTokens)
	case scope != Scope{}:
		return refuse(BadField, "scope", "a range cannot have a plain token")
	}
	return nil
}

// Twin returns the other kind under which the same subject can be listed, or zero. An outsourcing agent is
// a company, and both have the same identifiers.
func (k Kind) Twin() Kind {
	switch k {
	case KindCompany:
		return KindAgent
	case KindAgent:
		return KindCompany
	}
	return 0
}
