package keepalive

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strconv"
	"sync"
	"time"
)

// response collects what a handler writes. The handler must name the type of its content.
type response struct {
	header http.Header
	status int
	body   []byte

	// message is what was sent last. Its first headBytes end before the value of Content-Length, and are sent
	// again while the status, the date and the header stay the same.
	message    bytes.Buffer
	headBytes  int
	sentStatus int
	sentSecond int64
	sentHeader []headerField
}

type headerField struct {
	name   string
	values []string
}

// maxPooledBytes keeps a rare large response from holding its memory while small ones follow.
const maxPooledBytes = 256 << 10

// responsePool is shared by all connections, so that an idle one holds no memory for a response.
var responsePool = sync.Pool{New: func() any { return &response{header: http.Header{}} }}

func (w *response) release() {
	clear(w.header)
	w.status, w.body = 0, w.body[:0]
	if cap(w.body) <= maxPooledBytes {
		responsePool.Put(w)
	}
}

func (w *response) Header() http.Header { return w.header }

func (w *response) WriteHeader(status int) { w.status = cmp.Or(w.status, status) }

func (w *response) Write(data []byte) (int, error) {
	w.WriteHeader(http.StatusOK)
	w.body = append(w.body, data...)
	return len(data), nil
}

// send writes the response in one piece, because each piece would cost a system call.
func (w *response) send(conn io.Writer, now time.Time) error {
	w.WriteHeader(http.StatusOK)
	if !w.hasSameHead(now) {
		w.formatHead(now)
	}
	w.message.Truncate(w.headBytes)
	length := strconv.AppendInt(w.message.AvailableBuffer(), int64(len(w.body)), 10)
	w.message.Write(append(length, "\r\n\r\n"...))
	w.message.Write(w.body)
	_, err := conn.Write(w.message.Bytes())
	return err
}

func (w *response) hasSameHead(now time.Time) bool {
	for _, sent := range w.sentHeader {
		if values, ok := w.header[sent.name]; !ok || !slices.Equal(values, sent.values) {
			return false
		}
	}
	return len(w.header) == len(w.sentHeader) && w.status == w.sentStatus && now.Unix() == w.sentSecond
}

func (w *response) formatHead(now time.Time) {
	w.message.Reset()
	fmt.Fprintf(&w.message, "HTTP/1.1 %d %s\r\nDate: %s\r\n", w.status, http.StatusText(w.status), now.UTC().Format(http.TimeFormat))
	_ = w.header.Write(&w.message) // a buffer does not fail
	w.message.WriteString("Content-Length: ")
	w.headBytes, w.sentStatus, w.sentSecond = w.message.Len(), w.status, now.Unix()
	w.sentHeader = w.sentHeader[:0]
	for name, values := range w.header {
		w.sentHeader = append(w.sentHeader, headerField{name, slices.Clone(values)})
	}
}
