//go:build guides

package node

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"os"
	"runtime"
	"testing"
	"time"

	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/internal/testkit/await"
	"github.com/risknet/risknet/node/base/config"
)

// The API port and the HTTP port each get 5,000 idle connections. The node must use little memory for
// them, and close those that never send anything. It must also limit the connections per certificate.
func TestIdleConnectionsCostLittleMemory(t *testing.T) {
	n := newStoppedNode(t)
	n.cfg, n.health, n.closing = config.Default(), newHealth(), make(chan struct{})
	n.metrics = n.newMetrics()
	n.creds.LimitConnections(n.cfg.Limits.ConnectionsEach)
	clientCreds := n.credentials("n2")
	var leftOpen []net.Conn
	for _, c := range []struct {
		name  string
		at    *net.Listener
		serve func(context.Context) error
		hello string
	}{
		{"api", &n.listeners.api, n.serveAPI, "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\x00\x00\x00\x04\x00\x00\x00\x00\x00"},
		{"http", &n.listeners.http, n.serveHTTP, "GET /livez HTTP/1.1\r\nHost: n1\r\n\r\n"},
	} {
		tcp, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		*c.at = n.creds.Listen(tcp, n.cfg.Limits.Connections)
		ctx, stop := context.WithCancel(t.Context())
		done := make(chan error, 1)
		go func() { done <- c.serve(ctx) }()
		before := heapSize()
		anonymous := openIdleConnections(t, tcp.Addr().String(), 5000)
		authenticated := openAuthenticatedConnections(t, clientCreds, tcp.Addr().String(), c.hello)
		grown := heapSize() - before
		t.Logf("%s: %d anonymous and %d authenticated connections take %d KiB, both ends together", c.name, len(anonymous), len(authenticated), grown>>10)
		if grown > 64<<20 || len(authenticated) != n.cfg.Limits.ConnectionsEach {
			t.Errorf("%s: the heap has grown by %d MiB; one certificate has %d connections", c.name, grown>>20, len(authenticated))
		}
		leftOpen = append(leftOpen, anonymous[len(anonymous)-1])
		for _, conn := range append(authenticated, anonymous[:len(anonymous)-1]...) {
			conn.Close()
		}
		defer func() {
			stop()
			if err := <-done; err != nil {
				t.Errorf("%s: %v", c.name, err)
			}
		}()
	}
	for _, conn := range leftOpen {
		_ = conn.SetReadDeadline(time.Now().Add(await.Patience))
		if _, err := io.Copy(io.Discard, conn); errors.Is(err, os.ErrDeadlineExceeded) {
			t.Errorf("%s: the node did not close an idle connection", conn.RemoteAddr())
		}
	}
}

// openAuthenticatedConnections opens TLS connections that send hello and then nothing, until one is refused.
func openAuthenticatedConnections(t *testing.T, creds *identity.Credentials, address, hello string) (conns []net.Conn) {
	t.Helper()
	for range 1000 {
		raw, err := net.Dial("tcp", address)
		if err != nil {
			t.Fatal(err)
		}
		config := creds.ClientTLS(raw)
		config.ServerName, config.NextProtos = "127.0.0.1", []string{"h2"}
		conn := tls.Client(raw, config)
		_ = conn.SetDeadline(time.Now().Add(await.Patience)) // a refused connection is closed at once
		_, err = conn.Write([]byte(hello))
		if err == nil {
			_, err = conn.Read(make([]byte, 9))
		}
		if err != nil {
			conn.Close()
			return conns
		}
		conns = append(conns, conn)
	}
	return conns
}

func heapSize() int64 {
	runtime.GC()
	var stats runtime.MemStats
	runtime.ReadMemStats(&stats)
	return int64(stats.HeapAlloc)
}
