package serving

import (
	"fmt"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// decodedRequest is a decoded CheckRequest. It is reused for the next request. The decoder is
// hand-written, because the generated code allocates about twenty messages per request and takes
// longer than the check itself.
//
// Its strings alias the encoded request, which must not change until the answer is written. Copy
// any string that must live longer.
type decodedRequest struct {
	requestContent
	facts                 requestFacts
	lastValidCodes        risk.ValidPaymentCache // currency and country codes of the last valid payment
	matchesLastValidCodes bool
	layouts               [maxLayouts]subjectLayout // cache of decoded subjects from earlier requests, by position
}

// requestContent holds the fields that are reset for each request.
type requestContent struct {
	payment       risk.Payment
	amountText    string // an amount such as 12.50, which replaces payment.Amount
	phase         string
	purpose       string
	subjects      []requestSubject
	tokens        []risk.TokenLookup
	minSize       uint64
	maxAgeMillis  int64
	scopesVersion uint64 // version of the keyring used for the client's tokens
	explain       bool
	hasPayment    bool // the payment is not empty
	noSubjects    bool // the caller omitted the subjects on purpose
	history       string
	isPast        bool // the payment is a row of a file of earlier payments
	isLookUp      bool // the check is no payment
}

// requestSubject is a subject of a request, such as the payee. value is normally its identifier. If
// the caller sent tokens (keyed hashes) instead, they are requestContent.tokens[tokenStart:tokenEnd].
// If unreadable is true, the caller could not parse the identifier, and value holds the explanation.
type requestSubject struct {
	kind                  risk.Kind
	role                  risk.Role
	unreadable            bool
	isName, isPlaceholder bool // as the caller has marked it
	value                 string
	acquirer              string // code of the acquirer, if a merchant was sent as tokens
	tokenStart, tokenEnd  int
	rawIndex              int // in checkScratch.identifiers
}

// maxUnreadableReasonBytes is the maximum length of the field "unread", in which a caller explains why it
// could not parse an identifier.
const maxUnreadableReasonBytes = 255

// The field numbers below come from check.proto and common.proto.

// decode decodes a request. It refuses unknown fields, so that a caller does not wrongly assume
// that they took effect.
func (q *decodedRequest) decode(data []byte) error {
	subjects, tokens := q.subjects[:0], q.tokens[:0]
	q.requestContent = requestContent{}
	q.subjects, q.tokens = subjects, tokens
	q.facts.reset()
	var fields fieldReader
	fields.start("CheckRequest", data)
	for fields.next() {
		switch fields.number {
		case 1:
			payment := fields.bytes()
			if !q.hasPayment && len(payment) > 0 {
				q.hasPayment, payment = true, q.readOrderedPayment(payment)
			}
			fields.setError(q.readPayment(payment))
		case 2:
			if len(q.subjects) >= risk.MaxSubjects {
				return problem.Errorf("subjects: the check has more than %d subjects; at most %d are allowed", len(q.subjects), risk.MaxSubjects)
			}
			if err := q.addSubject(fields.bytes()); err != nil {
				return problem.Errorf("subjects[%d].%w", len(q.subjects), err)
			}
		case 3:
			q.minSize = fields.varint()
		case 4:
			q.maxAgeMillis = int64(fields.varint())
		case 5:
			q.scopesVersion = fields.varint()
		case 6:
			q.explain = fields.varint() != 0
		case 7:
			q.noSubjects = fields.varint() != 0
		case 8:
			q.isPast = fields.varint() != 0
		case 9:
			fields.setError(q.facts.add(fields.bytes()))
		case 10:
			q.isLookUp = fields.varint() != 0
		case 11:
			q.history = fields.text()
		default:
			fields.failUnknownField()
		}
	}
	if fields.err != nil {
		return fields.err
	}
	return q.completePayment()
}

// readOrderedPayment is a fast path for the leading fields of a payment that are short and in
// order. It returns the rest of data for readPayment. It clears the fields that it does not find.
func (q *decodedRequest) readOrderedPayment(data []byte) []byte {
	p := &q.payment
	p.TransactionID, data = shortText(data, 1)
	millis, data := shortInteger(data, 2)
	amount, data := shortInteger(data, 3)
	p.Time, p.Amount = int64(millis), int64(amount)
	p.Currency, data = shortText(data, 4)
	p.MCC, data = shortText(data, 5)
	p.Channel, data = shortText(data, 6)
	p.Scene, data = shortText(data, 7)
	p.Country, data = shortText(data, 8)
	p.PayerCountry, data = shortText(data, 9)
	q.phase, data = shortText(data, 10)
	return data
}

func (q *decodedRequest) readPayment(data []byte) error {
	var fields fieldReader
	fields.start("Payment", data)
	p := &q.payment
	for fields.next() {
		switch fields.number {
		case 1:
			p.TransactionID = fields.text()
		case 2:
			p.Time = int64(fields.varint())
		case 3:
			p.Amount = int64(fields.varint())
		case 4:
			p.Currency = fields.text()
		case 5:
			p.MCC = fields.text()
		case 6:
			p.Channel = fields.text()
		case 7:
			p.Scene = fields.text()
		case 8:
			p.Country = fields.text()
		case 9:
			p.PayerCountry = fields.text()
		case 10:
			q.phase = fields.text()
		case 11:
			q.purpose = fields.text()
		case 12:
			q.amountText = fields.text()
		case 13:
			p.IsRefund = fields.varint() != 0
		default:
			fields.failUnknownField()
		}
	}
	return fields.err
}

// completePayment parses and validates the payment's fields once all of them have been read.
func (q *decodedRequest) completePayment() (err error) {
	p := &q.payment
	p.Phase, p.Purpose = risk.PhasePre, risk.PurposeScreening
	if p.IsRefund {
		p.Phase = risk.PhasePost
	}
	p.TransactionID = UsableTransactionID(p.TransactionID)
	if q.phase != "" {
		if p.Phase, err = risk.ParsePhase(q.phase); err != nil {
			return &fieldError{"payment.phase", fmt.Errorf("payment.%w", err)}
		}
	}
	if q.purpose != "" {
		if p.Purpose, err = risk.ParsePurpose(q.purpose); err != nil {
			return &fieldError{"payment.purpose", fmt.Errorf("payment.%w", err)}
		}
	}
	q.matchesLastValidCodes = q.lastValidCodes.Matches(p)
	return validateAmountAndCodes(p, q.matchesLastValidCodes)
}

func (q *decodedRequest) readSubject(data []byte) error {
	subject := requestSubject{role: risk.RoleOther, tokenStart: len(q.tokens)}
	var unreadReason string
	kind, data := shortText(data, 1) // most clients write the fields in order
	role, data := shortText(data, 2)
	subject.value, data = shortText(data, 3)
	data = q.readShortTokens(data)
	var fields fieldReader
	fields.start("Subject", data)
	for fields.next() {
		switch fields.number {
		case 1:
			kind = fields.text()
		case 2:
			role = fields.text()
		case 3:
			subject.value = fields.text()
		case 4:
			if err := q.readToken(fields.bytes()); err != nil {
				return problem.Errorf("tokens[%d].%w", len(q.tokens)-subject.tokenStart, err)
			}
		case 5:
			unreadReason = fields.text()
		case 6:
			subject.acquirer = fields.text()
		case 7:
			subject.isName = fields.varint() != 0
		case 8:
			subject.isPlaceholder = fields.varint() != 0
		default:
			fields.failUnknownField()
		}
	}
	if fields.err != nil {
		return fields.err
	}
	var err error
	if subject.kind, err = parseKind(kind); err != nil {
		return err
	}
	switch role {
	case "":
	case "payer":
		subject.role = risk.RolePayer
	case "payee":
		subject.role = risk.RolePayee
	default:
		if subject.role, err = risk.ParseRole(role); err != nil {
			return err
		}
	}
	subject.tokenEnd = len(q.tokens)
	if err := subject.validate(unreadReason); err != nil {
		return err
	}
	for i := subject.tokenStart; i < subject.tokenEnd; i++ {
		t := &q.tokens[i]
		if t.Kind == 0 {
			t.Kind = subject.kind
		}
		if !t.Scope.FitsKind(t.Kind) {
			return problem.Errorf("tokens[%d].scope: %s is not valid for kind %s", i-subject.tokenStart, t.Scope, t.Kind)
		}
	}
	q.subjects = append(q.subjects, subject)
	return nil
}

// validate returns an error if the subject has more than one of the fields value, tokens and
// unread, except for a card with the last two. It stores a non-empty unreadReason in s.value.
func (s *requestSubject) validate(unreadReason string) error {
	hasTokens := s.tokenEnd > s.tokenStart
	switch {
	case s.acquirer != "" && (s.kind != risk.KindMerchant || len(s.acquirer) > risk.MaxInstitutionNameBytes):
		return problem.Errorf("acquirer: this field is only for merchants; specify the code before the slash, such as 0102 in 0102/4711")
	case s.value != "" && hasTokens:
		return problem.Errorf("value: specify either the identifier or its tokens, not both")
	case unreadReason == "":
		return nil
	case s.value != "" || hasTokens && s.kind != risk.KindCard:
		return problem.Errorf("unread: specify either unread or the identifier, not both")
	case len(unreadReason) > maxUnreadableReasonBytes:
		return problem.Errorf("unread: the text has %d bytes; at most %d are allowed", len(unreadReason), maxUnreadableReasonBytes)
	}
	s.unreadable, s.value = true, unreadReason
	return nil
}

func (q *decodedRequest) readToken(data []byte) error {
	var lookup risk.TokenLookup
	var token []byte
	var kind string
	var scope [2]uint64 // family and length
	if token, ok := readShortToken(data, &lookup); ok {
		return q.addToken(lookup, token)
	}
	fields := fieldReader{messageName: "AskedToken", rest: data}
	for fields.next() {
		switch fields.number {
		case 1:
			kind = fields.text()
		case 2:
			fields.setError(readScope(fields.bytes(), &scope))
		case 3:
			lookup.Epoch = risk.Epoch(fields.varint())
		case 4:
			token = fields.bytes()
		default:
			fields.failUnknownField()
		}
	}
	switch {
	case fields.err != nil:
		return fields.err
	case len(token) != len(lookup.Token):
		return problem.Errorf("token: the token has %d bytes; expected %d", len(token), len(lookup.Token))
	case scope[0] > 255 || scope[1] > 255:
		return problem.Errorf("scope: family %d with length %d is not a valid scope", scope[0], scope[1])
	}
	if kind != "" {
		var err error
		if lookup.Kind, err = risk.ParseKind(kind); err != nil {
			return err
		}
	}
	lookup.Scope = risk.Scope{Family: risk.Family(scope[0]), Length: uint8(scope[1])}
	return q.addToken(lookup, token)
}

// readShortTokens reads leading tokens for as long as readShortToken accepts them. It returns the
// rest of data for the slow path.
func (q *decodedRequest) readShortTokens(data []byte) []byte {
	const tokensTag = 4<<3 | byte(protowire.BytesType)
	for len(data) > 2 && data[0] == tokensTag && data[1] < 0x80 && int(data[1]) <= len(data)-2 && len(q.tokens) < risk.MaxTokenLookups {
		end, last := 2+int(data[1]), len(q.tokens)
		q.tokens = append(q.tokens, risk.TokenLookup{})
		token, ok := readShortToken(data[2:end], &q.tokens[last])
		if !ok {
			q.tokens = q.tokens[:last]
			break
		}
		q.tokens[last].Token, data = risk.Token(token), data[end:]
	}
	return data
}

// readShortToken is a fast path for the encoding that most clients produce: optional kind, optional
// scope, epoch and token, in that order and with one-byte tags and lengths. It returns false for
// any other input, and the caller must then use the slow path.
func readShortToken(data []byte, lookup *risk.TokenLookup) (token []byte, ok bool) {
	const (
		kindTag, scopeTag, tokenTag = 1<<3 | byte(protowire.BytesType), 2<<3 | byte(protowire.BytesType), 4<<3 | byte(protowire.BytesType)
		familyTag, lengthTag        = 1 << 3, 2 << 3
	)
	var kind risk.Kind
	var scope risk.Scope
	if len(data) > 2 && data[0] == kindTag && data[1] < 0x80 && len(data) > 2+int(data[1]) {
		end := 2 + int(data[1])
		var err error
		if kind, err = parseKind(unsafeString(data[2:end])); err != nil {
			return nil, false
		}
		data = data[end:]
	}
	if len(data) > 6 && data[0] == scopeTag && data[1] == 4 && data[2] == familyTag && data[3] < 0x80 && data[4] == lengthTag && data[5] < 0x80 {
		scope = risk.Scope{Family: risk.Family(data[3]), Length: data[5]}
		data = data[6:]
	} else if len(data) > 2 && data[0] == scopeTag && data[1] == 0 {
		data = data[2:]
	}
	if len(data) != 4+len(lookup.Token) || data[0] != 3<<3 || data[1] >= 0x80 || data[2] != tokenTag || int(data[3]) != len(lookup.Token) {
		return nil, false
	}
	lookup.Kind, lookup.Scope, lookup.Epoch = kind, scope, risk.Epoch(data[1])
	return data[4:], true
}

func (q *decodedRequest) addToken(lookup risk.TokenLookup, token []byte) error {
	if len(q.tokens) >= risk.MaxTokenLookups {
		return problem.Errorf("token: the check has more than %d tokens; send fewer subjects", risk.MaxTokenLookups)
	}
	copy(lookup.Token[:], token)
	q.tokens = append(q.tokens, lookup)
	return nil
}

// kindTable is a hash table that resolves most kind names faster than risk.ParseKind.
var kindTable = func() (table [256]struct {
	name string
	kind risk.Kind
}) {
	for _, kind := range risk.AllKinds() {
		if entry := &table[kindHash(kind.String())]; entry.name == "" {
			entry.name, entry.kind = kind.String(), kind
		}
	}
	return table
}()

func kindHash(name string) uint8 { return uint8(len(name)*37) ^ name[0] ^ name[len(name)-1]<<2 }

func parseKind(name string) (risk.Kind, error) {
	if name != "" {
		if entry := &kindTable[kindHash(name)]; entry.name == name {
			return entry.kind, nil
		}
	}
	return risk.ParseKind(name)
}

func readScope(data []byte, scope *[2]uint64) error {
	fields := fieldReader{messageName: "Scope", rest: data}
	for fields.next() {
		switch fields.number {
		case 1, 2:
			scope[fields.number-1] = uint64(uint32(fields.varint()))
		default:
			fields.failUnknownField()
		}
	}
	return fields.err
}
