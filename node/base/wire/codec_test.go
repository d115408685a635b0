package wire

import (
	"testing"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	apiv1 "github.com/risknet/risknet/api/v1"
)

func TestUnknownFieldsAreRefused(t *testing.T) {
	m := &apiv1.Override{}
	if err := KnownFieldsOnly(m, (*apiv1.Payment)(nil)); err != nil {
		t.Fatal(err)
	}
	m.ProtoReflect().SetUnknown(protowire.AppendVarint(protowire.AppendTag(nil, 999, protowire.VarintType), 1))
	if err := KnownFieldsOnly(m); err == nil {
		t.Error("an unknown field was accepted")
	}
}

// Both the codec and the reflection-based proto.Unmarshal must be able to read what the codec writes.
func TestCodecOutputIsReadByBothDecoders(t *testing.T) {
	codec := NewCodec()
	for _, m := range []*apiv1.CheckRequest{
		{},
		{Payment: &apiv1.Payment{Amount: 7, Currency: "CNY"}, Subjects: []*apiv1.Subject{{Kind: "ip", Value: "203.0.113.7"}}},
		{Subjects: []*apiv1.Subject{{Kind: "device", Value: string(make([]byte, 5000))}}},
	} {
		data, err := codec.Marshal(m)
		if err != nil {
			t.Fatal(err)
		}
		slow := &apiv1.CheckRequest{}
		if err := proto.Unmarshal(data.Materialize(), slow); err != nil || !proto.Equal(slow, m) {
			t.Errorf("reflection reads %v, %v", slow, err)
		}
		fast := &apiv1.CheckRequest{}
		if err := codec.Unmarshal(data, fast); err != nil || !proto.Equal(fast, m) {
			t.Errorf("the codec reads %v, %v", fast, err)
		}
		data.Free()
	}
}
