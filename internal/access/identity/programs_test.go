package identity

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"errors"
	"math/big"
	"net"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/risknet/risknet/internal/testkit/await"
)

// institutionCA is the CA from which an institution issues certificates to its client programs.
type institutionCA struct {
	t    testing.TB
	cert *x509.Certificate
	key  *ecdsa.PrivateKey
}

func newInstitutionCA(t testing.TB, name string) *institutionCA {
	t.Helper()
	ca := &institutionCA{t: t}
	template := &x509.Certificate{Subject: pkix.Name{CommonName: name}, IsCA: true, BasicConstraintsValid: true}
	ca.cert, ca.key = ca.sign(template, template)
	return ca
}

func (ca *institutionCA) sign(template, parent *x509.Certificate) (*x509.Certificate, *ecdsa.PrivateKey) {
	ca.t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		ca.t.Fatal(err)
	}
	signer := ca.key
	if signer == nil {
		signer = key
	}
	template.SerialNumber, template.NotBefore, template.NotAfter = newSerial(), time.Now().Add(-time.Hour), time.Now().Add(time.Hour)
	der, err := x509.CreateCertificate(rand.Reader, template, parent, key.Public(), signer)
	if err != nil {
		ca.t.Fatal(err)
	}
	cert, err := x509.ParseCertificate(der)
	if err != nil {
		ca.t.Fatal(err)
	}
	return cert, key
}

func (ca *institutionCA) issue(subject pkix.Name, uris ...*url.URL) tls.Certificate {
	cert, key := ca.sign(&x509.Certificate{Subject: subject, URIs: uris}, ca.cert)
	return tls.Certificate{Certificate: [][]byte{cert.Raw}, PrivateKey: key, Leaf: cert}
}

func (ca *institutionCA) pem() []byte { return pemBlock(pemCertificate, ca.cert.Raw) }

func (ca *institutionCA) revocationList(serials ...*big.Int) []byte {
	ca.t.Helper()
	list := &x509.RevocationList{Number: big.NewInt(1), ThisUpdate: time.Now(), NextUpdate: time.Now().Add(time.Hour)}
	for _, number := range serials {
		list.RevokedCertificateEntries = append(list.RevokedCertificateEntries, x509.RevocationListEntry{SerialNumber: number, RevocationTime: time.Now()})
	}
	signer := *ca.cert
	signer.KeyUsage, signer.SubjectKeyId = x509.KeyUsageCRLSign, []byte{1}
	der, err := x509.CreateRevocationList(rand.Reader, list, &signer, ca.key)
	if err != nil {
		ca.t.Fatal(err)
	}
	return pemBlock("X509 CRL", der)
}

// credentialsWithProgramCAs returns the credentials of a node that verifies client programs against
// the given PEM blocks.
func (testNet *network) credentialsWithProgramCAs(pemBlocks ...[]byte) *Credentials {
	testNet.t.Helper()
	files := testNet.credentials("n1").files
	files.ProgramCAs = filepath.Join(testNet.t.TempDir(), "programs.pem")
	writeFile(testNet.t, files.ProgramCAs, pemBlocks...)
	creds, err := Load(files, func(listener Listener) []string {
		if listener == "raft" {
			return []string{RoleNode}
		}
		return []string{RoleHub, RoleMember, RoleAuditor, RoleOperator, RoleNode}
	})
	if err != nil {
		testNet.t.Fatal(err)
	}
	return creds
}

func writeFile(t testing.TB, file string, parts ...[]byte) {
	t.Helper()
	if err := os.WriteFile(file, slices.Concat(parts...), 0o600); err != nil {
		t.Fatal(err)
	}
}

// connectWithCertificate connects with a certificate, and returns the identity that the node
// derives from it.
func (c *Credentials) connectWithCertificate(t *testing.T, listener Listener, cert tls.Certificate) (caller Identity, client *tls.Conn, err error) {
	t.Helper()
	tcp, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	l := tls.NewListener(c.Listen(tcp, 64), c.ServerTLS(listener))
	defer l.Close()
	callers := make(chan Identity, 1)
	go func() {
		conn, err := l.Accept()
		if err != nil {
			return
		}
		tlsConn := conn.(*tls.Conn)
		t.Cleanup(func() { conn.Close() })
		if tlsConn.Handshake() == nil {
			callers <- c.Caller(tlsConn.ConnectionState())
			_, _ = conn.Write([]byte("x"))
			return
		}
		conn.Close()
	}()
	client, err = tls.Dial("tcp", tcp.Addr().String(), &tls.Config{RootCAs: c.current.Load().CAs, Certificates: []tls.Certificate{cert}})
	if err == nil {
		t.Cleanup(func() { client.Close() })
		_, err = client.Read(make([]byte, 1))
	}
	if err != nil {
		return caller, client, err
	}
	return <-callers, client, nil
}

// A node accepts client programs whose certificates come from its institution's own CA.
func TestProgramsOfOwnCAAreAccepted(t *testing.T) {
	testNet, ca := newNetwork(t), newInstitutionCA(t, "acme programs")
	creds := testNet.credentialsWithProgramCAs(ca.pem())
	member := Identity{Network: "net", Institution: "member", Role: RoleMember}
	operator := member
	operator.Role = RoleOperator
	hub := Identity{Network: "net", Institution: "hub", Role: RoleHub, Name: "hub"}
	for name, c := range map[string]struct {
		listener Listener
		cert     tls.Certificate
		want     Identity // empty if the connection is refused
	}{
		"a program":   {"the API", ca.issue(pkix.Name{CommonName: "till 7"}), member.withName("till-7")},
		"an operator": {"the API", ca.issue(pkix.Name{CommonName: "prometheus", OrganizationalUnit: []string{"operator"}}), operator.withName("prometheus")},
		"a program whose subject claims to be the hub": {"the API", ca.issue(pkix.Name{CommonName: "hub", Organization: []string{"hub"}, OrganizationalUnit: []string{"hub", "node", "auditor"}}),
			member.withName("hub")},
		"a program with the hub's risknet:// name":             {"the API", ca.issue(pkix.Name{CommonName: "hub"}, hub.URI()), Identity{}},
		"a program with a partial risknet:// name":             {"the API", ca.issue(pkix.Name{CommonName: "hub"}, &url.URL{Scheme: "risknet", Host: "net"}), Identity{}},
		"a program on the Raft port":                           {"raft", ca.issue(pkix.Name{CommonName: "n2"}), Identity{}},
		"a program whose CA only shares the trusted CA's name": {"the API", newInstitutionCA(t, "acme programs").issue(pkix.Name{CommonName: "till"}), Identity{}},
		"a program of a CA with the name of the network's CA":  {"the API", newInstitutionCA(t, "net CA").issue(pkix.Name{CommonName: "till"}), Identity{}},
		"a node of the network":                                {"raft", testNet.credentials("n2").current.Load().Certificate, Identity{"net", "member", RoleNode, "n2"}},
	} {
		t.Run(name, func(t *testing.T) {
			caller, _, err := creds.connectWithCertificate(t, c.listener, c.cert)
			if caller != c.want || (err == nil) != (c.want != Identity{}) {
				t.Errorf("got caller %v, %v; want %v", caller, err, c.want)
			}
		})
	}
	if _, _, err := testNet.credentials("n3").connectWithCertificate(t, "the API", ca.issue(pkix.Name{CommonName: "till"})); err == nil {
		t.Error("a node without this CA accepts its programs")
	}
}

func (id Identity) withName(name string) Identity {
	id.Name = name
	return id
}

// Revoking a program's certificate, or replacing the CA, must also close the program's open
// connections.
func TestRevokedProgramIsDisconnected(t *testing.T) {
	for name, newFileContent := range map[string]func(testNet *network, ca *institutionCA, stolen tls.Certificate) [][]byte{
		"by a revocation list": func(_ *network, ca *institutionCA, stolen tls.Certificate) [][]byte {
			return [][]byte{ca.pem(), ca.revocationList(stolen.Leaf.SerialNumber)}
		},
		"by another CA": func(testNet *network, _ *institutionCA, _ tls.Certificate) [][]byte {
			return [][]byte{newInstitutionCA(testNet.t, "next").pem()}
		},
	} {
		t.Run(name, func(t *testing.T) {
			testNet, ca := newNetwork(t), newInstitutionCA(t, "acme programs")
			creds := testNet.credentialsWithProgramCAs(ca.pem())
			stolen, other := ca.issue(pkix.Name{CommonName: "till"}), ca.issue(pkix.Name{CommonName: "till"})
			_, openConn, err := creds.connectWithCertificate(t, "the API", stolen)
			if err != nil {
				t.Fatal(err)
			}
			writeFile(t, creds.files.ProgramCAs, newFileContent(testNet, ca, stolen)...)
			reload(t, creds)
			_ = openConn.SetReadDeadline(time.Now().Add(await.Patience))
			if _, err := openConn.Read(make([]byte, 1)); err == nil || errors.Is(err, os.ErrDeadlineExceeded) {
				t.Errorf("the connection of the revoked program is still open: %v", err)
			}
			if _, _, err := creds.connectWithCertificate(t, "the API", stolen); err == nil {
				t.Error("the revoked program can connect again")
			}
			if _, _, err := creds.connectWithCertificate(t, "the API", other); (err == nil) != strings.Contains(name, "list") {
				t.Errorf("a program that was not revoked: got error %v, want one only if the CA was replaced", err)
			}
		})
	}
}

func TestInvalidProgramFilesAreRefused(t *testing.T) {
	testNet, ca := newNetwork(t), newInstitutionCA(t, "acme programs")
	program := ca.issue(pkix.Name{CommonName: "till"})
	for name, c := range map[string]struct {
		file []byte
		want string
	}{
		"an empty file":               {nil, "does not contain a complete PEM certificate"},
		"a program":                   {pemBlock(pemCertificate, program.Leaf.Raw), "which is not a CA"},
		"the network's CA":            {slices.Concat(ca.pem(), testNet.ca.CertificatePEM()), "contains the network's CA"},
		"another CA's revocations":    {slices.Concat(ca.pem(), newInstitutionCA(t, "acme programs").revocationList()), "that is not signed by any CA in the file"},
		"a truncated revocation list": {slices.Concat(ca.pem(), pemBlock("X509 CRL", []byte{48})), "contains an invalid revocation list"},
	} {
		t.Run(name, func(t *testing.T) {
			creds := testNet.credentialsWithProgramCAs(ca.pem())
			writeFile(t, creds.files.ProgramCAs, c.file)
			if changed, err := creds.Reload(); changed || err == nil || !strings.Contains(err.Error(), c.want) || !strings.HasPrefix(err.Error(), "tls.programs: ") {
				t.Errorf("Reload() = %v, %v; want %q", changed, err, c.want)
			}
			if _, _, err := creds.connectWithCertificate(t, "the API", program); err != nil {
				t.Errorf("the previous CAs are no longer trusted after a failed reload: %v", err)
			}
		})
	}
	files := testNet.credentials("n1").files
	files.ProgramCAs = filepath.Join(t.TempDir(), "none.pem")
	if _, err := Load(files, nil); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("missing file: got %v, want ErrNotExist", err)
	}
}
