// Package socketwait tells how long received data has waited before the program read it. An overloaded server's requests
// wait in the kernel's socket buffers and in Go's run queue, where the server cannot count them. So this package asks
// the kernel when it received the data. That works for TCP on Linux; elsewhere, nothing seems to wait.
package socketwait

import (
	"context"
	"net"
	"sync/atomic"
	"time"
)

// Listen returns a listener whose connections record when their data arrives.
func Listen(l net.Listener) net.Listener { return listener{l} }

type listener struct{ net.Listener }

func (l listener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	if tcp, ok := conn.(*net.TCPConn); ok && err == nil {
		return withTimestamps(tcp), nil
	}
	return conn, err
}

// timestamp is when the kernel received the data that a connection read last, in Unix nanoseconds. It is zero if the
// kernel has not said.
type timestamp struct{ atomic.Int64 }

type contextKey struct{}

type timedConn interface{ lastArrival() *timestamp }

// Wrapper is a connection around another one, such as that of package tls.
type Wrapper interface{ NetConn() net.Conn }

// NewContext returns a context for the requests of a connection from [Listen], which may be inside a [Wrapper].
func NewContext(ctx context.Context, conn net.Conn) context.Context {
	for {
		switch c := conn.(type) {
		case timedConn:
			return context.WithValue(ctx, contextKey{}, c.lastArrival())
		case Wrapper:
			conn = c.NetConn()
		default:
			return ctx
		}
	}
}

// Waited returns the time since the kernel received the data that the context's connection read last.
func Waited(ctx context.Context) (waited time.Duration, isKnown bool) {
	last, ok := ctx.Value(contextKey{}).(*timestamp)
	if !ok {
		return 0, false
	}
	at := last.Load()
	return time.Duration(time.Now().UnixNano() - at), at != 0
}
