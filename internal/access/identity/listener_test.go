package identity

import (
	"crypto/tls"
	"net"
	"testing"
)

// openIdleConnections opens connections that send nothing.
func openIdleConnections(t *testing.T, address string, count int) []net.Conn {
	t.Helper()
	var conns []net.Conn
	for range count {
		conn, err := net.Dial("tcp", address)
		if err != nil {
			t.Fatal(err)
		}
		conns = append(conns, conn)
	}
	t.Cleanup(func() {
		for _, conn := range conns {
			conn.Close()
		}
	})
	return conns
}

func TestUnidentifiedConnectionsAreEvicted(t *testing.T) {
	testNet := newNetwork(t)
	server, client := testNet.credentials("n2"), testNet.credentials("n1")
	echoServer := startEchoServer(t, server)
	openConn, _, _ := echoServer.mustDial(client)
	openIdleConnections(t, echoServer.address, 200)
	echoServer.mustDial(client)
	if err := ping(openConn); err != nil {
		t.Errorf("an authenticated connection was evicted by unauthenticated ones: %v", err)
	}
}

func TestNewConnectionIsClosedAtLimit(t *testing.T) {
	testNet := newNetwork(t)
	server, client := testNet.credentials("n2"), testNet.credentials("n1")
	echoServer := startEchoServer(t, server)
	var first *tls.Conn
	for range 64 {
		conn, _, _ := echoServer.mustDial(client)
		if first == nil {
			first = conn
		}
	}
	if _, err := echoServer.dial(client); err == nil {
		t.Error("a connection above the limit was accepted")
	}
	if err := ping(first); err != nil {
		t.Errorf("an authenticated connection was evicted by a new one: %v", err)
	}
}
