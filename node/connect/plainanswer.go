package connect

import (
	"encoding/base64"
	"slices"
	"strconv"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/reflect/protoreflect"

	apiv1 "github.com/risknet/risknet/api/v1"
)

// answerField is a field of an answer. It has no kind if it is a list.
type answerField struct {
	prefix string // the JSON before its value
	kind   protoreflect.Kind
}

// answerFields has the fields by their numbers.
var answerFields = func() (table [64]answerField) {
	fields := (&apiv1.CheckResponse{}).ProtoReflect().Descriptor().Fields()
	for number := range table {
		if field := fields.ByNumber(protowire.Number(number)); field != nil && !field.IsList() {
			table[number] = answerField{`,"` + field.JSONName() + `":`, field.Kind()}
		}
	}
	return table
}()

// encodePlainAnswer returns the same JSON as protojson, which takes a third as long as the check. It returns
// nil unless the answer has only single numbers, hashes and words, as nearly all "allow" answers do.
func encodePlainAnswer(answer *apiv1.CheckResponse) []byte {
	wire, err := answer.MarshalVT()
	if err != nil || len(wire) == 0 {
		return nil
	}
	text := make([]byte, 0, 3*len(wire))
	for len(wire) > 0 {
		number, kind, tagBytes := protowire.ConsumeTag(wire)
		if int(number) >= len(answerFields) {
			return nil
		}
		field := &answerFields[number]
		wire = wire[tagBytes:]
		text = append(text, field.prefix...)
		if text = appendPlainValue(text, field.kind, wire); text == nil {
			return nil
		}
		wire = wire[protowire.ConsumeFieldValue(number, kind, wire):]
	}
	text[0] = '{'
	return append(text, "}\n"...)
}

// appendPlainValue appends the value at the start of wire, or returns nil.
func appendPlainValue(text []byte, kind protoreflect.Kind, wire []byte) []byte {
	number, _ := protowire.ConsumeVarint(wire)
	data, _ := protowire.ConsumeBytes(wire)
	switch {
	case kind == protoreflect.BoolKind:
		return strconv.AppendBool(text, number != 0)
	case kind == protoreflect.Uint32Kind:
		return strconv.AppendUint(text, number, 10)
	case kind == protoreflect.Uint64Kind:
		text = strconv.AppendUint(append(text, '"'), number, 10)
	case kind == protoreflect.Int64Kind:
		text = strconv.AppendInt(append(text, '"'), int64(number), 10)
	case kind == protoreflect.BytesKind:
		text = base64.StdEncoding.AppendEncode(append(text, '"'), data)
	case kind == protoreflect.StringKind && !slices.ContainsFunc(data, mayNeedEscape):
		text = append(append(text, '"'), data...)
	default:
		return nil
	}
	return append(text, '"')
}

func mayNeedEscape(c byte) bool { return c < ' ' || c > '~' || c == '"' || c == '\\' }
