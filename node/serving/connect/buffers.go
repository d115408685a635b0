package connect

import (
	"bytes"
	"sync"

	"google.golang.org/grpc/mem"
)

// buffers is the memory of one call. Calls share it through a pool, so an idle connection holds none.
type buffers struct {
	body bytes.Buffer // the request in JSON
	wire []byte       // the request in the wire format, then the response
	text []byte       // the response in JSON

	// request is never overwritten, because the strings of a decoded check point into it.
	request      mem.SliceBuffer
	requestParts [1]mem.Buffer // points to request, as a codec expects it
}

// maxPooledBytes keeps a rare large call from holding its memory while small calls follow.
const maxPooledBytes = 1 << 20

var bufferPool = sync.Pool{New: func() any {
	b := &buffers{}
	b.requestParts[0] = &b.request
	return b
}}

func (b *buffers) release() {
	if max(b.body.Cap(), cap(b.text)) <= maxPooledBytes {
		bufferPool.Put(b)
	}
}
