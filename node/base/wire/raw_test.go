package wire

import (
	"testing"

	"google.golang.org/grpc/mem"
)

// A request must not be given a buffer that is much too large. gRPC's pool has no buffer between 32
// KiB and a megabyte.
func TestBufferFitsTheRequest(t *testing.T) {
	for _, size := range []int{maxPooledBytes, maxPooledBytes + 1, 1 << 20} {
		var r RawRequest
		_ = r.DecodeRaw(mem.BufferSlice{mem.SliceBuffer(make([]byte, size/2)), mem.SliceBuffer(make([]byte, size-size/2))})
		if len(r.Data) != size || cap(r.Data) > size+size/4 {
			t.Errorf("a request of %d bytes got a buffer of %d", size, cap(r.Data))
		}
		r.Free()
	}
}
