package client

import (
	"fmt"

	"google.golang.org/grpc"
	"google.golang.org/grpc/encoding"
	"google.golang.org/grpc/encoding/proto"
	"google.golang.org/grpc/mem"
	"google.golang.org/protobuf/encoding/protowire"

	"github.com/risknet/risknet/risk"
)

// This file encodes the checks of an Asker and splits their answers. Each goroutine that calls
// Asker.Check encodes its own question and decodes its own answer. So the goroutines that send and
// receive on a stream only move bytes, and do not become a bottleneck.

// rawBatch is an encoded CheckBatchRequest. In a unary call, it is an encoded CheckRequest.
type rawBatch struct{ data []byte }

// rawAnswers holds the encoded CheckResponses of one CheckBatchResponse. In a unary call, single is
// set, and the message is one CheckResponse.
type rawAnswers struct {
	single bool
	checks [][]byte
}

// appendCheck appends q to an encoded CheckBatchRequest. It writes the same bytes as the generated
// code, but avoids allocating about forty messages and slices. scratch is a buffer for tokens, and
// is returned for reuse. The field numbers are from check.proto and common.proto.
func (q *Question) appendCheck(data []byte, k *Keyring, scratch []risk.TokenLookup) ([]byte, []risk.TokenLookup) {
	data, check := openField(data, 1) // CheckBatchRequest.checks
	if q.Payment != nil {             // field 1 of CheckRequest
		size := q.Payment.SizeVT()
		data = protowire.AppendVarint(protowire.AppendTag(data, 1, protowire.BytesType), uint64(size))
		data = append(data, make([]byte, size)...)
		_, _ = q.Payment.MarshalToSizedBufferVT(data[len(data)-size:]) // fails only if the buffer is too small
	}
	for i := range q.subjects {
		data, scratch = k.appendSubject(data, &q.subjects[i], scratch)
	}
	data = appendNumber(data, 3, q.MinSize)
	data = appendNumber(data, 4, uint64(q.maxAgeMillis()))
	data = appendNumber(data, 5, k.version)
	if q.Explain {
		data = appendNumber(data, 6, 1)
	}
	if q.NoSubjects {
		data = appendNumber(data, 7, 1)
	}
	return closeField(data, check), scratch
}

func (k *Keyring) appendSubject(data []byte, s *questionSubject, scratch []risk.TokenLookup) ([]byte, []risk.TokenLookup) {
	data, subject := openField(data, 2) // CheckRequest.subjects
	data = appendText(data, 1, s.subject.Kind.String())
	data = appendText(data, 2, s.role)
	if !k.sendsTokens(s) {
		return closeField(appendText(data, 5, s.invalidReason), subject), scratch
	}
	scratch = k.tokensForCheck(s.subject, scratch)
	for i := range scratch {
		lookup := &scratch[i]
		var token int
		data, token = openField(data, 4) // Subject.tokens
		if lookup.Kind != s.subject.Kind {
			data = appendText(data, 1, lookup.Kind.String())
		}
		if lookup.Scope != (risk.Scope{}) {
			var scope int
			data, scope = openField(data, 2) // AskedToken.scope
			data = appendNumber(data, 1, uint64(lookup.Scope.Family))
			data = appendNumber(data, 2, uint64(lookup.Scope.Length))
			data = closeField(data, scope)
		}
		data = appendNumber(data, 3, uint64(lookup.Epoch))
		data = append(protowire.AppendTag(data, 4, protowire.BytesType), byte(len(lookup.Token)))
		data = closeField(append(data, lookup.Token[:]...), token)
	}
	data = appendText(data, 5, s.invalidReason)
	data = appendText(data, 6, k.acquirerToSend(s.role, s.subject))
	return closeField(data, subject), scratch
}

// openField begins an embedded message, and reserves one byte for its length, which is not known
// yet. It returns the new data and the offset of the message's content, for closeField.
func openField(data []byte, number protowire.Number) ([]byte, int) {
	data = append(protowire.AppendTag(data, number, protowire.BytesType), 0)
	return data, len(data)
}

// closeField writes the length of the embedded message whose content begins at offset start. If the
// length needs more than one byte, closeField moves the content to make space.
func closeField(data []byte, start int) []byte {
	size := len(data) - start
	if extraBytes := protowire.SizeVarint(uint64(size)) - 1; extraBytes > 0 {
		data = append(data, make([]byte, extraBytes)...)
		copy(data[start+extraBytes:], data[start:start+size])
	}
	protowire.AppendVarint(data[:start-1], uint64(size))
	return data
}

// appendNumber appends a varint field. It omits a zero value, as proto3 does.
func appendNumber(data []byte, number protowire.Number, value uint64) []byte {
	if value == 0 {
		return data
	}
	return protowire.AppendVarint(protowire.AppendTag(data, number, protowire.VarintType), value)
}

func appendText(data []byte, number protowire.Number, text string) []byte {
	if text == "" {
		return data
	}
	return protowire.AppendString(protowire.AppendTag(data, number, protowire.BytesType), text)
}

// singleCheck converts an encoded batch of one check into a CheckRequest, by removing the field's
// tag and length.
func singleCheck(data []byte) []byte {
	_, _, tagSize := protowire.ConsumeTag(data)
	value, _ := protowire.ConsumeBytes(data[tagSize:])
	return value
}

// read splits data into answers. The answers are slices of data, not copies.
func (a *rawAnswers) read(data []byte) error {
	a.checks = a.checks[:0]
	if a.single {
		a.checks = append(a.checks, data)
		return nil
	}
	for len(data) > 0 {
		number, kind, n := protowire.ConsumeTag(data)
		if n < 0 {
			return protowire.ParseError(n)
		}
		data = data[n:]
		if number != 1 || kind != protowire.BytesType {
			return fmt.Errorf("CheckBatchResponse contains unknown field %d", number)
		}
		answer, n := protowire.ConsumeBytes(data)
		if n < 0 {
			return protowire.ParseError(n)
		}
		a.checks, data = append(a.checks, answer), data[n:]
	}
	return nil
}

// batchCodec encodes rawBatch and decodes rawAnswers.
type batchCodec struct{}

var batchOption = grpc.ForceCodecV2(encoding.CodecV2(batchCodec{}))

func (batchCodec) Name() string { return proto.Name }

// Marshal returns the bytes without copying them. This is safe, because they do not change until
// the answer has arrived, and by then gRPC no longer uses them.
func (batchCodec) Marshal(v any) (mem.BufferSlice, error) {
	batch, ok := v.(*rawBatch)
	if !ok {
		return nil, fmt.Errorf("asker: type %T is not a batch", v)
	}
	return mem.BufferSlice{mem.SliceBuffer(batch.data)}, nil
}

// Unmarshal copies the data once, because the answers outlive the transport's buffers.
func (batchCodec) Unmarshal(data mem.BufferSlice, v any) error {
	answers, ok := v.(*rawAnswers)
	if !ok {
		return fmt.Errorf("asker: type %T is not an answer", v)
	}
	return answers.read(data.Materialize())
}
