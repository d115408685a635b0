package jsonwire

import (
	"encoding/base64"
	"encoding/hex"
	"strconv"
	"strings"
	"unicode/utf8"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/reflect/protoreflect"
)

// Encoder converts one type of message from the wire format to JSON.
type Encoder struct {
	fields []encodedField // by number
}

// encodedField is zero for a field that is unknown or not supported.
type encodedField struct {
	prefix    string // the JSON before the value, or before a list's first value
	position  int    // in the .proto file, from 1; protojson keeps this order
	kind      protoreflect.Kind
	wireType  protowire.Type
	isList    bool
	omitsZero bool
	message   *Encoder
}

// wireTypes lists the supported kinds.
var wireTypes = map[protoreflect.Kind]protowire.Type{
	protoreflect.BoolKind:    protowire.VarintType,
	protoreflect.Int32Kind:   protowire.VarintType,
	protoreflect.Int64Kind:   protowire.VarintType,
	protoreflect.Uint32Kind:  protowire.VarintType,
	protoreflect.Uint64Kind:  protowire.VarintType,
	protoreflect.StringKind:  protowire.BytesType,
	protoreflect.BytesKind:   protowire.BytesType,
	protoreflect.MessageKind: protowire.BytesType,
}

// NewEncoder returns the encoder of a message, which must not contain itself.
func NewEncoder(message protoreflect.MessageDescriptor) *Encoder {
	e := &Encoder{}
	for i := range message.Fields().Len() {
		d := message.Fields().Get(i)
		if !canEncode(d) {
			continue
		}
		f := encodedField{
			prefix: `,"` + d.JSONName() + `":`, position: i + 1, kind: d.Kind(), wireType: wireTypes[d.Kind()],
			isList: d.IsList(), omitsZero: !d.IsList() && !d.HasPresence(),
		}
		if f.isList {
			f.prefix += "["
		}
		if d.Message() != nil {
			f.message = NewEncoder(d.Message())
		}
		for len(e.fields) <= int(d.Number()) {
			e.fields = append(e.fields, encodedField{})
		}
		e.fields[d.Number()] = f
	}
	return e
}

func canEncode(d protoreflect.FieldDescriptor) bool {
	if oneof := d.ContainingOneof(); oneof != nil && !oneof.IsSynthetic() {
		return false
	}
	_, isKnownKind := wireTypes[d.Kind()]
	return isKnownKind && !d.IsMap() && (d.Message() == nil || !isWellKnown(d.Message()))
}

// Append appends what protojson would write for the message in wire, without white space. It returns false if the
// message is malformed, has a field that is not supported, or was not written the way generated code writes it.
func (e *Encoder) Append(text, wire []byte) (_ []byte, ok bool) {
	if len(wire) == 0 {
		return append(text, "{}"...), true
	}
	start, lastPosition := len(text), 0
	for len(wire) > 0 {
		f, number, rest := e.readField(wire)
		switch {
		case f == nil:
			return text, false
		case f.position > lastPosition:
			text = append(text, f.prefix...)
		case f.position == lastPosition && f.isList:
			text[len(text)-1] = ',' // reopens the list
		default:
			return text, false
		}
		if f.wireType == protowire.VarintType {
			text, ok = f.appendNumber(text, number)
		} else {
			text, ok = f.appendData(text, rest[:number])
			rest = rest[number:]
		}
		if !ok {
			return text, false
		}
		if f.isList {
			text = append(text, ']')
		}
		wire, lastPosition = rest, f.position
	}
	text[start] = '{' // replaces the comma of the first prefix
	return append(text, '}'), true
}

// readField reads a tag and the number after it, which is the field's value or length. It returns nil to give up.
func (e *Encoder) readField(wire []byte) (f *encodedField, number uint64, rest []byte) {
	tag, tagBytes := protowire.ConsumeVarint(wire)
	if tagBytes < 0 || tag>>3 >= uint64(len(e.fields)) {
		return nil, 0, nil
	}
	f = &e.fields[tag>>3]
	number, numberBytes := protowire.ConsumeVarint(wire[tagBytes:])
	if numberBytes < 0 || protowire.Type(tag&7) != f.wireType || number == 0 && f.omitsZero {
		return nil, 0, nil
	}
	rest = wire[tagBytes+numberBytes:]
	if f.wireType == protowire.BytesType && number > uint64(len(rest)) {
		return nil, 0, nil
	}
	return f, number, rest
}

func (f *encodedField) appendNumber(text []byte, number uint64) ([]byte, bool) {
	switch f.kind {
	case protoreflect.BoolKind:
		return strconv.AppendBool(text, number != 0), true
	case protoreflect.Int32Kind:
		return strconv.AppendInt(text, int64(number), 10), number == uint64(int32(number))
	case protoreflect.Uint32Kind:
		return strconv.AppendUint(text, number, 10), number == uint64(uint32(number))
	case protoreflect.Int64Kind:
		text = strconv.AppendInt(append(text, '"'), int64(number), 10)
	default:
		text = strconv.AppendUint(append(text, '"'), number, 10)
	}
	return append(text, '"'), true
}

func (f *encodedField) appendData(text, data []byte) ([]byte, bool) {
	switch {
	case f.message != nil:
		return f.message.Append(text, data)
	case f.kind == protoreflect.BytesKind:
		text = base64.StdEncoding.AppendEncode(append(text, '"'), data)
	case countPlainBytes(data) == len(data):
		text = append(append(text, '"'), data...)
	case utf8.Valid(data):
		text = appendEscaped(append(text, '"'), data)
	default:
		return text, false
	}
	return append(text, '"'), true
}

func appendEscaped(text, data []byte) []byte {
	const withShortForm, shortForms = "\"\\\b\f\n\r\t", `"\bfnrt`
	copied := 0
	for i, c := range data {
		if !needsEscape(c) {
			continue
		}
		text = append(text, data[copied:i]...)
		copied = i + 1
		if short := strings.IndexByte(withShortForm, c); short >= 0 {
			text = append(text, '\\', shortForms[short])
		} else {
			text = hex.AppendEncode(append(text, `\u00`...), data[i:i+1])
		}
	}
	return append(text, data[copied:]...)
}
