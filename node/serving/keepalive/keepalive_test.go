package keepalive

import (
	"bufio"
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"
)

const (
	simple      = "POST /check HTTP/1.1\r\nHost: node\r\nContent-Length: 2\r\n\r\n{}"
	simpleHead  = "POST /check HTTP/1.1\r\nHost: node\r\nContent-Length: 2\r\n"
	other       = "GET /other HTTP/1.1\r\nHost: node\r\n\r\n"
	longTimeout = time.Minute
)

// testServer describes each request in its response. Headers make it ignore the body, say that it waits for it, or panic.
type testServer struct {
	http.Server
	address  string
	inLoop   atomic.Int32 // requests that a loop has served
	awaiting chan struct{}
}

func (s *testServer) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if _, isInLoop := w.(*response); isInLoop {
		s.inLoop.Add(1)
	}
	w.Header().Set("Content-Type", "text/plain")
	switch {
	case r.Header.Get("Refuse") != "":
		http.Error(w, "refused", http.StatusForbidden)
	case r.Header.Get("Panic") != "":
		panic("on purpose")
	case r.Header.Get("Await-Deadline") != "":
		<-r.Context().Done()
	default:
		if r.Header.Get("Wait") != "" {
			s.awaiting <- struct{}{}
		}
		body, err := io.ReadAll(r.Body)
		fmt.Fprintln(w, r.Method, r.URL, r.Host, r.Header, r.TLS != nil, r.RemoteAddr != "", r.Context().Err(), string(body), err != nil)
	}
}

func testRoute(handler http.Handler) Route {
	return Route{Paths: []string{"/check", "/batch"}, WaitingPaths: []string{"/outcome"}, Handler: handler, MaxBodyBytes: 10_000}
}

func newServerTLS(tb testing.TB) *tls.Config {
	tb.Helper()
	public, private, _ := ed25519.GenerateKey(nil)
	certificate, err := x509.CreateCertificate(rand.Reader, &x509.Certificate{}, &x509.Certificate{}, public, private)
	if err != nil {
		tb.Fatal(err)
	}
	return &tls.Config{SessionTicketsDisabled: true, Certificates: []tls.Certificate{{Certificate: [][]byte{certificate}, PrivateKey: private}}}
}

func startServer(tb testing.TB, hasLoops bool) *testServer {
	tb.Helper()
	listener, err := tls.Listen("tcp", "127.0.0.1:0", newServerTLS(tb))
	if err != nil {
		tb.Fatal(err)
	}
	s := &testServer{address: listener.Addr().String(), awaiting: make(chan struct{})}
	s.Handler, s.ErrorLog, s.MaxHeaderBytes = s, log.New(io.Discard, "", 0), 16<<10
	s.ReadHeaderTimeout, s.ReadTimeout, s.WriteTimeout, s.IdleTimeout = longTimeout, longTimeout, longTimeout, longTimeout
	go func() {
		if hasLoops {
			_ = Serve(&s.Server, listener, testRoute(s))
		} else {
			_ = s.Serve(listener)
		}
	}()
	tb.Cleanup(func() { _ = s.Close() })
	return s
}

type caller struct {
	*tls.Conn
	in *bufio.Reader
}

// dial returns a connection on which a simple request has been answered.
func (s *testServer) dial(t *testing.T) *caller {
	t.Helper()
	conn, err := tls.Dial("tcp", s.address, &tls.Config{InsecureSkipVerify: true, CurvePreferences: []tls.CurveID{tls.X25519}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	_ = conn.SetDeadline(time.Now().Add(longTimeout / 2))
	c := &caller{conn, bufio.NewReader(conn)}
	c.send(simple)
	if got, err := c.read(); err != nil || !strings.HasPrefix(got, "200") {
		t.Fatalf("got %q, %v", got, err)
	}
	return c
}

// send writes each part in a record of its own.
func (c *caller) send(parts ...string) {
	for _, part := range parts {
		_, _ = io.WriteString(c, part) // the server may have closed the connection
	}
}

func (c *caller) read() (string, error) {
	r, err := http.ReadResponse(c.in, nil)
	if err != nil {
		return "", err
	}
	defer r.Body.Close()
	body, err := io.ReadAll(r.Body)
	return fmt.Sprint(r.StatusCode, r.Header.Get("Content-Type"), r.Header.Get("Date") != "", string(body)), err
}

// readToEnd returns the responses until the server closes the connection.
func (c *caller) readToEnd(t *testing.T) (responses []string) {
	t.Helper()
	for {
		text, err := c.read()
		if timeout, ok := err.(net.Error); ok && timeout.Timeout() { //nolint:errorlint // it is not wrapped
			t.Fatal("the server keeps the connection open")
		}
		if err != nil {
			return responses
		}
		responses = append(responses, text)
	}
}

func FuzzLoopAnswersLikeAServer(f *testing.F) {
	for _, stream := range []string{
		simple + simple, simple + other + simple + other, simple + "\r\n" + other, "\r\n\r\n\r\n" + simple, "nonsense\r\n\r\n",
		simpleHead + "Refuse: 1\r\n\r\n{}" + simple,
		simpleHead + "Panic: 1\r\n\r\n{}" + simple,
		simpleHead + "Connection: close\r\n\r\n{}",
		simpleHead + "Expect: 100-continue\r\n\r\n{}" + simple,
		simpleHead + "Expect: more\r\n\r\n{}",
		simpleHead + "Transfer-Encoding: chunked\r\n\r\n2\r\n{}\r\n0\r\n\r\n" + simple,
		simpleHead + "Content-Length: 3\r\n\r\n{}",
		simpleHead + "Host: second\r\n\r\n{}",
		simpleHead + "Name : value\r\n\r\n{}",
		simpleHead + "Name: \x01\r\n\r\n{}",
		simpleHead + "Name: a\r\n b\n\n{}" + simple,
		simpleHead + "Name: " + strings.Repeat("x", 5000) + "\r\n\r\n{}" + simple,
		simpleHead + "\r\n{",
		strings.Replace(simple, "check", "batch", 1) + simple,
		strings.Replace(simple, ": 2", ": 0", 1),
		strings.Replace(simple, "Host: node\r\n", "", 1),
		strings.Replace(simple, "node", "no de", 1),
		strings.Replace(simple, "1.1", "1.0", 1),
		strings.Replace(simple, ": 2", ": 9002", 1) + strings.Repeat(" ", 9000) + simple,
		strings.Replace(simple, ": 2", ": 11002", 1) + strings.Repeat(" ", 11_000) + simple,
	} {
		f.Add(stream, uint16(0))
		f.Add(simple+stream, uint16(0)) // the loop has a request to reuse
		f.Add(stream, uint16(len(simpleHead)-5))
	}
	plain, withLoops := startServer(f, false), startServer(f, true)
	f.Fuzz(func(t *testing.T, stream string, cut uint16) {
		if strings.Contains(strings.ToLower(stream), "wait") || len(stream) > 12_000 {
			t.Skip()
		}
		converse := func(s *testServer) (responses []string) {
			c, middle := s.dial(t), min(int(cut), len(stream))
			c.send(stream[:middle], stream[middle:])
			_ = c.CloseWrite()
			for _, text := range c.readToEnd(t) { // only a server notices that the caller has ended
				responses = append(responses, strings.Replace(text, context.Canceled.Error(), "<nil>", 1))
			}
			return responses
		}
		if got, want := converse(withLoops), converse(plain); !slices.Equal(got, want) {
			t.Errorf("%q:\n got %q\nwant %q", stream, got, want)
		}
	})
}

func TestLoopResumesAfterOtherRequests(t *testing.T) {
	s := startServer(t, true)
	c := s.dial(t)
	for _, parts := range [][]string{{simple}, {other}, {simpleHead + "\r\n", "{}"}, {other}, {other}, {simple}} {
		c.send(parts...)
		if got, err := c.read(); err != nil || !strings.Contains(got, "true true <nil>") {
			t.Fatalf("%q: got %q, %v", parts, got, err)
		}
	}
	if got := s.inLoop.Load(); got != 4 {
		t.Errorf("a loop has served %d of 4 simple requests", got)
	}
}

func TestShutdownClosesIdleConnectionsAndFinishesRequests(t *testing.T) {
	s := startServer(t, true)
	idle, busy := s.dial(t), s.dial(t)
	busy.send(simpleHead + "Wait: 1\r\n\r\n")
	<-s.awaiting
	if err := s.Shutdown(t.Context()); err != nil {
		t.Fatal(err)
	}
	if got := idle.readToEnd(t); len(got) != 0 {
		t.Errorf("the idle connection got %q", got)
	}
	busy.send("{}")
	if got := busy.readToEnd(t); len(got) != 1 || !strings.HasSuffix(got[0], "{} false\n") {
		t.Errorf("the running request got %q", got)
	}
}
