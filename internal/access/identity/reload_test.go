package identity

import (
	"crypto/tls"
	"errors"
	"os"
	"strings"
	"testing"
	"time"
)

func TestNextConnectionUsesReplacedFiles(t *testing.T) {
	testNet := newNetwork(t)
	server, client := testNet.credentials("n2"), testNet.credentials("n1")
	echoServer := startEchoServer(t, server)
	oldConn, serverCert, clientCert := echoServer.mustDial(client)
	if changed, err := server.Reload(); changed || err != nil {
		t.Errorf("unchanged files were read again: %v, %v", changed, err)
	}
	testNet.renew(server, testNet.ca, server.Identity, time.Now())
	testNet.renew(client, testNet.ca, client.Identity, time.Now())
	reload(t, server)
	reload(t, client)
	_, newServerCert, newClientCert := echoServer.mustDial(client)
	if newServerCert.Equal(serverCert) || newClientCert.Equal(clientCert) {
		t.Errorf("the old certificate is still in use: server %v, client %v", newServerCert.Equal(serverCert), newClientCert.Equal(clientCert))
	}
	if err := ping(oldConn); err != nil {
		t.Errorf("the open connection was closed: %v", err)
	}
}

func TestNextConnectionUsesReplacedCA(t *testing.T) {
	testNet, other := newNetwork(t), newNetwork(t)
	server, client := testNet.credentials("n2"), other.credentials("n1") // the two CAs have the same network name
	echoServer := startEchoServer(t, server)
	trust := func(creds *Credentials, cas ...*Authority) {
		t.Helper()
		var bundle []byte
		for _, ca := range cas {
			bundle = append(bundle, ca.CertificatePEM()...)
		}
		if err := os.WriteFile(creds.files.CA, bundle, 0o600); err != nil {
			t.Fatal(err)
		}
		reload(t, creds)
	}
	if _, err := echoServer.dial(client); err == nil {
		t.Fatal("a certificate of an unknown CA was accepted")
	}
	trust(server, testNet.ca, other.ca)
	trust(client, other.ca, testNet.ca)
	echoServer.mustDial(client)
	testNet.renew(server, other.ca, server.Identity, time.Now())
	reload(t, server)
	testNet.renew(client, other.ca, client.Identity, time.Now().Add(time.Minute))
	reload(t, client)
	trust(server, other.ca)
	_, _, clientCert := echoServer.mustDial(client)
	if _, err := echoServer.dial(testNet.credentials("n1")); err == nil {
		t.Errorf("a certificate of the removed CA was accepted (serial of the valid certificate: %s)", clientCert.SerialNumber)
	}
}

// encryptedKey imitates a passphrase-protected key from openssl genpkey.
const encryptedKey = "-----BEGIN ENCRYPTED PRIVATE KEY-----\nMIHs\n-----END ENCRYPTED PRIVATE KEY-----\n"

func TestUnusableFilesAreNotLoaded(t *testing.T) {
	for name, c := range map[string]struct {
		damage func(n *network, c *Credentials) error
		want   string
	}{
		"the key of another certificate": {func(n *network, c *Credentials) error {
			key, err := os.ReadFile(n.credentials("n2").files.Key)
			return errors.Join(err, os.WriteFile(c.files.Key, key, 0o600))
		}, "k.pem is not the key of the certificate"},
		"a missing key":            {func(n *network, c *Credentials) error { return os.Remove(c.files.Key) }, "tls.key: "},
		"an encrypted key":         {func(n *network, c *Credentials) error { return os.WriteFile(c.files.Key, []byte(encryptedKey), 0o600) }, "k.pem is encrypted"},
		"a key file without a key": {func(n *network, c *Credentials) error { return os.WriteFile(c.files.Key, []byte("x"), 0o600) }, "k.pem contains no PEM private key"},
		"a truncated certificate":  {func(n *network, c *Credentials) error { return os.Truncate(c.files.Certificate, 200) }, "c.pem does not contain a complete PEM certificate"},
		"a CA that is not PEM":     {func(n *network, c *Credentials) error { return os.WriteFile(c.files.CA, []byte("x"), 0o600) }, "tls.ca"},
		"the certificate of another node": {func(n *network, c *Credentials) error {
			n.renew(c, n.ca, Identity{Network: "net", Institution: "member", Role: RoleNode, Name: "n3"}, time.Now())
			return nil
		}, "request a certificate for this node"},
		"a certificate of another CA": {func(n *network, c *Credentials) error {
			n.renew(c, newNetwork(n.t).ca, c.Identity, time.Now())
			return nil
		}, "must contain the issuing CA"},
		"an expired certificate": {func(n *network, c *Credentials) error {
			n.renew(c, n.ca, c.Identity, time.Now().AddDate(-2, 0, 0))
			return nil
		}, "expired"},
	} {
		t.Run(name, func(t *testing.T) {
			n := newNetwork(t)
			server, client := n.credentials("n2"), n.credentials("n1")
			echoServer := startEchoServer(t, server)
			_, serverCert, _ := echoServer.mustDial(client)
			if err := c.damage(n, server); err != nil {
				t.Fatal(err)
			}
			if changed, err := server.Reload(); changed || err == nil || !strings.Contains(err.Error(), c.want) {
				t.Errorf("Reload() = %v, %v; want %q", changed, err, c.want)
			}
			if _, currentCert, _ := echoServer.mustDial(client); !currentCert.Equal(serverCert) {
				t.Error("the server's certificate changed after a failed reload")
			}
		})
	}
}

// A resumed session would still use the old certificate.
func TestSessionsAreNotResumed(t *testing.T) {
	testNet := newNetwork(t)
	server, client := testNet.credentials("n2"), testNet.credentials("n1")
	echoServer := startEchoServer(t, server)
	config := client.ClientTLS(nil)
	config.ServerName, config.ClientSessionCache = "127.0.0.1", tls.NewLRUClientSessionCache(4)
	for range 3 {
		conn, err := tls.Dial("tcp", echoServer.address, config)
		if err == nil {
			err = ping(conn)
		}
		if err != nil {
			t.Fatal(err)
		}
		if conn.ConnectionState().DidResume {
			t.Error("a session is resumed")
		}
		conn.Close()
	}
}

func TestRenewedCertificateNeedsSameHosts(t *testing.T) {
	for name, c := range map[string]struct {
		nodeHosts, certHosts []string
		want                 string
	}{
		"the same hosts":     {[]string{"127.0.0.1"}, []string{"127.0.0.1"}, ""},
		"an additional host": {[]string{"127.0.0.1"}, []string{"n2.example", "127.0.0.1"}, ""},
		"another host":       {[]string{"127.0.0.1"}, []string{"n2.example"}, "does not name 127.0.0.1, which other nodes use to reach this node"},
		"a host that was never in the certificate": {[]string{"127.0.0.1", "n2.example"}, []string{"127.0.0.1"}, ""},
		"the node's hosts are unknown":             {nil, []string{"n2.example"}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			n := newNetwork(t)
			creds := n.credentials("n2")
			if c.nodeHosts != nil {
				creds.SetHosts(c.nodeHosts)
			}
			cert, key, err := n.ca.Issue(creds.Identity, c.certHosts, time.Now())
			if err = errors.Join(err, os.WriteFile(creds.files.Certificate, cert, 0o600), os.WriteFile(creds.files.Key, key, 0o600)); err != nil {
				t.Fatal(err)
			}
			if changed, err := creds.Reload(); changed != (c.want == "") || !changed && !strings.Contains(err.Error(), c.want) {
				t.Errorf("Reload() = %v, %v; want %q", changed, err, c.want)
			}
		})
	}
}
