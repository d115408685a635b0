package jsonwire

import (
	"bytes"
	"encoding/json"
	"errors"
	"testing"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"

	apiv1 "github.com/risknet/risknet/api/v1"
)

var batchEncoder = NewEncoder((&apiv1.CheckBatchResponse{}).ProtoReflect().Descriptor())

func marshalAnswers(answers ...*apiv1.CheckResponse) []byte {
	wire, _ := (&apiv1.CheckBatchResponse{Checks: answers}).MarshalVT()
	return wire
}

func (f *filler) answers() []byte {
	batch := &apiv1.CheckBatchResponse{}
	f.fill(batch.ProtoReflect())
	wire, _ := batch.MarshalVT()
	return wire
}

// encodeAndCompare reports whether the encoder accepts a batch. If it does, the text must be that of protojson.
func encodeAndCompare(t *testing.T, wire []byte) bool {
	t.Helper()
	got, ok := batchEncoder.Append(nil, wire)
	if !ok {
		return false
	}
	batch := &apiv1.CheckBatchResponse{}
	decodeErr := proto.Unmarshal(wire, batch)
	text, encodeErr := protojson.Marshal(batch)
	var want bytes.Buffer
	if err := errors.Join(decodeErr, encodeErr, json.Compact(&want, text)); err != nil || !bytes.Equal(got, want.Bytes()) {
		t.Fatalf("%x:\n got %s\nwant %s (%v)", wire, got, &want, err)
	}
	return true
}

func TestEveryFieldIsEncodedAsByProtojson(t *testing.T) {
	for seed := range uint64(200) {
		f := newFiller(seed)
		wire := f.answers()
		if !encodeAndCompare(t, wire) {
			t.Fatalf("seed %d: the encoder gave up; it needs fields of its kinds, declared in the order of their numbers", seed)
		}
		encodeAndCompare(t, f.damage(wire))
	}
}

func TestEveryByteIsEscapedAsByProtojson(t *testing.T) {
	for c := range 256 {
		for at := range 11 {
			text := []byte("01234567890")
			text[at] = byte(c)
			if ok := encodeAndCompare(t, marshalAnswers(&apiv1.CheckResponse{Error: string(text)})); ok != (c < 128) {
				t.Errorf("%q: encoded is %v", text, ok)
			}
		}
	}
}

func TestEncodingAllocatesNothing(t *testing.T) {
	wire := newFiller(0).answers()
	var text []byte
	if allocations := testing.AllocsPerRun(10, func() { text, _ = batchEncoder.Append(text[:0], wire) }); allocations > 0 {
		t.Errorf("got %g allocations", allocations)
	}
}

func FuzzEncoder(f *testing.F) {
	f.Add(marshalAnswers(&apiv1.CheckResponse{}, &apiv1.CheckResponse{Shadow: []string{"", "\ufffd"}, LimitAmount: new(int64)}))
	f.Add(marshalAnswers(&apiv1.CheckResponse{Root: []byte{0xff}, Reasons: []*apiv1.Reason{{Subject: -1, Exit: &apiv1.Exit{Days: 3}}}}))
	f.Add([]byte{0x0a, 2, 0x10, 0})          // a zero that is written
	f.Add([]byte{0x0a, 4, 0x20, 1, 0x20, 2}) // a field that appears twice
	f.Add([]byte{0x0a, 4, 0x20, 1, 0x10, 1}) // fields out of order
	f.Add([]byte{0x0a, 2, 0x00, 1})          // field 0
	f.Fuzz(func(t *testing.T, wire []byte) { encodeAndCompare(t, wire) })
}

func TestResultsOfOutcomesAreEncodedAsByProtojson(t *testing.T) {
	encoder := NewEncoder((&apiv1.ReportOutcomesResponse{}).ProtoReflect().Descriptor())
	for seed := range uint64(100) {
		response := &apiv1.ReportOutcomesResponse{}
		newFiller(seed).fill(response.ProtoReflect())
		wire, _ := response.MarshalVT()
		text, err := protojson.Marshal(response)
		var want bytes.Buffer
		got, ok := encoder.Append(nil, wire)
		if err := errors.Join(err, json.Compact(&want, text)); err != nil || !ok || !bytes.Equal(got, want.Bytes()) {
			t.Fatalf("seed %d:\n got %s\nwant %s (%v)", seed, got, &want, err)
		}
	}
}
