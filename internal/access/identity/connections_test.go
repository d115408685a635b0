package identity

import (
	"crypto/x509"
	"errors"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/risknet/risknet/internal/testkit/await"
)

func revokedSet(certs ...*x509.Certificate) map[Fingerprint]bool {
	set := map[Fingerprint]bool{}
	for _, cert := range certs {
		set[FingerprintOf(cert)] = true
	}
	return set
}

func requireClosed(t *testing.T, conn net.Conn) {
	t.Helper()
	if err := ping(conn); err == nil {
		t.Error("a connection of a revoked certificate is still open")
	}
}

func TestRevokedCertificateIsRefused(t *testing.T) {
	testNet := newNetwork(t)
	server, client, other := testNet.credentials("n2"), testNet.credentials("n1"), testNet.credentials("n3")
	echoServer := startEchoServer(t, server)
	openConn, _, cert := echoServer.mustDial(client)
	otherConn, _, _ := echoServer.mustDial(other)
	if count := server.Revoke(revokedSet(cert)); count != 1 {
		t.Errorf("%d connections were closed, want 1", count)
	}
	requireClosed(t, openConn)
	if err := ping(otherConn); err != nil {
		t.Errorf("the connection of another certificate was closed: %v", err)
	}
	if _, err := echoServer.dial(client); err == nil {
		t.Error("a revoked certificate was accepted")
	}
	testNet.renew(client, testNet.ca, client.Identity, time.Now())
	reload(t, client)
	echoServer.mustDial(client)
}

func TestDialRefusesRevokedCertificate(t *testing.T) {
	testNet := newNetwork(t)
	server, client := testNet.credentials("n2"), testNet.credentials("n1")
	echoServer := startEchoServer(t, server)
	openConn, serverCert, _ := echoServer.mustDial(client)
	if count := client.Revoke(revokedSet(serverCert)); count != 1 {
		t.Errorf("%d connections were closed, want 1", count)
	}
	requireClosed(t, openConn)
	if _, err := echoServer.dial(client); !errors.Is(err, errRevoked) {
		t.Errorf("dialling a server with a revoked certificate: got %v, want errRevoked", err)
	}
}

// A connection that is closed during its handshake must not stay in the registry.
func TestClosedConnectionLeavesRegistry(t *testing.T) {
	testNet := newNetwork(t)
	r := &connRegistry{limit: 1}
	conn1, conn2 := net.Pipe()
	defer conn2.Close()
	released := 0
	conn := r.trackAccepted(conn1, func() { released++ })
	_ = conn.Close()
	if err := r.register(conn, testNet.credentials("n1").Leaf(), nil); err != nil || len(r.open) != 0 || len(r.inbound) != 0 {
		t.Errorf("a closed connection was registered: %v, %d open, %d inbound", err, len(r.open), len(r.inbound))
	}
	_ = conn.Close()
	if released != 1 {
		t.Errorf("the connection's slot was released %d times, want 1", released)
	}
}

func TestConnectionsOfOneCertificateAreLimited(t *testing.T) {
	testNet := newNetwork(t)
	server, busyClient, other := testNet.credentials("n2"), testNet.credentials("n1"), testNet.credentials("n3")
	server.LimitConnections(3)
	echoServer := startEchoServer(t, server)
	first, _, _ := echoServer.mustDial(busyClient)
	echoServer.mustDial(busyClient)
	echoServer.mustDial(busyClient)
	if _, err := echoServer.dial(busyClient); err == nil {
		t.Error("a connection above the limit per certificate was accepted")
	}
	echoServer.mustDial(other)
	_ = first.Close()
	await.Condition(t, "the slot of the closed connection is free", func() bool {
		_, err := echoServer.dial(busyClient)
		return err == nil
	})
}

func TestListenerRefusesOtherRoles(t *testing.T) {
	roles := []string{RoleHub, RoleNode}
	for role, isAllowed := range map[string]bool{RoleNode: true, RoleHub: true, RoleMember: false, "inviter": false} {
		err := validateRole(Identity{Institution: "acme", Role: role}, "the API", roles)
		if isAllowed != (err == nil) {
			t.Errorf("role %s: got error %v, want the opposite outcome", role, err)
		}
		if want := `role "` + role + `" of acme may not use the API; allowed roles: hub, node`; err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %s", role, err, want)
		}
	}
}
