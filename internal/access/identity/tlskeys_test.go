package identity

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"crypto/tls"
	"crypto/x509"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// A certificate file or request must be accepted if and only if a TLS handshake accepts its key
// type.
func TestAcceptedKeysMatchTLS(t *testing.T) {
	authority, err := NewAuthority("testnet", time.Now())
	if err != nil {
		t.Fatal(err)
	}
	newECKey := func(c elliptic.Curve) crypto.Signer {
		key, err := ecdsa.GenerateKey(c, rand.Reader)
		if err != nil {
			t.Fatal(err)
		}
		return key
	}
	_, ed25519Key, _ := ed25519.GenerateKey(rand.Reader)
	rsaKey, err := rsa.GenerateKey(rand.Reader, minRSABits)
	if err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		key        crypto.Signer
		isAccepted bool
	}{
		"P-224": {newECKey(elliptic.P224()), false}, "P-256": {newECKey(elliptic.P256()), true}, "P-384": {newECKey(elliptic.P384()), true},
		"P-521": {newECKey(elliptic.P521()), true}, "Ed25519": {ed25519Key, true}, "RSA": {rsaKey, true},
	} {
		t.Run(name, func(t *testing.T) {
			cert, err := authority.Certify(c.key.Public(), Identity{Network: "testnet", Institution: "acme", Role: RoleNode, Name: "n1"}, []string{"n1"}, time.Now())
			if err != nil {
				t.Fatal(err)
			}
			key, err := KeyPEM(c.key)
			if err != nil {
				t.Fatal(err)
			}
			if gotAccepted := isAcceptedByTLS(t, authority, cert, key); gotAccepted != c.isAccepted {
				t.Errorf("unexpected result of the TLS handshake: accepted = %t", gotAccepted)
			}
			dir := t.TempDir()
			files := Files{Certificate: filepath.Join(dir, "tls.pem"), Key: filepath.Join(dir, "tls.key"), Prefix: "tls."}
			for path, text := range map[string][]byte{files.Certificate: cert, files.Key: key} {
				if err := os.WriteFile(path, text, 0o600); err != nil {
					t.Fatal(err)
				}
			}
			_, err = files.ReadPair()
			if (err == nil) != c.isAccepted || err != nil && !strings.Contains(err.Error(), "tls.certificate: "+files.Certificate+" uses the unsupported curve P-224; use ECDSA with P-256") {
				t.Errorf("unexpected result of ReadPair: %v", err)
			}
			request, err := NewRequest(Identity{Institution: "acme", Role: RoleMember, Name: "till"}, c.key)
			if err != nil {
				t.Fatal(err)
			}
			if _, err := ParseRequest(request); (err == nil) != c.isAccepted {
				t.Errorf("unexpected result of ParseRequest: %v", err)
			}
		})
	}
}

// isAcceptedByTLS reports whether both ends of a connection accept a certificate.
func isAcceptedByTLS(t *testing.T, authority *Authority, cert, key []byte) bool {
	t.Helper()
	pair, err := tls.X509KeyPair(cert, key)
	if err != nil {
		t.Fatal(err)
	}
	pool := x509.NewCertPool()
	pool.AppendCertsFromPEM(authority.CertificatePEM())
	clientConn, serverConn := net.Pipe()
	defer clientConn.Close()
	server := make(chan error, 1)
	go func() {
		defer serverConn.Close()
		server <- tls.Server(serverConn, &tls.Config{MinVersion: tls.VersionTLS13, Certificates: []tls.Certificate{pair}, ClientAuth: tls.RequireAndVerifyClientCert, ClientCAs: pool, SessionTicketsDisabled: true}).Handshake()
	}()
	err = tls.Client(clientConn, &tls.Config{MinVersion: tls.VersionTLS13, Certificates: []tls.Certificate{pair}, RootCAs: pool, ServerName: "n1"}).Handshake()
	clientConn.Close()
	return err == nil && <-server == nil
}
