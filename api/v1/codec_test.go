package apiv1

import (
	"testing"

	"google.golang.org/protobuf/proto"
)

var (
	_ vtMessage = (*CheckRequest)(nil)
	_ vtMessage = (*CheckResponse)(nil)
	_ vtMessage = (*CheckBatchRequest)(nil)
	_ vtMessage = (*CheckBatchResponse)(nil)
)

// Both the codec and the reflection-based proto.Unmarshal must be able to read what the codec writes.
func TestCodecOutputIsReadByBothDecoders(t *testing.T) {
	codec := Codec{}
	for _, m := range []*CheckRequest{
		{},
		{Payment: &Payment{Amount: 7, Currency: "CNY"}, Subjects: []*Subject{{Kind: "ip", Value: "203.0.113.7"}}},
		{Subjects: []*Subject{{Kind: "device", Value: string(make([]byte, 5000))}}},
	} {
		data, err := codec.Marshal(m)
		if err != nil {
			t.Fatal(err)
		}
		slow := &CheckRequest{}
		if err := proto.Unmarshal(data.Materialize(), slow); err != nil || !proto.Equal(slow, m) {
			t.Errorf("reflection reads %v, %v", slow, err)
		}
		fast := &CheckRequest{}
		if err := codec.Unmarshal(data, fast); err != nil || !proto.Equal(fast, m) {
			t.Errorf("the codec reads %v, %v", fast, err)
		}
		data.Free()
	}
}
