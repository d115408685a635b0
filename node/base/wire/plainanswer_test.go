package wire

import (
	"bytes"
	"math/rand/v2"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	apiv1 "github.com/risknet/risknet/api/v1"
)

// RawResponse has a fast encoder for simple answers, and isPlain decides which answers qualify. The
// test takes its fields from the descriptor, so it fails if isPlain ignores a new field.
func TestRawResponseMatchesGeneratedEncoding(t *testing.T) {
	random := rand.New(rand.NewPCG(47, 4))
	fields := (&apiv1.CheckResponse{}).ProtoReflect().Descriptor().Fields()
	plainAnswers := 0
	for range 5000 {
		var raw RawResponse
		var batch apiv1.CheckBatchResponse
		for range 2 {
			answer := &apiv1.CheckResponse{}
			if random.IntN(2) == 0 {
				answer = &apiv1.CheckResponse{Advice: "allow", Root: make([]byte, 32), RulesHash: make([]byte, 32), DecisionId: strings.Repeat("0", 32)}
			}
			for range random.IntN(4) {
				setRandomValue(random, answer.ProtoReflect(), fields.Get(random.IntN(fields.Len())))
			}
			if random.IntN(10) == 0 {
				answer.ProtoReflect().SetUnknown([]byte{0xa0, 0x06, 1}) // field 100 of a newer version
			}
			if isPlain(answer) {
				plainAnswers++
			}
			raw.Add(answer)
			batch.Checks = append(batch.Checks, answer)
		}
		if want, err := proto.Marshal(&batch); err != nil || !bytes.Equal(raw.Data, want) {
			t.Fatalf("%v: got %x, want %x (error %v)", &batch, raw.Data, want, err)
		}
	}
	if plainAnswers < 1000 {
		t.Errorf("got %d plain answers, want at least 1000", plainAnswers)
	}
}

func setRandomValue(random *rand.Rand, m protoreflect.Message, field protoreflect.FieldDescriptor) {
	text, number := strings.Repeat("x", random.IntN(1<<random.IntN(9))), random.Uint64()>>random.IntN(64)
	switch {
	case field.IsList():
		list := m.Mutable(field).List()
		list.Append(list.NewElement())
	case field.Kind() == protoreflect.MessageKind:
		m.Mutable(field)
	default:
		m.Set(field, protoreflect.ValueOf(map[protoreflect.Kind]any{
			protoreflect.StringKind: text, protoreflect.BytesKind: []byte(text), protoreflect.BoolKind: true,
			protoreflect.Uint32Kind: uint32(number), protoreflect.Uint64Kind: number, protoreflect.Int64Kind: int64(number),
		}[field.Kind()]))
	}
}
