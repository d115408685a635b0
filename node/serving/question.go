package serving

import (
	"fmt"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/risknet/risknet/internal/bilingual"
	"github.com/risknet/risknet/risk"
)

// decodedRequest is a decoded CheckRequest. It does not use the generated protobuf code, because creating about twenty
// messages for each request would take longer than the check itself. The next request uses the same memory. The
// strings in decodedRequest use the memory of the encoded request, which must not change until the answer is written.
// If a string is needed for longer, it must be copied.
type decodedRequest struct {
	requestContent
	knownCodes    risk.PaymentWords // codes of the last valid payment
	hasKnownCodes bool              // this payment has the same codes
}

// requestContent has the content of one request.
type requestContent struct {
	payment       risk.Payment
	amountText    string // an amount such as 12.50, which replaces payment.Amount
	phase         string
	purpose       string
	subjects      []requestSubject
	tokens        []risk.Asked
	minSize       uint64
	maxAgeMillis  int64
	scopesVersion uint64
	explain       bool
	hasPayment    bool // the payment is not empty
	noSubjects    bool // the caller confirms that there are no subjects
}

// requestSubject is a subject of a request, such as the payee. value has its identifier. If the caller has sent tokens
// (keyed hashes) instead, they are in requestContent.tokens[from:to]. If the caller could not read the identifier,
// unreadable is true, and value says why.
type requestSubject struct {
	kind       risk.Kind
	role       risk.Role
	unreadable bool
	value      string
	acquirer   string // code of the acquirer, if a merchant was sent as tokens
	from, to   int
}

// maxUnreadBytes is the maximum length of the field unread, in which a caller says why it could not read
// an identifier.
const maxUnreadBytes = 255

// The numbers of the fields come from check.proto and common.proto.

// decode decodes a request. It refuses unknown fields, because the caller would think that they had
// an effect.
func (q *decodedRequest) decode(data []byte) error {
	q.requestContent = requestContent{subjects: q.subjects[:0], tokens: q.tokens[:0]}
	f := fieldReader{message: "CheckRequest", rest: data}
	for f.next() {
		switch f.number {
		case 1:
			payment := f.bytes()
			q.hasPayment = q.hasPayment || len(payment) > 0
			f.setError(q.readPayment(payment))
		case 2:
			if len(q.subjects) >= risk.MaxSubjects {
				return bilingual.Errorf("主体过多，每次查询最多 %[2]d 个", "subjects: more than %d are given; at most %d are allowed", len(q.subjects), risk.MaxSubjects)
			}
			if err := q.readSubject(f.bytes()); err != nil {
				return fmt.Errorf("subjects[%d].%w", len(q.subjects), err)
			}
		case 3:
			q.minSize = f.varint()
		case 4:
			q.maxAgeMillis = int64(f.varint())
		case 5:
			q.scopesVersion = f.varint()
		case 6:
			q.explain = f.varint() != 0
		case 7:
			q.noSubjects = f.varint() != 0
		default:
			f.setUnknown()
		}
	}
	if f.err != nil {
		return f.err
	}
	return q.completePayment()
}

func (q *decodedRequest) readPayment(data []byte) error {
	f, p := fieldReader{message: "Payment", rest: data}, &q.payment
	for f.next() {
		switch f.number {
		case 1:
			p.TransactionID = f.text()
		case 2:
			p.Time = int64(f.varint())
		case 3:
			p.Amount = int64(f.varint())
		case 4:
			p.Currency = f.text()
		case 5:
			p.MCC = f.text()
		case 6:
			p.Channel = f.text()
		case 7:
			p.Scene = f.text()
		case 8:
			p.Country = f.text()
		case 9:
			p.PayerCountry = f.text()
		case 10:
			q.phase = f.text()
		case 11:
			q.purpose = f.text()
		case 12:
			q.amountText = f.text()
		default:
			f.setUnknown()
		}
	}
	return f.err
}

// completePayment reads the phase, the purpose and the transaction id, after all fields of the
// payment were found.
func (q *decodedRequest) completePayment() (err error) {
	p := &q.payment
	p.Phase, p.Purpose = risk.PhasePre, risk.PurposeScreening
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
	q.hasKnownCodes = q.knownCodes.Are(p)
	return validateCodes(p, q.hasKnownCodes)
}

func (q *decodedRequest) readSubject(data []byte) error {
	subject := requestSubject{role: risk.RoleOther, from: len(q.tokens)}
	var unread string
	kind, data := shortText(data, 1) // most clients write these two fields first
	role, data := shortText(data, 2)
	data = q.readShortTokens(data)
	f := fieldReader{message: "Subject", rest: data}
	for f.next() {
		switch f.number {
		case 1:
			kind = f.text()
		case 2:
			role = f.text()
		case 3:
			subject.value = f.text()
		case 4:
			if err := q.readToken(f.bytes()); err != nil {
				return fmt.Errorf("tokens[%d].%w", len(q.tokens)-subject.from, err)
			}
		case 5:
			unread = f.text()
		case 6:
			subject.acquirer = f.text()
		default:
			f.setUnknown()
		}
	}
	if f.err != nil {
		return f.err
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
	subject.to = len(q.tokens)
	if err := subject.validate(unread); err != nil {
		return err
	}
	for i := subject.from; i < subject.to; i++ {
		t := &q.tokens[i]
		if t.Kind == 0 {
			t.Kind = subject.kind
		}
		if !t.Scope.FitsKind(t.Kind) {
			return fmt.Errorf("tokens[%d].scope: %s does not fit kind %s", i-subject.from, t.Scope, t.Kind)
		}
	}
	q.subjects = append(q.subjects, subject)
	return nil
}

// validate returns an error if a subject has more than one of these: an identifier, tokens, and the reason
// why the identifier could not be read.
func (s *requestSubject) validate(unread string) error {
	hasTokens := s.to > s.from
	switch {
	case s.acquirer != "" && (s.kind != risk.KindMerchant || len(s.acquirer) > risk.MaxInstitutionNameBytes):
		return bilingual.Errorf("acquirer 仅用于商户，请填写商户号中斜杠前的收单机构代码", "acquirer: must be the code before the slash of a merchant; leave it out for others")
	case s.value != "" && hasTokens:
		return bilingual.Errorf("标识和令牌只能二选一，请去掉其中一项", "value: give either the identifier or its tokens, not both")
	case unread == "":
		return nil
	case s.value != "" || hasTokens:
		return bilingual.Errorf("已提供标识，请去掉 unread", "unread: the identifier is given too; leave out one of them")
	case len(unread) > maxUnreadBytes:
		return bilingual.Errorf("unread 过长：共 %d 字节，最多 %d 字节", "unread: has %d bytes; at most %d are allowed", len(unread), maxUnreadBytes)
	}
	s.unreadable, s.value = true, unread
	return nil
}

func (q *decodedRequest) readToken(data []byte) error {
	var asked risk.Asked
	var token []byte
	var kind string
	var scope [2]uint64 // family and length
	if token, ok := readShortToken(data, &asked); ok {
		return q.addToken(asked, token)
	}
	f := fieldReader{message: "AskedToken", rest: data}
	for f.next() {
		switch f.number {
		case 1:
			kind = f.text()
		case 2:
			f.setError(readScope(f.bytes(), &scope))
		case 3:
			asked.Epoch = risk.Epoch(f.varint())
		case 4:
			token = f.bytes()
		default:
			f.setUnknown()
		}
	}
	switch {
	case f.err != nil:
		return f.err
	case len(token) != len(asked.Token):
		return bilingual.Errorf("令牌长度不正确：共 %d 字节，应为 %d 字节", "token: has %d bytes; a token has %d", len(token), len(asked.Token))
	case scope[0] > 255 || scope[1] > 255:
		return fmt.Errorf("scope: family %d and length %d are not known", scope[0], scope[1])
	}
	if kind != "" {
		var err error
		if asked.Kind, err = risk.ParseKind(kind); err != nil {
			return err
		}
	}
	asked.Scope = risk.Scope{Family: risk.Family(scope[0]), Length: uint8(scope[1])}
	return q.addToken(asked, token)
}

// readShortTokens reads the tokens at the start of data, as long as they have the form that readShortToken
// reads. It returns the rest of data, which the caller must read field by field.
func (q *decodedRequest) readShortTokens(data []byte) []byte {
	const tokensTag = 4<<3 | byte(protowire.BytesType)
	for len(data) > 2 && data[0] == tokensTag && data[1] < 0x80 && int(data[1]) <= len(data)-2 && len(q.tokens) < risk.MaxAsked {
		end, last := 2+int(data[1]), len(q.tokens)
		q.tokens = append(q.tokens, risk.Asked{})
		token, ok := readShortToken(data[2:end], &q.tokens[last])
		if !ok {
			q.tokens = q.tokens[:last]
			break
		}
		q.tokens[last].Token, data = risk.Token(token), data[end:]
	}
	return data
}

// readShortToken reads a token in the form that most clients write: first the kind and the scope, which
// can be missing, then the epoch and the token, all with short tags and lengths. It returns false for all
// other forms and for errors. The caller must then read the token field by field.
func readShortToken(data []byte, asked *risk.Asked) (token []byte, ok bool) {
	const (
		kindTag, scopeTag, tokenTag = 1<<3 | byte(protowire.BytesType), 2<<3 | byte(protowire.BytesType), 4<<3 | byte(protowire.BytesType)
		familyTag, lengthTag        = 1 << 3, 2 << 3
	)
	var kind risk.Kind
	var scope risk.Scope
	if len(data) > 2 && data[0] == kindTag && data[1] < 0x80 && len(data) > 2+int(data[1]) {
		end := 2 + int(data[1])
		var err error
		if kind, err = parseKind(textOf(data[2:end])); err != nil {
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
	if len(data) != 4+len(asked.Token) || data[0] != 3<<3 || data[1] >= 0x80 || data[2] != tokenTag || int(data[3]) != len(asked.Token) {
		return nil, false
	}
	asked.Kind, asked.Scope, asked.Epoch = kind, scope, risk.Epoch(data[1])
	return data[4:], true
}

func (q *decodedRequest) addToken(asked risk.Asked, token []byte) error {
	if len(q.tokens) >= risk.MaxAsked {
		return bilingual.Errorf("每次查询最多 %d 个令牌，请减少主体", "token: more than %d are given in one check; name fewer subjects", risk.MaxAsked)
	}
	copy(asked.Token[:], token)
	q.tokens = append(q.tokens, asked)
	return nil
}

// kindTable finds most kinds by name with one comparison. It is faster than risk.ParseKind.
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
	f := fieldReader{message: "Scope", rest: data}
	for f.next() {
		switch f.number {
		case 1, 2:
			scope[f.number-1] = uint64(uint32(f.varint()))
		default:
			f.setUnknown()
		}
	}
	return f.err
}
