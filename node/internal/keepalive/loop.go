package keepalive

import (
	"bufio"
	"bytes"
	"context"
	"crypto/tls"
	"io"
	"net"
	"net/http"
	"slices"
	"sync/atomic"
	"time"
)

// rewoundConn is a connection with bytes that are read again. A server takes a request's TLS state from it.
type rewoundConn struct {
	*tls.Conn
	unread []byte
}

func (c *rewoundConn) Read(p []byte) (int, error) {
	if len(c.unread) == 0 {
		return c.Conn.Read(p)
	}
	n := copy(p, c.unread)
	c.unread = c.unread[n:]
	return n, nil
}

func (c *rewoundConn) rewind(data []byte) { c.unread = slices.Concat(data, c.unread) }

// loop serves one connection.
type loop struct {
	*dispatcher
	conn     *rewoundConn
	in       *bufio.Reader
	out      *bufio.Writer
	unparsed []byte // what in had buffered before the last request was parsed
	body     body
	response response
	isIdle   atomic.Bool // it waits for a request
}

func newLoop(d *dispatcher, taken net.Conn, buffers *bufio.ReadWriter) *loop {
	conn, wasReturned := taken.(*rewoundConn)
	if !wasReturned {
		conn = &rewoundConn{Conn: taken.(*tls.Conn)}
	}
	l := &loop{dispatcher: d, conn: conn, in: buffers.Reader, out: buffers.Writer, response: response{header: http.Header{}}}
	conn.rewind(l.buffered())
	l.in.Reset(conn)
	return l
}

func (l *loop) buffered() []byte {
	data, _ := l.in.Peek(l.in.Buffered()) // cannot fail
	return data
}

// run answers first, whose body has not been read, and the simple requests that follow it.
func (l *loop) run(first *http.Request) {
	isReturned := false
	defer func() { // also after a panic of the handler
		if !isReturned {
			_ = l.conn.Close()
		}
	}()
	defer context.AfterFunc(l.returned.ctx, l.interruptIfIdle)()
	for r := first; l.answer(r.WithContext(first.Context())) && l.awaitRequest(); {
		if r = l.readSimpleRequest(); r == nil {
			l.conn.rewind(l.unparsed)
			isReturned = l.returned.give(l.conn)
			return
		}
		r.TLS, r.RemoteAddr = first.TLS, first.RemoteAddr
	}
}

// answer reports whether the connection can take another request.
func (l *loop) answer(r *http.Request) bool {
	now := time.Now()
	if int64(l.in.Buffered()) < r.ContentLength {
		_ = l.conn.SetReadDeadline(now.Add(l.server.ReadTimeout))
	}
	_ = l.conn.SetWriteDeadline(now.Add(l.server.WriteTimeout))
	l.body = body{in: l.in, left: r.ContentLength}
	r.Body = &l.body
	l.response.reset()
	l.handler.ServeHTTP(&l.response, r)
	_, err := io.Copy(io.Discard, &l.body)
	goesOn := err == nil && l.returned.ctx.Err() == nil
	if !goesOn {
		l.response.header.Set("Connection", "close")
	}
	return l.response.send(l.out, now) == nil && goesOn
}

// awaitRequest returns false if the connection ends, stays idle for too long, or the server stops.
func (l *loop) awaitRequest() bool {
	_ = l.conn.SetReadDeadline(time.Now().Add(l.server.IdleTimeout))
	l.isIdle.Store(true)
	defer l.isIdle.Store(false)
	if l.returned.ctx.Err() != nil {
		return false
	}
	start, err := l.in.Peek(4)
	if err != nil {
		return false
	}
	// Like a server, it forgives a line break after a body.
	_, _ = l.in.Discard(len(start) - len(bytes.TrimLeft(start, "\r\n")))
	return true
}

// interruptIfIdle lets a request that has begun finish.
func (l *loop) interruptIfIdle() {
	if l.isIdle.Load() {
		_ = l.conn.SetReadDeadline(time.Now())
	}
}

// readSimpleRequest returns nil unless the whole header of a simple request has arrived. It never waits.
func (l *loop) readSimpleRequest() *http.Request {
	l.unparsed = append(l.unparsed[:0], l.buffered()...)
	if !bytes.HasPrefix(l.unparsed, []byte("POST ")) || !bytes.Contains(l.unparsed, []byte("\r\n\r\n")) {
		return nil
	}
	r, err := http.ReadRequest(l.in)
	if err != nil || !l.isSimple(r) {
		return nil
	}
	return r
}

// body reads the body of a simple request.
type body struct {
	in   *bufio.Reader
	left int64
}

func (b *body) Read(p []byte) (int, error) {
	if b.left == 0 {
		return 0, io.EOF
	}
	n, err := b.in.Read(p[:min(int64(len(p)), b.left)])
	b.left -= int64(n)
	if err == io.EOF && b.left > 0 { //nolint:errorlint // a reader returns io.EOF itself
		err = io.ErrUnexpectedEOF
	}
	return n, err
}

func (b *body) Close() error { return nil }
