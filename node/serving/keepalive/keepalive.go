package keepalive

import (
	"context"
	"net"
	"net/http"
	"slices"
	"sync"

	"golang.org/x/net/http/httpguts"
)

// Route describes the simple requests.
type Route struct {
	Paths        []string     // to which they are posted
	WaitingPaths []string     // like Paths, but the request's context ends after the server's write timeout
	Handler      http.Handler // the one that the server's handler chooses for these paths
	MaxBodyBytes int64        // at most 256 KiB, which is as much as a server reads for a handler that has not
}

// Serve is like server.Serve, for a listener from package tls. The server needs all of its timeouts.
func Serve(server *http.Server, listener net.Listener, route Route) error {
	ctx, stop := context.WithCancel(context.Background())
	returned := &returnedConns{address: listener.Addr(), conns: make(chan net.Conn), ctx: ctx, stop: stop}
	server.Handler = &dispatcher{Route: route, server: server, ordinary: server.Handler, returned: returned}
	var second sync.WaitGroup
	defer second.Wait()
	defer stop()
	second.Go(func() { _ = server.Serve(returned) }) // it fails only once it is closed
	return server.Serve(listener)
}

// dispatcher starts a loop at a simple request.
type dispatcher struct {
	Route
	server   *http.Server
	ordinary http.Handler // for requests that are not simple
	returned *returnedConns
}

func (d *dispatcher) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if !d.isSimple(r) {
		d.ordinary.ServeHTTP(w, r)
		return
	}
	taken, buffers, err := http.NewResponseController(w).Hijack()
	if err != nil {
		panic(http.ErrAbortHandler) // the connection is broken
	}
	newLoop(d, taken, buffers.Reader).run(r)
}

// isSimple reports whether a server would do nothing for a request but call its handler, and keep the connection.
func (d *dispatcher) isSimple(r *http.Request) bool {
	hasPath := slices.Contains(d.Paths, r.RequestURI) || slices.Contains(d.WaitingPaths, r.RequestURI)
	if r.Method != http.MethodPost || !hasPath || r.Proto != "HTTP/1.1" || r.Close {
		return false
	}
	if !d.hasShortBody(r) || r.Host == "" || !httpguts.ValidHostHeader(r.Host) {
		return false
	}
	for name := range r.Header {
		if name == "Expect" || !httpguts.ValidHeaderFieldName(name) {
			return false
		}
	}
	return true
}

func (d *dispatcher) hasShortBody(r *http.Request) bool {
	return r.ContentLength > 0 && r.ContentLength <= d.MaxBodyBytes
}

// returnedConns is the listener from which the server gets its connections back. Its context ends when the server stops.
type returnedConns struct {
	address net.Addr
	conns   chan net.Conn
	ctx     context.Context
	stop    context.CancelFunc
}

// give returns false if the server has stopped.
func (l *returnedConns) give(conn net.Conn) bool {
	select {
	case l.conns <- conn:
		return true
	case <-l.ctx.Done():
		return false
	}
}

func (l *returnedConns) Accept() (net.Conn, error) {
	select {
	case conn := <-l.conns:
		return conn, nil
	case <-l.ctx.Done():
		return nil, net.ErrClosed
	}
}

func (l *returnedConns) Addr() net.Addr { return l.address }

func (l *returnedConns) Close() error {
	l.stop()
	return nil
}
