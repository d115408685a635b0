// Package socketwait tells how long received data has waited before the program read it. An overloaded server's requests
// wait in the kernel's socket buffers and in Go's run queue, where the server cannot count them. So this package asks
// the kernel when it received the data. That works for TCP on Linux; elsewhere, nothing seems to wait.
// It also tells whether the sender has closed the connection meanwhile.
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

// NewContext returns a context for the requests of a connection, which may be inside a [Wrapper]. [Waited] requires a
// connection from [Listen].
func NewContext(ctx context.Context, conn net.Conn) context.Context {
	if wrapper, ok := conn.(Wrapper); ok {
		return NewContext(ctx, wrapper.NetConn())
	}
	return context.WithValue(ctx, contextKey{}, conn)
}

// Waited returns the time since the kernel received the data that the context's connection read last.
func Waited(ctx context.Context) (waited time.Duration, isKnown bool) {
	conn, ok := ctx.Value(contextKey{}).(timedConn)
	if !ok {
		return 0, false
	}
	at := conn.lastArrival().Load()
	return time.Duration(time.Now().UnixNano() - at), at != 0
}
