//go:build guides

package testnet

import (
	"crypto/x509"
	"encoding/pem"
	"errors"
	"io"
	"os"
	"path/filepath"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/risk"
)

// revokeCertificates revokes certificates, and waits until every running node has applied the
// revocations. The hub (the network's operator) signs them with a single key.
func (n *network) revokeCertificates(certs ...*x509.Certificate) {
	n.t.Helper()
	hub := n.author(hubName)
	hub.Keys = hub.Keys[:1]
	for _, cert := range certs {
		receipt, err := hub.Do(n.ctx, &risk.RevokeCertificate{Fingerprint: risk.Hash(identity.FingerprintOf(cert)), Reason: "a test"}, nil, nil)
		if err != nil {
			n.t.Fatal(err)
		}
		for _, name := range n.runningNames() {
			n.awaitNodeSize(name, receipt.Leaf+1)
		}
	}
}

func (c *caller) certificate() *x509.Certificate { return c.config.Certificates[0].Leaf }

// After a revocation, every node closes the certificate's connections and streams, and refuses the
// certificate at every port. Other certificates of the same institution still work.
func TestRevokedCertificateIsRefusedAndItsConnectionsAreClosed(t *testing.T) {
	n := startWithShortElections(t, 2, 2)
	var streams []apiv1.Checks_CheckStreamClient
	var stolen []*caller
	for _, nodeName := range []string{"n1", "n2"} {
		for _, role := range []string{identity.RoleMember, identity.RoleNode} {
			stolen = append(stolen, n.caller(nodeName, role, "member-1", "n2"))
		}
	}
	unrevoked := n.caller("n2", identity.RoleMember, "member-1", "teller")
	for _, c := range append(stolen, unrevoked) {
		if c.role != identity.RoleMember {
			continue
		}
		stream, err := apiv1.NewChecksClient(c.conn).CheckStream(n.ctx)
		if err == nil {
			err = stream.Send(&apiv1.CheckBatchRequest{})
		}
		if err == nil {
			_, err = stream.Recv()
		}
		if err != nil {
			t.Fatal(err)
		}
		streams = append(streams, stream)
	}
	var certs []*x509.Certificate
	for _, c := range stolen {
		if err := c.get("/livez"); err != nil {
			t.Fatal(err)
		}
		certs = append(certs, c.certificate())
	}
	n.revokeCertificates(certs...)
	for i, stream := range streams[:len(streams)-1] {
		if _, err := stream.Recv(); err == nil || errors.Is(err, io.EOF) {
			t.Errorf("stream %d of a revoked certificate was not aborted: %v", i, err)
		}
	}
	for _, c := range stolen {
		endpoints := []string{"/risknet.v1.Registry/Network", "GET /livez"}
		if c.role == identity.RoleNode {
			endpoints = append(endpoints, "raft", "/risknet.v1.Peers/ReadIndex")
		}
		for _, endpoint := range endpoints {
			if err := c.try(n.ctx, endpoint); err == nil {
				t.Errorf("a revoked certificate of role %s is let in at %s of %s", c.role, endpoint, c.target.Name)
			}
		}
	}
	wantOpenStream(t, streams[len(streams)-1])
	if err := n.Kill("n2"); err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(n.Start("n2"), n.AwaitReady(n.ctx, "n2")); err != nil {
		t.Fatal(err)
	}
	again := n.caller("n2", identity.RoleMember, "member-1", "teller")
	if err := again.get("/livez"); err != nil {
		t.Errorf("after a restart another certificate is refused: %v", err)
	}
	if err := stolen[len(stolen)-1].get("/livez"); err == nil {
		t.Error("after a restart a revoked certificate is let in")
	}
}

// wantOpenStream asserts that the stream still answers requests.
func wantOpenStream(t *testing.T, stream apiv1.Checks_CheckStreamClient) {
	t.Helper()
	err := stream.Send(&apiv1.CheckBatchRequest{})
	if err == nil {
		_, err = stream.Recv()
	}
	if err != nil {
		t.Errorf("another certificate of the institution was cut off too: %v", err)
	}
}

// A node with a revoked certificate is excluded from the network, including Raft. Once it has a new
// certificate, it rejoins without a restart.
func TestNodeWithRevokedCertificateIsExcludedUntilItHasNewOne(t *testing.T) {
	n := start(t, 3, 3)
	planned, err := n.planned("n3")
	if err != nil {
		t.Fatal(err)
	}
	text, err := os.ReadFile(filepath.Join(planned.Dir, "tls.pem"))
	if err != nil {
		t.Fatal(err)
	}
	cert, err := parseCertificatePEM(text)
	if err != nil {
		t.Fatal(err)
	}
	hub := n.author(hubName)
	n.eventually("n1 or n2 is the leader", func() bool { return n.Leader() == "n1" || n.Leader() == "n2" })
	if _, err := hub.Do(n.ctx, &risk.RevokeCertificate{Fingerprint: risk.Hash(identity.FingerprintOf(cert)), Reason: "stolen"}, nil, nil); err != nil {
		t.Fatal(err)
	}
	n.eventually("the cluster status shows n3 as down", func() bool { return n.roleOf("n3") == "down" })
	result := n.report("member-1", "n2", risk.KindIP, "203.0.113.7")
	if result.Accepted != 1 {
		t.Errorf("the other nodes did not accept a report: %+v", result)
	}
	if size := n.Node("n3").Head().Size; size >= n.Node("n1").Head().Size {
		t.Errorf("n3 still receives updates: its ledger has %d entries", size)
	}
	certPEM, keyPEM, err := n.authority().Issue(identity.Identity{Network: n.Plan.Network, Institution: planned.Institution, Role: identity.RoleNode, Name: "n3"},
		[]string{"127.0.0.1", "localhost"}, time.Now())
	err = errors.Join(err, os.WriteFile(filepath.Join(planned.Dir, "tls.key"), keyPEM, 0o600), os.WriteFile(filepath.Join(planned.Dir, "tls.pem"), certPEM, 0o600))
	if err != nil {
		t.Fatal(err)
	}
	n.awaitNodeSize("n3", n.Node("n1").Head().Size)
	n.eventually("n3 is a voter again", func() bool { return n.roleOf("n3") == "voter" || n.roleOf("n3") == "leader" })
}

// roleOf returns a node's role in the cluster status from n1, or "" if the role is unknown.
func (n *network) roleOf(name string) string {
	rows, err := n.client(hubName, "n1").Status(n.ctx)
	if err != nil {
		return ""
	}
	for _, row := range rows {
		if row.Name == name {
			return row.Role
		}
	}
	return ""
}

func parseCertificatePEM(text []byte) (*x509.Certificate, error) {
	block, _ := pem.Decode(text)
	if block == nil {
		return nil, errors.New("no PEM")
	}
	return x509.ParseCertificate(block.Bytes)
}
