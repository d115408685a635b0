package ask

import (
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"os"
	"testing"
	"time"

	"github.com/risknet/risknet/internal/access/identity"
)

// packageDir is the source directory. The tests run in a temporary directory.
var packageDir string

// TestMain sets up the profile.yaml and the node that the package example needs.
func TestMain(m *testing.M) {
	dir, err := os.MkdirTemp("", "ask")
	if err == nil {
		packageDir, err = os.Getwd()
	}
	if err == nil {
		err = errors.Join(os.Chdir(dir), startExampleNode())
	}
	code := 1
	if err == nil {
		code = m.Run()
	} else {
		fmt.Fprintln(os.Stderr, err)
	}
	_ = os.Chdir(packageDir)
	_ = os.RemoveAll(dir)
	os.Exit(code)
}

// startExampleNode writes the profile and starts a node that allows every payment.
func startExampleNode() error {
	ca, err := identity.NewAuthority("net", time.Now())
	if err != nil {
		return err
	}
	id := identity.Identity{Network: "net", Institution: "acme", Role: identity.RoleNode, Name: "n1"}
	cert, key, err := ca.Issue(id, []string{"127.0.0.1"}, time.Now())
	if err != nil {
		return err
	}
	pair, err := tls.X509KeyPair(cert, key)
	if err != nil {
		return err
	}
	id.Role, id.Name = identity.RoleMember, "till"
	if cert, key, err = ca.Issue(id, nil, time.Now()); err != nil {
		return err
	}
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return err
	}
	server := &http.Server{Handler: newTestNode(listener.Addr().String()), ErrorLog: log.New(io.Discard, "", 0)}
	go func() {
		_ = server.Serve(tls.NewListener(listener, &tls.Config{MinVersion: tls.VersionTLS13, Certificates: []tls.Certificate{pair}, ClientAuth: tls.RequireAnyClientCert}))
	}()
	profile := fmt.Sprintf("http: %s\nca: ca.pem\ncertificate: tls.pem\nkey: tls.key\n", listener.Addr())
	return errors.Join(os.WriteFile("ca.pem", ca.CertificatePEM(), 0o600), os.WriteFile("tls.pem", cert, 0o600),
		os.WriteFile("tls.key", key, 0o600), os.WriteFile("profile.yaml", []byte(profile), 0o600))
}
