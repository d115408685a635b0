//go:build examples

package examples

import (
	"path/filepath"
	"strings"
	"testing"
)

const (
	goodMerchant   = "0102/4711"
	listedMerchant = "0102/4712"

	allowVerdict    = "allow, response code 00, decision [0-9a-f]{32}"
	noAnswerVerdict = "step_up, because no node has answered.*"
)

// The example programs are started once and must survive every step without a restart.
func TestProgramsSurviveNodeFailuresAndNewCertificates(t *testing.T) {
	n := startNetwork(t)
	n.addRelays() // the programs reach the nodes through TCP relays
	n.report("merchant", listedMerchant)
	programs := runningPrograms{t: t}
	for _, e := range examples {
		t.Run("start "+e.name, func(t *testing.T) {
			requireInstalled(t, e.requirements...)
			programs.programs = append(programs.programs, n.start(t, e))
		})
	}
	programs.wantVerdict("a good merchant", goodMerchant, allowVerdict)
	programs.wantVerdict("a blacklisted merchant", listedMerchant, "step_up, response code 01, decision [0-9a-f]{32}")
	programs.forEach("a merchant without an acquirer code", func(t *testing.T, p *program) {
		p.waitForVerdict(t, "4711", `step_up, because .*subjects\[0\]\.value: .*use the format acquirer/number`)
	})
	testNodeFailures(n, programs)
	n.dropConnections()
	programs.wantVerdict("lost connections", goodMerchant, allowVerdict)
	testNewCertificates(n, programs)

	for _, node := range []string{"n2", "n3"} {
		n.run("testnet", "cut", "--dir", "net", "--node", node)
	}
	programs.wantVerdict("nodes without a connection to the others", goodMerchant, "step_up, response code 01, .*; the node has lost touch with the others")
	for _, node := range []string{"n2", "n3"} {
		n.run("testnet", "heal", "--dir", "net", "--node", node)
	}
	n.run("institution", "suspend", "--reporter", n.reporter("member-1"), "--yes")
	programs.wantVerdict("a suspended institution", goodMerchant, "allow, response code 00, .*; your institution is not in production yet or is suspended: ignore this answer")
}

func testNodeFailures(n *network, programs runningPrograms) {
	n.run("testnet", "pause", "--dir", "net", "--node", "n2")
	programs.wantVerdict("a node that hangs", goodMerchant, allowVerdict)
	n.run("testnet", "resume", "--dir", "net", "--node", "n2")

	n.run("testnet", "kill", "--dir", "net", "--node", "n3")
	programs.wantVerdict("a node that is down", goodMerchant, allowVerdict)
	n.run("testnet", "kill", "--dir", "net", "--node", "n2")
	programs.wantVerdict("no node", goodMerchant, noAnswerVerdict)
	n.run("testnet", "restart", "--dir", "net", "--node", "n2")
	programs.wantVerdict("a node that has restarted", goodMerchant, allowVerdict)
	n.run("testnet", "restart", "--dir", "net", "--node", "n3")
}

func testNewCertificates(n *network, programs runningPrograms) {
	for _, p := range programs.programs {
		oldCertificate := n.certificate(p.name)
		n.issueCertificate(p.name)
		n.revoke(oldCertificate)
	}
	programs.wantVerdict("a certificate that was replaced", goodMerchant, allowVerdict)
	for _, p := range programs.programs {
		n.revoke(n.certificate(p.name))
	}
	programs.forEach("a revoked certificate", func(t *testing.T, p *program) {
		output := ""
		for range 5 { // repeat, because Java's first errors may mention only a closed connection
			output += p.waitForVerdict(t, goodMerchant, noAnswerVerdict)
		}
		if !strings.Contains(output, p.name+"/tls.pem") {
			t.Errorf("got %s, want the path of the certificate", output)
		}
	})
	for _, p := range programs.programs {
		n.issueCertificate(p.name)
	}
	programs.wantVerdict("a new certificate after revocation", goodMerchant, allowVerdict)
}

// runningPrograms applies each test step to all example programs.
type runningPrograms struct {
	t        *testing.T
	programs []*program
}

func (r runningPrograms) forEach(step string, check func(t *testing.T, p *program)) {
	for _, p := range r.programs {
		r.t.Run(step+"/"+p.name, func(t *testing.T) { check(t, p) })
	}
}

func (r runningPrograms) wantVerdict(step, merchant, verdict string) {
	r.forEach(step, func(t *testing.T, p *program) { p.waitForVerdict(t, merchant, verdict) })
}

// After failed calls, Python's gRPC client waits several seconds between connecting and starting
// the TLS handshake. The node must tolerate that delay.
func TestDefaultPythonClientReconnectsAfterRestart(t *testing.T) {
	python := "/usr/bin/python3" // unlike other Pythons, this one finds Debian's packages
	requireInstalled(t, python, "/usr/lib/python3/dist-packages/grpc")
	script, err := filepath.Abs("testdata/grpcio.py")
	if err != nil {
		t.Fatal(err)
	}
	n := startNetwork(t)
	p := n.start(t, example{name: "grpcio", command: []string{python, script}, grpc: true, nodes: 1})
	p.waitForVerdict(t, "", "answered")
	n.run("testnet", "kill", "--dir", "net", "--node", "n2")
	p.waitForVerdict(t, "", "UNAVAILABLE")
	n.run("testnet", "restart", "--dir", "net", "--node", "n2")
	p.waitForVerdict(t, "", "answered")
}
