package checklog

import (
	"bytes"
	"encoding/binary"
	"encoding/hex"
	"errors"

	"google.golang.org/protobuf/encoding/protowire"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
)

var errMalformed = errors.New("the record is incomplete")

// ReadDecision decodes a record that [IsFor] Decisions, LookUps or Refunds.
func ReadDecision(record []byte) (*apiv1.Decision, error) {
	subjects, message := decodeSubjects(record)
	return decodeDecision(record, subjects, message)
}

// A Decoder reads the checks of one payment. If they have the same subjects, their decisions share them.
// The records must not change while it is in use.
type Decoder struct {
	encoded  []byte // the subjects of the last record
	subjects []*apiv1.Subject
}

// ReadWithoutFacts is like [ReadDecision], but skips the facts, the evidence and the counters.
func (r *Decoder) ReadWithoutFacts(record []byte) (*apiv1.Decision, error) {
	message, isRepeat := bytes.CutPrefix(record[countOffset:], r.encoded)
	if !isRepeat || r.encoded == nil {
		r.subjects, message = decodeSubjects(record)
		r.encoded = record[countOffset : len(record)-len(message)]
	}
	start := skipFields(message, 0, func(n protowire.Number) bool { return !isFactsField(n) })
	return decodeDecision(record, r.subjects, message[:start], message[skipFields(message, start, isFactsField):])
}

// isFactsField has the numbers of the fields facts, evidence and counters, which a node writes one after the other.
func isFactsField(n protowire.Number) bool { return n == 9 || n == 17 || n == 20 }

// skipFields returns the offset of the next field that does not match, or is malformed.
func skipFields(message []byte, offset int, matches func(protowire.Number) bool) int {
	for {
		number, _, size := protowire.ConsumeField(message[offset:])
		if size < 0 || !matches(number) {
			return offset
		}
		offset += size
	}
}

// decodeSubjects also returns the message that follows the head, or nil.
func decodeSubjects(record []byte) (subjects []*apiv1.Subject, message []byte) {
	decoded := make([]decodedSubject, record[countOffset])
	subjects = make([]*apiv1.Subject, 0, len(decoded))
	var subject *decodedSubject
	addSubject := func(s headSubject) {
		subject = &decoded[len(subjects)]
		subject.Kind, subject.Role = s.Kind.String(), s.Role.String()
		subject.NameOnly, subject.Placeholder = s.isName, s.isPlaceholder
		subjects = append(subjects, &subject.Subject)
	}
	message = readSubjects(record, addSubject, func(lookup risk.TokenLookup) { subject.addToken(lookup) })
	return subjects, message
}

func decodeDecision(record []byte, subjects []*apiv1.Subject, messageParts ...[]byte) (*apiv1.Decision, error) {
	d := &apiv1.Decision{Subjects: subjects}
	if err := decodeMessage(d, messageParts...); err != nil {
		return nil, err
	}
	d.LookUp = IsFor(LookUps, record)
	d.Payment.Phase = risk.Phase(record[phaseOffset]).String()
	d.Payment.Purpose = risk.Purpose(record[purposeOffset]).String()
	d.Answer.DecisionId = hex.EncodeToString(record[idOffset:hashOffset])
	return d, nil
}

// SubjectsOf returns the subjects of a query as [ReadDecision] would return them from its record.
func SubjectsOf(q *check.Query) []*apiv1.Subject {
	subjects := make([]*apiv1.Subject, len(q.Subjects))
	for i, s := range q.Subjects {
		subject := &decodedSubject{Subject: apiv1.Subject{Kind: s.Kind.String(), Role: s.Role.String()}}
		subject.NameOnly, subject.Placeholder = paddingOf(&s) == namePadding, s.IsPlaceholder
		for _, lookup := range s.Asked {
			subject.addToken(lookup)
		}
		subjects[i] = &subject.Subject
	}
	return subjects
}

// decodedSubject includes the memory of its first token, because every outcome decodes its checks.
type decodedSubject struct {
	apiv1.Subject
	first  decodedToken
	tokens [1]*apiv1.AskedToken
}

type decodedToken struct {
	apiv1.AskedToken
	bytes risk.Token
}

func (subject *decodedSubject) addToken(lookup risk.TokenLookup) {
	token := &subject.first
	if subject.Tokens == nil {
		subject.Tokens = subject.tokens[:0]
	} else {
		token = &decodedToken{}
	}
	token.bytes = lookup.Token
	token.Epoch, token.Token = uint32(lookup.Epoch), token.bytes[:]
	if kind := lookup.Kind.String(); kind != subject.Kind {
		token.Kind = kind
	}
	if lookup.Scope != (risk.Scope{}) {
		token.Scope = &apiv1.Scope{Family: uint32(lookup.Scope.Family), Length: uint32(lookup.Scope.Length)}
	}
	subject.Tokens = append(subject.Tokens, &token.AskedToken)
}

func decodeMessage(d *apiv1.Decision, parts ...[]byte) error {
	for _, part := range parts {
		if err := d.UnmarshalVT(part); err != nil {
			return err
		}
	}
	if d.Payment == nil || d.Answer == nil {
		return errMalformed
	}
	return nil
}

// decodeNote fills note from a record, and reuses its slices. It returns false if the record is not for the journal.
func decodeNote(note *store.PaymentNote, timeMillis int64, record []byte) bool {
	if !IsFor(Journal, record) {
		return false
	}
	*note = store.PaymentNote{
		At: timeMillis, Check: [16]byte(record[idOffset:]),
		Phase: risk.Phase(record[phaseOffset]), Purpose: risk.Purpose(record[purposeOffset]),
		Subjects: note.Subjects[:0], Asked: note.Asked[:0], Told: note.Told[:0],
	}
	addSubject := func(s headSubject) { note.Subjects = append(note.Subjects, s.NoteSubject) }
	addToken := func(lookup risk.TokenLookup) { note.Asked = append(note.Asked, lookup) }
	var d apiv1.Decision
	if decodeMessage(&d, withoutFacts(readSubjects(record, addSubject, addToken))) != nil {
		return false
	}
	note.Transaction, note.Amount, note.Currency = d.Payment.TransactionId, d.Payment.Amount, d.Payment.Currency
	note.Size, note.Unenforced = d.Answer.Size, d.Answer.Unenforced
	// The node has written the names itself. One that it cannot read becomes zero.
	note.Advice, _ = risk.ParseAdvice(d.Answer.Advice)
	for _, r := range d.Answer.Reasons {
		if (r.Rule == "" || r.Rule == risk.ReasonOverride) && r.Subject >= 0 && int(r.Subject) < len(note.Subjects) {
			addListing(note, r)
		}
	}
	return true
}

// WithoutFacts returns the beginning of a record for which [IsFor] is true. [ReadDecision] reads it up to the answer.
func WithoutFacts(record []byte) []byte {
	message := readSubjects(record, func(headSubject) {}, func(risk.TokenLookup) {})
	return record[:len(record)-len(message)+len(withoutFacts(message))]
}

// withoutFacts cuts an encoded decision after its answer, because a full search decodes millions of them.
func withoutFacts(message []byte) []byte {
	for end := 0; ; {
		number, _, size := protowire.ConsumeField(message[end:])
		if size < 0 {
			return nil
		}
		end += size
		if number == answerField {
			return message[:end]
		}
	}
}

// addListing adds the listing of a reason to note.Told. The answer has merged the listings of a case.
func addListing(note *store.PaymentNote, r *apiv1.Reason) {
	told := store.NotifiedListing{
		Subject: uint8(r.Subject), Level: risk.Level(r.Level), Code: uint16(r.Code), Expires: r.ExpiresAtMs,
	}
	told.Listing, _ = risk.ParseItemID(r.Listing)
	told.Advice, _ = risk.ParseAdvice(r.AdviceBeforeVerification())
	told.List, _ = risk.ParseList(r.List)
	if r.Rule == risk.ReasonOverride {
		told = store.NotifiedListing{Listing: store.OwnBlock, Subject: told.Subject, Advice: told.Advice}
	}
	for i := range note.Told {
		if earlier := &note.Told[i]; earlier.Listing == told.Listing { // two subjects have the same identifier
			earlier.Advice = max(earlier.Advice, told.Advice)
			return
		}
	}
	note.Told = append(note.Told, told)
}

// ledgerSizeOf reads the size in a record's answer, without decoding the rest.
func ledgerSizeOf(record []byte) uint64 {
	const sizeField = 7
	message := readSubjects(record, func(headSubject) {}, func(risk.TokenLookup) {})
	_, answer, _ := consumeField(message[skipFields(message, 0, func(n protowire.Number) bool { return n != answerField }):])
	field := answer[skipFields(answer, 0, func(n protowire.Number) bool { return n != sizeField }):]
	size, _ := binary.Uvarint(field[min(1, len(field)):]) // after the tag; zero if there is none
	return size
}
