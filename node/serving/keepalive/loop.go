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
	unparsed []byte // what in had buffered before the last request was parsed
	body     body
	last     lastRequest
	other    lastRequest // the last one with another path, because checks and outcomes take turns
	isIdle   atomic.Bool // it waits for a request

	readDeadline, writeDeadline deadline
	waiting                     sharedContext // of the requests to WaitingPaths
}

func newLoop(d *dispatcher, taken net.Conn, in *bufio.Reader) *loop {
	conn, wasReturned := taken.(*rewoundConn)
	if !wasReturned {
		conn = &rewoundConn{Conn: taken.(*tls.Conn)}
	}
	l := &loop{dispatcher: d, conn: conn, in: in}
	l.readDeadline.set, l.writeDeadline.set = conn.SetReadDeadline, conn.SetWriteDeadline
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
	defer l.waiting.end()
	defer context.AfterFunc(l.returned.ctx, l.interruptIfIdle)()
	for r := first.WithContext(first.Context()); l.answer(r) && l.awaitRequest(); {
		if r = l.readSimpleRequest(first); r == nil {
			l.conn.rewind(l.unparsed)
			isReturned = l.returned.give(l.conn)
			return
		}
	}
}

// answer reports whether the connection can take another request.
func (l *loop) answer(r *http.Request) bool {
	now := time.Now()
	if int64(l.in.Buffered()) < r.ContentLength {
		l.readDeadline.start(now, l.server.ReadTimeout)
	}
	l.writeDeadline.start(now, l.server.WriteTimeout)
	l.body = body{in: l.in, left: r.ContentLength}
	r.Body = &l.body
	if slices.Contains(l.WaitingPaths, r.RequestURI) {
		end := l.writeDeadline.at.Add(-l.server.WriteTimeout / 100) // leaves time to send the error
		r = r.WithContext(l.waiting.until(r.Context(), end))
	}
	w := responsePool.Get().(*response)
	defer w.release()
	l.Handler.ServeHTTP(w, r)
	_, err := l.in.Discard(int(l.body.left))
	goesOn := err == nil && l.returned.ctx.Err() == nil
	if !goesOn {
		w.header.Set("Connection", "close")
	}
	return w.send(l.conn, now) == nil && goesOn
}

// awaitRequest returns false if the connection ends, stays idle for too long, or the server stops.
func (l *loop) awaitRequest() bool {
	l.readDeadline.start(time.Now(), l.server.IdleTimeout)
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
// The request gets the context and the caller of first.
func (l *loop) readSimpleRequest(first *http.Request) *http.Request {
	if !l.last.hasSamePath(l.buffered()) {
		l.last, l.other = l.other, l.last
	}
	if l.last.advance(l.buffered()) && l.hasShortBody(l.last.request) {
		_, _ = l.in.Discard(len(l.last.head)) // cannot fail
		return l.last.request
	}
	l.unparsed = append(l.unparsed[:0], l.buffered()...)
	if !bytes.HasPrefix(l.unparsed, []byte("POST ")) || !bytes.Contains(l.unparsed, []byte("\r\n\r\n")) {
		return nil
	}
	r, err := http.ReadRequest(l.in)
	if err != nil || !l.isSimple(r) {
		return nil
	}
	r = r.WithContext(first.Context())
	r.TLS, r.RemoteAddr = first.TLS, first.RemoteAddr
	l.last.remember(r, l.unparsed[:len(l.unparsed)-l.in.Buffered()])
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
