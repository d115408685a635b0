package client_test

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/internal/testkit/await"
)

// writeCertificate writes a member certificate to the profile's files. It is valid for a year from
// issued.
func writeCertificate(t *testing.T, ca *identity.Authority, network string, issued time.Time, profile *client.Profile) {
	t.Helper()
	cert, key, err := ca.Issue(identity.Identity{Network: network, Institution: "acme", Role: identity.RoleMember, Name: "teller"}, nil, issued)
	err = errors.Join(err, os.WriteFile(profile.Certificate, cert, 0o600), os.WriteFile(profile.Key, key, 0o600))
	if err != nil {
		t.Fatal(err)
	}
}

func newAuthority(t *testing.T, network string, profile *client.Profile) *identity.Authority {
	t.Helper()
	ca, err := identity.NewAuthority(network, time.Now().AddDate(-2, 0, 0))
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	*profile = client.Profile{CA: writeTestFile(t, dir, "ca.pem", string(ca.CertificatePEM())), Certificate: dir + "/tls.pem", Key: dir + "/tls.key"}
	return ca
}

func serverTLS(t *testing.T, ca *identity.Authority, network string) *tls.Config {
	t.Helper()
	cert, key, err := ca.Issue(identity.Identity{Network: network, Institution: "hub", Role: identity.RoleNode, Name: "n1"}, []string{"127.0.0.1"}, time.Now())
	if err != nil {
		t.Fatal(err)
	}
	pair, err := tls.X509KeyPair(cert, key)
	if err != nil {
		t.Fatal(err)
	}
	return &tls.Config{Certificates: []tls.Certificate{pair}, ClientAuth: tls.RequireAnyClientCert}
}

func TestCheckCertificateReportsExpiry(t *testing.T) {
	now := time.Now()
	for name, c := range map[string]struct {
		issuedAt    time.Time
		want        string
		wantExpired bool
	}{
		"a new certificate":       {now, "", false},
		"expires in three weeks":  {now.AddDate(-1, 0, 21), "tls.pem ends at ", false},
		"expired yesterday":       {now.AddDate(-1, 0, -1), "tls.pem ended at ", true},
		"expires in 31 days":      {now.AddDate(-1, 0, 31), "", false},
		"expires in five minutes": {now.AddDate(-1, 0, 0).Add(5 * time.Minute), "tls.pem ends at ", false},
	} {
		t.Run(name, func(t *testing.T) {
			p := &client.Profile{}
			writeCertificate(t, newAuthority(t, "net", p), "net", c.issuedAt, p)
			err := p.CheckCertificate(now)
			certificateErr, ok := errors.AsType[*client.CertificateError](err)
			if ok != (c.want != "") || ok && (certificateErr.HasExpired != c.wantExpired || !strings.Contains(err.Error(), c.want)) {
				t.Errorf("got %v, want %q", err, c.want)
			}
			if ok {
				wantExpiryUnderBothNames(t, err, c.issuedAt.AddDate(1, 0, 0), c.wantExpired)
			}
		})
	}
}

// wantExpiryUnderBothNames fails unless err has its values under the names of v0.2.0 and of v0.3.0.
//
//nolint:staticcheck // the deprecated names are under test
func wantExpiryUnderBothNames(t *testing.T, err error, endsAt time.Time, hasExpired bool) {
	t.Helper()
	got, ok := errors.AsType[*client.CertificateError](err)
	if !ok {
		t.Fatalf("got %v, want a CertificateError", err)
	}
	if got.EndsAt.Unix() != endsAt.Unix() || got.HasExpired != hasExpired {
		t.Errorf("EndsAt and HasExpired are %v and %t, want %v and %t", got.EndsAt, got.HasExpired, endsAt, hasExpired)
	}
}

// A running program reports an expired certificate, and picks up the renewed file without a
// restart.
func TestRunningProgramUsesRenewedCertificate(t *testing.T) {
	p := &client.Profile{}
	ca := newAuthority(t, "net", p)
	issuedAt := time.Now().AddDate(-1, 0, -1)
	writeCertificate(t, ca, "net", issuedAt, p)
	config, err := p.TLS()
	if err != nil {
		t.Fatal(err)
	}
	node := serverTLS(t, ca, "net")
	if err := connectionError(t.Context(), config, node); err == nil || !strings.Contains(err.Error(), "profile: certificate: "+p.Certificate+" ended at") {
		t.Errorf("with the expired certificate: %v", err)
	}
	wantExpiryUnderBothNames(t, connectionError(t.Context(), config, node), issuedAt.AddDate(1, 0, 0), true)
	writeCertificate(t, ca, "net", time.Now(), p)
	if err := os.Chtimes(p.Certificate, time.Time{}, time.Now().Add(time.Minute)); err != nil { // make sure that the change is detected
		t.Fatal(err)
	}
	if err := connectionError(t.Context(), config, node); err != nil {
		t.Errorf("with the new certificate: %v", err)
	}
}

func TestWrongNetworkError(t *testing.T) {
	p, other := &client.Profile{}, &client.Profile{}
	writeCertificate(t, newAuthority(t, "north", p), "north", time.Now(), p)
	for network, want := range map[string]string{
		"south": ` is a node of another network, "south", but this profile is for "north"; correct the address`,
		"north": ` is a node of another network that is also called "north"`,
	} {
		p.Endpoint = listenForHandshakes(t, serverTLS(t, newAuthority(t, network, other), network))
		c, err := client.Dial(p, "")
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		client.GiveUpAfter(t, time.Hour)
		ctx := await.Context(t)
		if _, err := c.Network(ctx); err == nil || !strings.HasPrefix(err.Error(), "profile: "+p.Endpoint+want) {
			t.Errorf("got %v, want %s", err, want)
		}
		if ctx.Err() != nil {
			t.Error("the client retried a permanent failure")
		}
	}
}

// A certificate problem is reported immediately, without retries.
func TestInvalidCertificateError(t *testing.T) {
	now := time.Now()
	for name, c := range map[string]struct {
		issuedAt, nodeIssuedAt time.Time // issue times of the client's and node's certificates
		hosts                  []string
		changeServer           func(*tls.Config)
		want                   string
	}{
		"the hub has revoked the certificate": {now, now, nil, func(c *tls.Config) {
			c.VerifyConnection = func(tls.ConnectionState) error { return errors.New("revoked") }
		}, "profile: certificate: ADDRESS rejected CERTIFICATE: the certificate was revoked"},
		"the node knows another CA": {now, now, nil, func(c *tls.Config) { c.ClientCAs = newPKI(t).pool },
			"profile: certificate: ADDRESS rejected CERTIFICATE: the node does not trust the issuing CA"},
		"the node's clock is wrong": {now, now, nil, func(c *tls.Config) { c.Time = func() time.Time { return now.AddDate(3, 0, 0) } },
			"profile: certificate: ADDRESS rejected CERTIFICATE as not valid at this time"},
		"the client's certificate has expired":          {now.AddDate(-2, 0, 0), now, nil, nil, "profile: certificate: CERTIFICATE ended at "},
		"the node's certificate has expired":            {now, now.AddDate(-2, 0, 0), nil, nil, "endpoint: the certificate of ADDRESS is valid from "},
		"the node's certificate is for another machine": {now, now, []string{"n2.example"}, nil, "endpoint: the certificate of ADDRESS is valid only for n2.example"},
	} {
		t.Run(name, func(t *testing.T) {
			p := &client.Profile{}
			ca := newAuthority(t, "net", p)
			writeCertificate(t, ca, "net", c.issuedAt, p)
			config := serverTLS(t, ca, "net")
			config.ClientAuth, config.ClientCAs, config.NextProtos = tls.RequireAndVerifyClientCert, x509.NewCertPool(), []string{"h2"}
			config.ClientCAs.AppendCertsFromPEM(ca.CertificatePEM())
			cert, key, err := ca.Issue(identity.Identity{Network: "net", Institution: "hub", Role: identity.RoleNode, Name: "n1"}, append(c.hosts, "127.0.0.1")[:1], c.nodeIssuedAt)
			if err != nil {
				t.Fatal(err)
			}
			if config.Certificates[0], err = tls.X509KeyPair(cert, key); err != nil {
				t.Fatal(err)
			}
			if c.changeServer != nil {
				c.changeServer(config)
			}
			p.Endpoint = listenForHandshakes(t, config)
			node, err := client.Dial(p, "")
			if err != nil {
				t.Fatal(err)
			}
			defer node.Close()
			client.GiveUpAfter(t, time.Hour)
			ctx := await.Context(t)
			want := strings.NewReplacer("ADDRESS", p.Endpoint, "CERTIFICATE", p.Certificate).Replace(c.want)
			if _, err := node.Network(ctx); err == nil || !strings.HasPrefix(err.Error(), want) {
				t.Errorf("got  %v\nwant %s", err, want)
			}
			if ctx.Err() != nil {
				t.Error("the client retried a permanent failure")
			}
		})
	}
}

// listenForHandshakes accepts connections, and closes each connection after its handshake.
func listenForHandshakes(t *testing.T, config *tls.Config) (address string) {
	t.Helper()
	l, err := tls.Listen("tcp", "127.0.0.1:0", config)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	go func() {
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			_ = conn.(*tls.Conn).HandshakeContext(context.Background())
			conn.Close()
		}
	}()
	return l.Addr().String()
}

// A running program trusts a new CA as soon as it is added to the CA file.
func TestRunningProgramUsesNewCA(t *testing.T) {
	oldCA, newCA := newPKI(t), newPKI(t)
	n := oldCA.startNode(t, nil)
	c := dialNode(t, oldCA, n.address, "")
	if _, err := c.Network(t.Context()); err != nil {
		t.Fatal(err)
	}
	n.stop()
	listener, err := net.Listen("tcp", n.address)
	if err != nil {
		t.Fatal(err)
	}
	oldCA.serve(t, listener, newCA.server, nil)
	if _, err := c.Network(t.Context()); err == nil || !strings.Contains(err.Error(), "get the new CA certificate from the hub") {
		t.Errorf("a node with a certificate of an unknown CA: %v", err)
	}
	if err := os.WriteFile(c.Profile().CA, []byte(oldCA.ca+newCA.ca), 0o600); err != nil {
		t.Fatal(err)
	}
	await.Condition(t, "an answer after the new CA was added", func() bool { // the client reconnects within a second
		_, err := c.Network(t.Context())
		return err == nil
	})
}
