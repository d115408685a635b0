package client

import (
	"errors"
	"fmt"

	"google.golang.org/grpc"
	"google.golang.org/grpc/encoding"
	"google.golang.org/grpc/encoding/proto"
	"google.golang.org/grpc/mem"
	"google.golang.org/protobuf/encoding/protowire"

	apiv1 "github.com/risknet/risknet/api/v1"
)

// A load test runs on the same machine as the node that it measures. Any CPU time that the test
// spends on encoding and decoding is unavailable to the node. So the questions are encoded in
// advance, and the answers are inspected in their wire format, without decoding them into structs.

// loadQuestion is an encoded request that a load test sends many times.
type loadQuestion struct {
	wire   mem.BufferSlice
	checks int
}

// newLoadQuestion encodes a batch for a stream. If unary is set, it encodes only the first check.
func newLoadQuestion(m *apiv1.CheckBatchRequest, unary bool) (*loadQuestion, error) {
	data, err := m.MarshalVT()
	if unary {
		data, err = m.Checks[0].MarshalVT()
	}
	return &loadQuestion{mem.BufferSlice{mem.SliceBuffer(data)}, len(m.Checks)}, err
}

// loadResponseCounts counts the answers in one response message. checks is the total.
// refused counts the checks that the node shed because it was overloaded. errs counts the answers
// that have another error, or that lack the advice or the ledger's root hash.
type loadResponseCounts struct {
	unary                 bool
	checks, errs, refused int
	hasRoot               bool // persists across messages, since a stream may omit an unchanged root
}

func (a *loadResponseCounts) read(data []byte) error {
	a.checks, a.errs, a.refused = 0, 0, 0
	if a.unary {
		a.hasRoot = false
		return a.countResponse(data)
	}
	return eachField(data, func(number protowire.Number, value []byte) error {
		if number == 1 { // CheckBatchResponse.checks
			return a.countResponse(value)
		}
		return nil
	})
}

// errSkipRemainingFields makes eachField stop early.
var errSkipRemainingFields = errors.New("skip the remaining fields")

// countResponse counts one encoded CheckResponse. The field numbers are from check.proto. A node
// writes the fields in the order of their numbers, so the scan can stop after field 17.
func (a *loadResponseCounts) countResponse(data []byte) error {
	var hasAdvice, failed, refused bool
	err := eachField(data, func(number protowire.Number, value []byte) error {
		switch number {
		case 1: // advice
			hasAdvice = len(value) > 0
		case 8: // root, a hash of 32 bytes
			a.hasRoot = len(value) == 32
		case 13: // error
			failed = len(value) > 0
		case 17: // retry_after_ms
			refused = true
		}
		if number > 17 {
			return errSkipRemainingFields
		}
		return nil
	})
	if errors.Is(err, errSkipRemainingFields) {
		err = nil
	}
	a.checks++
	switch {
	case failed && refused:
		a.refused++
	case failed || !hasAdvice || !a.hasRoot:
		a.errs++
	}
	return err
}

// eachField calls visit for each field of an encoded message. The value is nil unless the field is
// length-delimited.
func eachField(data []byte, visit func(protowire.Number, []byte) error) error {
	for len(data) > 0 {
		number, kind, n := protowire.ConsumeTag(data)
		if n < 0 {
			return protowire.ParseError(n)
		}
		data = data[n:]
		var value []byte
		if kind == protowire.BytesType {
			value, n = protowire.ConsumeBytes(data)
		} else {
			n = protowire.ConsumeFieldValue(number, kind, data)
		}
		if n < 0 {
			return protowire.ParseError(n)
		}
		if err := visit(number, value); err != nil {
			return err
		}
		data = data[n:]
	}
	return nil
}

// loadCodec is a gRPC codec that only encodes loadQuestion and decodes loadResponseCounts.
type loadCodec struct{}

var loadCodecOption = grpc.ForceCodecV2(encoding.CodecV2(loadCodec{}))

func (loadCodec) Name() string { return proto.Name }

func (loadCodec) Marshal(v any) (mem.BufferSlice, error) {
	q, ok := v.(*loadQuestion)
	if !ok {
		return nil, fmt.Errorf("load: unexpected request type %T", v)
	}
	return q.wire, nil
}

func (loadCodec) Unmarshal(data mem.BufferSlice, v any) error {
	a, ok := v.(*loadResponseCounts)
	if !ok {
		return fmt.Errorf("load: unexpected response type %T", v)
	}
	buffer := data.MaterializeToBuffer(mem.DefaultBufferPool())
	defer buffer.Free()
	return a.read(buffer.ReadOnlyData())
}
