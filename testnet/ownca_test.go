//go:build guides

package testnet

import (
	"crypto/tls"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/internal/testkit/await"
	"github.com/risknet/risknet/internal/testkit/installed"
	"github.com/risknet/risknet/node"
	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/risk"
)

// openssl is an institution's private CA, implemented with the openssl command.
type openssl struct {
	t   *testing.T
	dir string
}

func newOpenssl(t *testing.T) *openssl {
	t.Helper()
	installed.Require(t, "openssl")
	o := &openssl{t, t.TempDir()}
	o.run("req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 30 -keyout own.key -out own.pem -subj", "/O=acme/CN=acme programs")
	return o
}

// run runs openssl. commandLine is split at spaces; extraArgs are passed unchanged.
func (o *openssl) run(commandLine string, extraArgs ...string) {
	o.t.Helper()
	command := exec.Command("openssl", append(strings.Fields(commandLine), extraArgs...)...)
	command.Dir = o.dir
	if output, err := command.CombinedOutput(); err != nil {
		o.t.Fatalf("openssl %s: %v: %s", commandLine, err, output)
	}
}

func (o *openssl) file(name string) string { return filepath.Join(o.dir, name) }

// issueCertificate creates a key for a program, and returns its certificate.
func (o *openssl) issueCertificate(name, subject string) tls.Certificate {
	o.t.Helper()
	o.run("req -new -newkey rsa:2048 -nodes -keyout "+name+".key -out "+name+".csr -subj", subject)
	o.run("x509 -req -CA own.pem -CAkey own.key -CAcreateserial -days 30 -in " + name + ".csr -out " + name + ".pem")
	pair, err := tls.LoadX509KeyPair(o.file(name+".pem"), o.file(name+".key"))
	if err != nil {
		o.t.Fatal(err)
	}
	return pair
}

// A client has a certificate from its institution's private CA. That institution's node grants it
// the full access of its role over gRPC, HTTP and Redis. Other nodes refuse the certificate.
func TestPrivateCAIsAcceptedOnlyByOwnNode(t *testing.T) {
	t.Parallel()
	privateCA := newOpenssl(t)
	n := startWithOptions(t, Options{Nodes: 2, Voters: 1, Tune: func(cfg *config.Config) {
		cfg.Development, cfg.Redis.Plain = true, false
		if cfg.Name == "n2" {
			cfg.TLS.Programs = privateCA.file("own.pem") // the CA that certifies client programs
			cfg.Editors = []string{"till-7", "prometheus"}
		}
	}})
	for role, subject := range map[string]string{
		identity.RoleMember:   "/O=hub/OU=hub/CN=till 7",
		identity.RoleOperator: "/OU=operator/CN=prometheus",
	} {
		certificate := privateCA.issueCertificate(role, subject)
		id := identity.Identity{Network: n.Plan.Network, Institution: "member-1", Role: role}
		ownNode, otherNode := n.callerWithCertificate("n2", id, certificate), n.callerWithCertificate("n1", id, certificate)
		for _, row := range node.Permissions() { // one row per endpoint, named by row.Door
			if row.Door == "raft" {
				if err := ownNode.tryRaft(); err == nil {
					t.Errorf("%s was admitted on the Raft port", role)
				}
				continue
			}
			// A dash means that the role has no access.
			ownNode.wantAccess(n.ctx, row.Door, row.Extent(role).String() != "–")
		}
		for _, endpoint := range []string{"/risknet.v1.Registry/Network", "GET /livez", "the Redis door", "raft"} {
			if err := otherNode.try(n.ctx, endpoint); err == nil {
				t.Errorf("%s was admitted to %s on another institution's node", role, endpoint)
			}
		}
	}

	ledgerSize := n.report("member-1", "n2", risk.KindDevice, "stolen").Size
	n.check("n2", "device", "stolen", ledgerSize)
	planned, err := n.planned("n2")
	n.must(err)
	c, err := client.Dial(&client.Profile{Endpoint: planned.API, CA: filepath.Join(n.Plan.Dir, "ca.pem"), Institution: "member-1",
		Certificate: privateCA.file("member.pem"), Key: privateCA.file("member.key")}, "")
	n.must(err)
	defer c.Close()
	asker, err := client.NewAsker(n.ctx, c, client.AskerConfig{Timeout: await.Patience})
	n.must(err)
	defer asker.Close()
	var q client.Question
	n.must(q.Set("payee.device", "stolen"))
	if answer, err := asker.Check(n.ctx, &q); err != nil || !answer.Listed {
		t.Errorf("check with a certificate from the private CA: got %v, %v; want a listed subject", answer, err)
	}

	n.must(os.WriteFile(privateCA.file("own.pem"), newCACertificatePEM(t), 0o600))
	n.eventually("certificates of the old CA are refused", func() bool {
		_, err := c.Status(n.ctx)
		return err != nil && strings.Contains(err.Error(), "rejected "+privateCA.file("member.pem")+": the node does not trust the issuing CA; add that CA to the node's tls.programs")
	})
}

func newCACertificatePEM(t *testing.T) []byte {
	t.Helper()
	text, err := os.ReadFile(newOpenssl(t).file("own.pem"))
	if err != nil {
		t.Fatal(err)
	}
	return text
}
