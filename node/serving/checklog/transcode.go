package checklog

import (
	"encoding/binary"
	"encoding/hex"
	"unicode/utf8"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/risknet/risknet/risk"
)

// Fields of apiv1.Decision.
const (
	idField, atField, callerField, nodeField, paymentField, subjectField, answerField = 1, 2, 3, 5, 6, 7, 8
)

// Transcoder turns records into encoded apiv1.Decision messages. Decoding and encoding them would cost about as
// much as the checks did.
type Transcoder struct {
	Node string // the node's name

	decision, part, token []byte
	kind                  risk.Kind // of the subject in part
}

// Transcode returns the decision of a record that [IsFor] Decisions or Refunds, and the institution that asked.
// Both are valid until the next call.
func (t *Transcoder) Transcode(record []byte) (decision, institution []byte, err error) {
	var idText [32]byte
	hex.Encode(idText[:], record[idOffset:hashOffset])
	atMillis := binary.BigEndian.Uint64(record[idOffset:]) >> 16
	t.decision = appendText(t.decision[:0], idField, idText[:])
	t.decision = appendNumber(t.decision, atField, atMillis)
	t.decision = appendText(t.decision, nodeField, t.Node)

	t.part = t.part[:0]
	rest := readSubjects(record, t.beginSubject, t.addToken)
	if rest == nil {
		return nil, nil, errMalformed
	}
	t.endSubject()
	for len(rest) > 0 {
		number, value, size := consumeField(rest)
		switch {
		case size < 0:
			return nil, nil, errMalformed
		case number == paymentField:
			t.part = append(t.part[:0], value...)
			t.part = appendText(t.part, 10, risk.Phase(record[phaseOffset]).String())
			t.part = appendText(t.part, 11, risk.Purpose(record[purposeOffset]).String())
			t.decision = appendText(t.decision, number, t.part)
		case number == answerField:
			t.part = append(t.part[:0], value...)
			t.part = appendText(t.part, 19, idText[:])
			t.decision = appendText(t.decision, number, t.part)
		default:
			t.decision = append(t.decision, rest[:size]...)
		}
		if number == callerField {
			institution = value
		}
		rest = rest[size:]
	}
	return t.decision, institution, nil
}

func (t *Transcoder) beginSubject(s headSubject) {
	t.endSubject()
	t.kind = s.Kind
	t.part = appendText(t.part, 1, s.Kind.String())
	t.part = appendText(t.part, 2, s.Role.String())
	if s.isName {
		t.part = appendNumber(t.part, 7, 1)
	}
	if s.isPlaceholder {
		t.part = appendNumber(t.part, 8, 1)
	}
}

func (t *Transcoder) addToken(lookup risk.TokenLookup) {
	t.token = t.token[:0]
	if lookup.Kind != t.kind {
		t.token = appendText(t.token, 1, lookup.Kind.String())
	}
	if lookup.Scope != (risk.Scope{}) {
		var buffer [8]byte
		scope := appendNumber(buffer[:0], 1, uint64(lookup.Scope.Family))
		scope = appendNumber(scope, 2, uint64(lookup.Scope.Length))
		t.token = appendText(t.token, 2, scope)
	}
	t.token = appendNumber(t.token, 3, uint64(lookup.Epoch))
	t.token = appendText(t.token, 4, lookup.Token[:])
	t.part = appendText(t.part, 4, t.token)
}

func (t *Transcoder) endSubject() {
	if len(t.part) > 0 {
		t.decision = appendText(t.decision, subjectField, t.part)
	}
	t.part = t.part[:0]
}

// RepairTexts replaces the bytes that are not UTF-8 in an encoded decision's payment and reasons. A caller may have
// sent such bytes, and most protobuf libraries would refuse the whole message.
func RepairTexts(decision []byte) {
	eachField(decision, func(number protowire.Number, value []byte) {
		switch number {
		case paymentField:
			eachField(value, func(_ protowire.Number, text []byte) { RepairText(text) })
		case answerField:
			eachField(value, repairReason)
		}
	})
}

func repairReason(number protowire.Number, reason []byte) {
	const reasonField, textField, chineseField = 3, 6, 7
	if number != reasonField {
		return
	}
	eachField(reason, func(number protowire.Number, text []byte) {
		if number == textField || number == chineseField {
			RepairText(text)
		}
	})
}

// RepairText replaces each byte that is not UTF-8 with a question mark.
func RepairText(text []byte) {
	if utf8.Valid(text) {
		return
	}
	for len(text) > 0 {
		r, size := utf8.DecodeRune(text)
		if r == utf8.RuneError && size == 1 {
			text[0] = '?'
		}
		text = text[size:]
	}
}

func eachField(message []byte, visit func(number protowire.Number, value []byte)) {
	for len(message) > 0 {
		number, value, size := consumeField(message)
		if size < 0 {
			return
		}
		visit(number, value)
		message = message[size:]
	}
}

// consumeField reads the first field of a message. value is nil unless the field is a text or a message. size is
// negative if the field is malformed.
func consumeField(message []byte) (number protowire.Number, value []byte, size int) {
	number, kind, tagSize := protowire.ConsumeTag(message)
	if tagSize < 0 {
		return 0, nil, tagSize
	}
	if kind == protowire.BytesType {
		value, size = protowire.ConsumeBytes(message[tagSize:])
	} else {
		size = protowire.ConsumeFieldValue(number, kind, message[tagSize:])
	}
	if size < 0 {
		return 0, nil, size
	}
	return number, value, tagSize + size
}

func appendText[T string | []byte](message []byte, number protowire.Number, text T) []byte {
	message = binary.AppendUvarint(message, protowire.EncodeTag(number, protowire.BytesType))
	message = binary.AppendUvarint(message, uint64(len(text)))
	return append(message, text...)
}

func appendNumber(message []byte, number protowire.Number, value uint64) []byte {
	message = binary.AppendUvarint(message, protowire.EncodeTag(number, protowire.VarintType))
	return binary.AppendUvarint(message, value)
}
