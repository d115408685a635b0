package identity

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io"
	"net"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/risknet/risknet/internal/testkit/await"
)

// network is a test CA that issues node certificates.
type network struct {
	t  testing.TB
	ca *Authority
}

func newNetwork(t testing.TB) *network {
	t.Helper()
	ca, err := NewAuthority("net", time.Now())
	if err != nil {
		t.Fatal(err)
	}
	return &network{t, ca}
}

func (n *network) credentials(name string) *Credentials {
	n.t.Helper()
	dir := n.t.TempDir()
	files := Files{CA: filepath.Join(dir, "ca.pem"), Certificate: filepath.Join(dir, "c.pem"), Key: filepath.Join(dir, "k.pem")}
	err := os.WriteFile(files.CA, n.ca.CertificatePEM(), 0o600)
	n.renew(&Credentials{files: files}, n.ca, Identity{Network: "net", Institution: "member", Role: RoleNode, Name: name}, time.Now())
	creds, loadErr := Load(files, func(Listener) []string { return []string{RoleNode} })
	if err := errors.Join(err, loadErr); err != nil {
		n.t.Fatal(err)
	}
	return creds
}

// renew overwrites a node's certificate and key files with newly issued ones.
func (n *network) renew(creds *Credentials, ca *Authority, id Identity, issuedAt time.Time) {
	n.t.Helper()
	cert, key, err := ca.Issue(id, []string{"127.0.0.1"}, issuedAt)
	err = errors.Join(err, os.WriteFile(creds.files.Certificate, cert, 0o600), os.WriteFile(creds.files.Key, key, 0o600))
	if err != nil {
		n.t.Fatal(err)
	}
}

func reload(t *testing.T, c *Credentials) {
	t.Helper()
	if changed, err := c.Reload(); !changed || err != nil {
		t.Fatalf("Reload() = %v, %v; want true, nil", changed, err)
	}
}

// echoTestServer is a TLS echo server for up to 64 connections. It records the certificates of its clients.
type echoTestServer struct {
	t           *testing.T
	address     string
	clientCerts chan *x509.Certificate
}

func startEchoServer(t *testing.T, creds *Credentials) *echoTestServer {
	t.Helper()
	tcp, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	e := &echoTestServer{t: t, address: tcp.Addr().String(), clientCerts: make(chan *x509.Certificate, 16)}
	l := tls.NewListener(creds.Listen(tcp, 64), creds.ServerTLS("the API"))
	done := make(chan struct{})
	go func() {
		defer close(done)
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			go e.serve(conn.(*tls.Conn))
		}
	}()
	t.Cleanup(func() { l.Close(); <-done })
	return e
}

func (e *echoTestServer) serve(conn *tls.Conn) {
	defer conn.Close()
	_ = conn.SetDeadline(time.Now().Add(await.Patience))
	if conn.Handshake() != nil {
		return
	}
	e.clientCerts <- conn.ConnectionState().PeerCertificates[0]
	_, _ = io.Copy(conn, conn)
}

// dial connects in the same way as a node.
func (e *echoTestServer) dial(caller *Credentials) (*tls.Conn, error) {
	raw, err := net.Dial("tcp", e.address)
	if err != nil {
		return nil, err
	}
	tracked := caller.TrackConnection(raw)
	config := caller.ClientTLS(tracked)
	config.ServerName = "127.0.0.1"
	conn := tls.Client(tracked, config)
	_ = conn.SetDeadline(time.Now().Add(await.Patience))
	if err := ping(conn); err != nil {
		return nil, errors.Join(err, conn.Close())
	}
	e.t.Cleanup(func() { conn.Close() })
	return conn, nil
}

// ping sends a byte and waits for its echo.
func ping(conn net.Conn) error {
	if _, err := conn.Write([]byte("x")); err != nil {
		return err
	}
	_, err := io.ReadFull(conn, make([]byte, 1))
	return err
}

// mustDial connects and returns the certificates that the server and the client presented.
func (e *echoTestServer) mustDial(caller *Credentials) (conn *tls.Conn, server, client *x509.Certificate) {
	e.t.Helper()
	conn, err := e.dial(caller)
	if err != nil {
		e.t.Fatal(err)
	}
	return conn, conn.ConnectionState().PeerCertificates[0], <-e.clientCerts
}
