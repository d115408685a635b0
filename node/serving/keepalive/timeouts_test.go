package keepalive

import (
	"bufio"
	"context"
	"crypto/tls"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// watchedConn reports when it is closed.
type watchedConn struct {
	net.Conn
	onClose func()
}

func (c watchedConn) Close() error {
	c.onClose()
	return c.Conn.Close()
}

// servePipe serves one connection in memory, so that time can be fake. closed is closed along with the server's end.
func servePipe(t *testing.T, server *http.Server) (c *caller, closed <-chan struct{}) {
	near, far := net.Pipe()
	open, onClose := context.WithCancel(t.Context())
	ctx, stop := context.WithCancel(t.Context())
	listener := &returnedConns{address: far.LocalAddr(), conns: make(chan net.Conn), ctx: ctx, stop: stop}
	server.Handler = &testServer{}
	go func() { _ = Serve(server, listener, testRoute(server.Handler)) }()
	t.Cleanup(func() { _, _ = near.Close(), server.Close() })
	listener.give(tls.Server(watchedConn{far, onClose}, newServerTLS(t)))
	conn := tls.Client(near, &tls.Config{InsecureSkipVerify: true})
	return &caller{conn, bufio.NewReader(conn)}, open.Done()
}

func TestLoopKeepsTheTimeouts(t *testing.T) {
	const header, read, write, idle = 5 * time.Second, 10 * time.Second, 70 * time.Second, 2 * time.Minute
	const closeAlert = 5 * time.Second // how long package tls tries to announce the end
	for name, test := range map[string]struct {
		sent         string
		stopsReading bool
		responses    int
		want         time.Duration
	}{
		"idle":            {want: idle},
		"slow header":     {sent: simpleHead, want: header},
		"slow body":       {sent: simpleHead + "\r\n{", responses: 1, want: read},
		"unread response": {sent: simple, stopsReading: true, want: write + closeAlert},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c, closed := servePipe(t, &http.Server{ReadHeaderTimeout: header, ReadTimeout: read, WriteTimeout: write, IdleTimeout: idle})
				for _, pause := range []time.Duration{0, 0, time.Second, idle - 1, time.Millisecond, idle - 1, time.Millisecond} {
					time.Sleep(pause)
					c.send(simple)
					if _, err := c.read(); err != nil {
						t.Fatalf("after a pause of %s: %v", pause, err)
					}
				}
				started := time.Now()
				c.send(test.sent)
				if !test.stopsReading {
					if got, _ := io.ReadAll(c.in); strings.Count(string(got), "HTTP/1.1 ") != test.responses {
						t.Errorf("got %q, want %d responses", got, test.responses)
					}
				}
				<-closed
				if took := time.Since(started); took < test.want || took > test.want*101/100 {
					t.Errorf("the connection was closed after %s, want %s", took, test.want)
				}
			})
		})
	}
}

func TestWaitingRequestEndsAtTheWriteTimeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const write = 40 * time.Second
		c, _ := servePipe(t, &http.Server{ReadHeaderTimeout: time.Second, ReadTimeout: time.Second, WriteTimeout: write, IdleTimeout: time.Minute})
		for range 3 { // the third request reuses the second
			started := time.Now()
			c.send("POST /outcome HTTP/1.1\r\nHost: node\r\nAwait-Deadline: 1\r\nContent-Length: 2\r\n\r\n{}")
			if _, err := c.read(); err != nil || time.Since(started) != write {
				t.Fatalf("the request ended after %s, want %s (%v)", time.Since(started), write, err)
			}
		}
	})
}
