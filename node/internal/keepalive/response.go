package keepalive

import (
	"bufio"
	"cmp"
	"net/http"
	"strconv"
	"time"
)

// response collects what a handler writes. The handler must name the type of its content.
type response struct {
	header http.Header
	status int
	body   []byte
}

func (w *response) reset() {
	clear(w.header)
	w.status, w.body = 0, w.body[:0]
}

func (w *response) Header() http.Header { return w.header }

func (w *response) WriteHeader(status int) { w.status = cmp.Or(w.status, status) }

func (w *response) Write(data []byte) (int, error) {
	w.WriteHeader(http.StatusOK)
	w.body = append(w.body, data...)
	return len(data), nil
}

// send writes the response. out remembers the first error.
func (w *response) send(out *bufio.Writer, now time.Time) error {
	w.WriteHeader(http.StatusOK)
	head := append(out.AvailableBuffer(), "HTTP/1.1 "...)
	head = strconv.AppendInt(head, int64(w.status), 10)
	head = append(head, ' ')
	head = append(head, http.StatusText(w.status)...)
	head = append(head, "\r\nDate: "...)
	head = now.UTC().AppendFormat(head, http.TimeFormat)
	head = append(head, "\r\nContent-Length: "...)
	head = strconv.AppendInt(head, int64(len(w.body)), 10)
	head = append(head, "\r\n"...)
	_, _ = out.Write(head)
	_ = w.header.Write(out)
	_, _ = out.WriteString("\r\n")
	_, _ = out.Write(w.body)
	return out.Flush()
}
