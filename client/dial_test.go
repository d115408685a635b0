package client_test

import (
	"context"
	"crypto/tls"
	"strings"
	"testing"

	"github.com/risknet/risknet/client"
)

// The CA also certifies people, programs and other networks' nodes. A client accepts only nodes of its own network.
func TestOnlyANodeOfTheNetworkAnswers(t *testing.T) {
	caKey, caCert, caPEM, _ := issueCertificate(t, nil, nil, 1, "")
	dir := t.TempDir()
	_, _, certPEM, keyPEM := issueCertificate(t, caCert, caKey, 2, "net/acme/member/teller")
	profile := &client.Profile{CA: writeTestFile(t, dir, "ca.pem", caPEM), Certificate: writeTestFile(t, dir, "me.pem", certPEM), Key: writeTestFile(t, dir, "me.key", keyPEM)}
	config, err := profile.TLS()
	if err != nil {
		t.Fatal(err)
	}
	for who, want := range map[string]string{
		"net/hub/node/n1":        "",
		"net/hub/member/n1":      `has the role "member" in network "net"`,
		"net/hub/inviter/hub":    `has the role "inviter"`,
		"other/hub/node/n1":      `in network "other"`,
		"net/too/many/parts/now": `has the role ""`,
	} {
		_, _, serverPEM, serverKey := issueCertificate(t, caCert, caKey, 3, who)
		pair, err := tls.X509KeyPair([]byte(serverPEM), []byte(serverKey))
		if err != nil {
			t.Fatal(err)
		}
		err = connectionError(t.Context(), client.ToNodes(config), &tls.Config{Certificates: []tls.Certificate{pair}})
		if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v; want %q", who, err, want)
		}
	}
}

// connectionError returns the client's error when it connects to a server.
func connectionError(ctx context.Context, of, server *tls.Config) error {
	l, err := tls.Listen("tcp", "127.0.0.1:0", server)
	if err != nil {
		return err
	}
	defer l.Close()
	go func() {
		conn, err := l.Accept()
		if err == nil {
			_ = conn.(*tls.Conn).HandshakeContext(ctx)
			conn.Close()
		}
	}()
	conn, err := (&tls.Dialer{Config: of}).DialContext(ctx, "tcp", l.Addr().String())
	if err == nil {
		conn.Close()
	}
	return err
}
