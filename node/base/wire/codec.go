package wire

import (
	"fmt"

	"google.golang.org/grpc/encoding"
	"google.golang.org/grpc/encoding/proto"
	"google.golang.org/grpc/mem"
	protobuf "google.golang.org/protobuf/proto"
)

// vtMessage is a message with generated encoding methods. These are about three times faster
// than reflection, and write the same bytes.
type vtMessage interface {
	MarshalToSizedBufferVT(data []byte) (int, error)
	UnmarshalVT(data []byte) error
	SizeVT() int
}

// codec replaces gRPC's "proto" codec. It uses the generated methods for all messages of api/v1,
// and reflection for other messages, such as health checks.
type codec struct{ fallback encoding.CodecV2 }

// NewCodec returns the codec for a server or a connection. The codec is not registered with gRPC,
// because registration would affect the whole process.
func NewCodec() encoding.CodecV2 {
	return codec{fallback: encoding.GetCodecV2(proto.Name)}
}

func (c codec) Name() string { return proto.Name }

func (c codec) Marshal(v any) (mem.BufferSlice, error) {
	if raw, ok := v.(*RawResponse); ok {
		return raw.copyData(), nil
	}
	m, ok := v.(vtMessage)
	if !ok {
		return c.fallback.Marshal(v)
	}
	size := m.SizeVT()
	if mem.IsBelowBufferPoolingThreshold(size) {
		buf := make([]byte, size)
		if _, err := m.MarshalToSizedBufferVT(buf); err != nil {
			return nil, err
		}
		return mem.BufferSlice{mem.SliceBuffer(buf)}, nil
	}
	pool := mem.DefaultBufferPool()
	buf := pool.Get(size)
	if _, err := m.MarshalToSizedBufferVT((*buf)[:size]); err != nil {
		pool.Put(buf)
		return nil, err
	}
	return mem.BufferSlice{mem.NewBuffer(buf, pool)}, nil
}

func (c codec) Unmarshal(data mem.BufferSlice, v any) error {
	if raw, ok := v.(*RawRequest); ok {
		raw.set(data)
		return nil
	}
	m, ok := v.(vtMessage)
	if !ok {
		return c.fallback.Unmarshal(data, v)
	}
	buf := data.MaterializeToBuffer(mem.DefaultBufferPool())
	defer buf.Free()
	if err := m.UnmarshalVT(buf.ReadOnlyData()); err != nil {
		return fmt.Errorf("request: %w", err)
	}
	return nil
}

// KnownFieldsOnly validates messages. It returns an error if one has unknown fields, so that the
// sender does not assume that they took effect. v0.9.0's programs search the error's text, so do not reword it.
func KnownFieldsOnly(messages ...protobuf.Message) error {
	for _, m := range messages {
		if unknown := m.ProtoReflect().GetUnknown(); len(unknown) > 0 {
			return fmt.Errorf("request: %s has %d bytes of fields that this node does not know; use the .proto files for the node's version", m.ProtoReflect().Descriptor().Name(), len(unknown))
		}
	}
	return nil
}
