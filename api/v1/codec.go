package apiv1

import (
	"google.golang.org/grpc/encoding"
	"google.golang.org/grpc/encoding/proto"
	"google.golang.org/grpc/mem"
)

// vtMessage is a message with generated encoding methods. These are about three times faster
// than reflection, and write the same bytes.
type vtMessage interface {
	MarshalToSizedBufferVT(data []byte) (int, error)
	UnmarshalVT(data []byte) error
	SizeVT() int
}

// RawEncoder is a message that is already encoded.
type RawEncoder interface{ EncodeRaw() mem.BufferSlice }

// RawDecoder is a message that decodes itself. data is valid only during the call.
type RawDecoder interface {
	DecodeRaw(data mem.BufferSlice) error
}

// Codec replaces gRPC's "proto" codec in nodes and clients. It uses the generated methods for all messages
// of this package, and reflection for others, such as health checks. It is not registered with gRPC,
// because registration would affect the whole process.
type Codec struct{}

func (Codec) Name() string { return proto.Name }

func (Codec) Marshal(v any) (mem.BufferSlice, error) {
	if raw, ok := v.(RawEncoder); ok {
		return raw.EncodeRaw(), nil
	}
	m, ok := v.(vtMessage)
	if !ok {
		return encoding.GetCodecV2(proto.Name).Marshal(v)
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

func (Codec) Unmarshal(data mem.BufferSlice, v any) error {
	if raw, ok := v.(RawDecoder); ok {
		return raw.DecodeRaw(data)
	}
	m, ok := v.(vtMessage)
	if !ok {
		return encoding.GetCodecV2(proto.Name).Unmarshal(data, v)
	}
	buf := data.MaterializeToBuffer(mem.DefaultBufferPool())
	defer buf.Free()
	return m.UnmarshalVT(buf.ReadOnlyData())
}
