package identity

import (
	"crypto/tls"
	"io"
	"net"
	"slices"
	"strings"
	"testing"
	"time"
)

// refusingServer handles one connection at a time, on the test's goroutine.
type refusingServer struct {
	*network
	creds    *Credentials
	listener net.Listener
	deadline time.Time
	refusals []Refusal
}

func newRefusingServer(t *testing.T) *refusingServer {
	t.Helper()
	s := &refusingServer{network: newNetwork(t)}
	s.creds = s.credentials("n1")
	tcp, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	limited := s.creds.Listen(tcp, 64)
	WatchRefusals(limited, func(r Refusal) { s.refusals = append(s.refusals, r) })
	s.listener = NewTLSListener(limited, s.creds.ServerTLS("the API"))
	t.Cleanup(func() { s.listener.Close() })
	return s
}

// serve returns after the handshake with a caller. A successful connection stays open.
func (s *refusingServer) serve(call func(net.Conn)) {
	raw, err := net.Dial("tcp", s.listener.Addr().String())
	if err != nil {
		s.t.Fatal(err)
	}
	done := make(chan struct{})
	go func() { defer close(done); call(raw) }()
	s.t.Cleanup(func() { raw.Close(); <-done })
	conn, err := s.listener.Accept()
	if err != nil {
		s.t.Fatal(err)
	}
	s.t.Cleanup(func() { conn.Close() })
	_ = conn.SetDeadline(s.deadline)
	if conn.(*tls.Conn).Handshake() != nil {
		conn.Close()
	}
}

func (s *refusingServer) serveTLS(version uint16, certificate *tls.Certificate) {
	config := &tls.Config{ServerName: "127.0.0.1", RootCAs: s.creds.current.Load().CAs, MaxVersion: version,
		GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return certificate, nil }}
	s.serve(func(raw net.Conn) { _ = tls.Client(raw, config).Handshake() })
}

func (n *network) checkoutCertificate(role string, issuedAt time.Time) *tls.Certificate {
	cert, key, err := n.ca.Issue(Identity{Network: "net", Institution: "member", Role: role, Name: "checkout"}, []string{"127.0.0.1"}, issuedAt)
	if err != nil {
		n.t.Fatal(err)
	}
	pair, err := tls.X509KeyPair(cert, key)
	if err != nil {
		n.t.Fatal(err)
	}
	return &pair
}

func TestFailedHandshakeIsReportedOnceWithItsCause(t *testing.T) {
	s, now := newRefusingServer(t), time.Now()
	want := func(cause RefusalCause, caller string) {
		t.Helper()
		if got := s.refusals; len(got) != 1 || got[0].Cause != cause || !strings.Contains(got[0].Caller, caller) || got[0].Address == nil {
			t.Errorf("got %v, want only %s of %q", got, cause, caller)
		}
		s.refusals = nil
	}
	valid := s.checkoutCertificate(RoleNode, now)
	s.creds.LimitConnections(1)
	s.serve(func(raw net.Conn) { raw.Close() })
	s.serveTLS(tls.VersionTLS13, valid)
	if len(s.refusals) > 0 {
		t.Fatalf("a TCP probe and a valid caller: got %v", s.refusals)
	}
	s.serveTLS(tls.VersionTLS13, valid)
	want(RefusedCertificateLimit, "checkout")
	s.creds.Revoke(revokedSet(valid.Leaf))
	s.serveTLS(tls.VersionTLS13, valid)
	want(RefusedRevoked, "checkout")
	s.serveTLS(tls.VersionTLS13, s.checkoutCertificate(RoleNode, now.AddDate(-20, 0, 0)))
	want(RefusedExpired, "checkout")
	s.serveTLS(tls.VersionTLS13, newNetwork(t).checkoutCertificate(RoleNode, now))
	want(RefusedUntrusted, "checkout")
	s.serveTLS(tls.VersionTLS13, s.checkoutCertificate(RoleMember, now))
	want(RefusedRole, "checkout")
	s.serveTLS(tls.VersionTLS13, &tls.Certificate{})
	want(RefusedHandshake, "")
	s.serveTLS(tls.VersionTLS12, valid)
	want(RefusedTLSVersion, "")
	s.serve(func(raw net.Conn) { _, _ = io.WriteString(raw, "GET / HTTP/1.1\r\n") })
	want(RefusedNotTLS, "")
	s.deadline = time.Unix(1, 0)
	s.serve(func(net.Conn) {})
	want(RefusedTimeout, "")
}

func TestRefusalsAtTheLimitsAreReported(t *testing.T) {
	var group ListenerGroup
	var causes []RefusalCause
	m := newGroupMember(&group)
	WatchRefusals(m.listener, func(r Refusal) { causes = append(causes, r.Cause) })
	unidentified, _ := net.Pipe()
	m.listener.add(unidentified)
	m.connect(100) // evicts the unidentified connection
	m.connect(1)
	group.SetLimit(99) // evicts the newest connection
	m.connect(1)
	if want := []RefusalCause{RefusedListenerLimit, RefusedListenerLimit, RefusedDescriptors, RefusedDescriptors}; !slices.Equal(causes, want) {
		t.Errorf("got %v, want %v", causes, want)
	}
}
