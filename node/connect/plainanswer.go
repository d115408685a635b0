package connect

import (
	"encoding/base64"
	"slices"
	"strconv"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/reflect/protoreflect"

	apiv1 "github.com/risknet/risknet/api/v1"
)

// encodePlainAnswer returns the same JSON as protojson, which takes a third as long as the check. It returns
// nil unless the answer has only single numbers, hashes and words, as nearly all "allow" answers do.
func encodePlainAnswer(answer *apiv1.CheckResponse) []byte {
	wire, err := answer.MarshalVT()
	if err != nil || len(wire) == 0 {
		return nil
	}
	fields := answer.ProtoReflect().Descriptor().Fields()
	text := make([]byte, 0, 3*len(wire))
	for len(wire) > 0 {
		number, kind, tagBytes := protowire.ConsumeTag(wire)
		field := fields.ByNumber(number)
		if field == nil || field.IsList() {
			return nil
		}
		wire = wire[tagBytes:]
		text = append(text, `,"`...)
		text = append(text, field.JSONName()...)
		text = append(text, `":`...)
		if text = appendPlainValue(text, field.Kind(), wire); text == nil {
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
