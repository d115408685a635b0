package wire

import (
	"slices"

	"google.golang.org/grpc/mem"
	"google.golang.org/protobuf/encoding/protowire"

	apiv1 "github.com/risknet/risknet/api/v1"
)

// RawRequest is an undecoded request. Data is valid until the next request is read or
// [RawRequest.Free] is called.
type RawRequest struct {
	Data   []byte
	buffer mem.Buffer
}

// maxPooledBytes is the second largest buffer size in gRPC's pool. Larger messages bypass the pool,
// because the pool's next size is a megabyte, which would waste memory.
const maxPooledBytes = 32 << 10

// DecodeRaw keeps the bytes of a request.
func (r *RawRequest) DecodeRaw(data mem.BufferSlice) error {
	r.Free()
	if data.Len() > maxPooledBytes {
		r.buffer = mem.SliceBuffer(data.Materialize())
	} else {
		r.buffer = data.MaterializeToBuffer(mem.DefaultBufferPool())
	}
	r.Data = r.buffer.ReadOnlyData()
	return nil
}

// Free returns the buffer to the pool.
func (r *RawRequest) Free() {
	if r.buffer != nil {
		r.buffer.Free()
	}
	r.buffer, r.Data = nil, nil
}

// RawResponse is an encoded CheckBatchResponse. It can be reused as soon as it has been sent.
type RawResponse struct{ Data []byte }

// Add appends an answer.
func (r *RawResponse) Add(m *apiv1.CheckResponse) {
	if isPlain(m) {
		r.addPlain(m)
		return
	}
	size := m.SizeVT()
	r.Data = protowire.AppendTag(r.Data, 1, protowire.BytesType)
	r.Data = protowire.AppendVarint(r.Data, uint64(size))
	from := len(r.Data)
	r.Data = slices.Grow(r.Data, size)[:from+size]
	_, _ = m.MarshalToSizedBufferVT(r.Data[from:]) // the buffer is large enough, so this cannot fail
}

// addPlain appends a plain answer. It fills in the length prefix after encoding the answer.
func (r *RawResponse) addPlain(m *apiv1.CheckResponse) {
	data := append(r.Data, 1<<3|byte(protowire.BytesType), 0)
	start := len(data)
	data = appendPlain(data, m)
	size := len(data) - start
	if data[start-1] = byte(size); size >= 0x80 { // the length takes two bytes
		data[start-1] |= 0x80
		data = slices.Insert(data, start, byte(size>>7))
	}
	r.Data = data
}

// smallResponse holds a short message and its wrappers in one allocation instead of three.
type smallResponse struct {
	buffers [1]mem.Buffer
	buffer  mem.SliceBuffer
	data    [136]byte // enough for a typical plain answer
}

// EncodeRaw returns a copy of the data, because the transport may hold on to it after r is reused.
func (r *RawResponse) EncodeRaw() mem.BufferSlice {
	if len(r.Data) <= len(smallResponse{}.data) {
		small := &smallResponse{}
		small.buffer = small.data[:copy(small.data[:], r.Data)]
		small.buffers[0] = &small.buffer
		return small.buffers[:]
	}
	if len(r.Data) > maxPooledBytes {
		return mem.BufferSlice{mem.SliceBuffer(slices.Clone(r.Data))}
	}
	return mem.BufferSlice{mem.Copy(r.Data, mem.DefaultBufferPool())}
}
