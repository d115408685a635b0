//go:build examples

package examples

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/risknet/risknet/internal/testkit/await"
	"github.com/risknet/risknet/internal/testkit/installed"
)

const (
	goodMerchant   = "0102/4711"
	listedMerchant = "0102/4712"

	allowVerdict    = "allow, response code 00, decision [0-9a-f]{32}"
	ownVerdict      = "your own system decides"
	noAnswerVerdict = "step_up, because no node has answered.*"
)

// The example programs are started once and must survive every step without a restart.
func TestProgramsSurviveNodeFailuresAndNewCertificates(t *testing.T) {
	n := startNetwork(t)
	n.addRelays() // the programs reach the nodes through TCP relays
	n.report("merchant", listedMerchant)
	programs := n.startExamples()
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
	n.testnet("heal", "n3")
	programs.wantVerdict("a stale node before a fresh one", goodMerchant, allowVerdict)
	n.testnet("heal", "n2")
	n.run("institution", "suspend", "--reporter", n.reporter("member-1"), "--yes")
	programs.wantVerdict("a suspended institution", goodMerchant, ownVerdict)
}

func (n *network) startExamples(environment ...string) runningPrograms {
	t := n.t
	programs := runningPrograms{t: t}
	for _, e := range examples {
		e.environment = environment
		t.Run("start "+e.name, func(t *testing.T) {
			installed.Require(t, e.requirements...)
			programs.programs = append(programs.programs, n.start(t, e))
		})
	}
	return programs
}

func TestProgramsStopNoPaymentInShadow(t *testing.T) {
	n := startNetwork(t)
	n.testnet("kill", "n2", "n3")
	n.startExamples("RISKNET_MODE=shadow").forEach("no node", func(t *testing.T, p *program) {
		if lines := p.sendPayment(t, goodMerchant); lines[len(lines)-1] != ownVerdict {
			t.Errorf("got %q", lines)
		}
	})
}

func TestProgramsStepUpOnAnUnknownAdvice(t *testing.T) {
	n := startNetwork(t)
	address := n.startMock("nodes/n2", unknownAdvice())
	n.nodes[1] = node{API: address, HTTP: address}
	n.nodes[2] = n.nodes[1]
	n.startExamples().wantVerdict("a later version", goodMerchant, "step_up, response code 05, decision d1")
}

// A node hangs up on a revoked certificate. A client that is still writing then misses the TLS alert.
func TestPythonAndJavaNameTheCertificateIfTheServerHangsUp(t *testing.T) {
	n := startNetwork(t)
	address := startHangingUp(t)
	n.nodes[1] = node{API: address, HTTP: address}
	n.nodes[2] = n.nodes[1]
	for _, e := range []example{examples[1], examples[3]} {
		t.Run(e.name, func(t *testing.T) {
			installed.Require(t, e.requirements...)
			n.start(t, e).waitForVerdict(t, goodMerchant, noAnswerVerdict+e.name+`/tls\.pem.*`)
		})
	}
}

// Two payments that fail at the same time must not put the dead node first again.
func TestNodeJSPassesOverADeadNode(t *testing.T) {
	e := examples[2]
	installed.Require(t, e.requirements...)
	n := startNetworkStaleAfter(t, "30s")
	p := n.start(t, e)
	n.testnet("kill", "n2")
	_, _ = fmt.Fprintf(p.stdin, "A 1 %[1]s\nB 1 %[1]s\n", goodMerchant)
	for verdicts := 0; verdicts < 2; {
		if line := <-p.lines; strings.HasPrefix(line, "A: ") || strings.HasPrefix(line, "B: ") {
			verdicts++
		}
	}
	if lines := p.sendPayment(t, goodMerchant); len(lines) != 1 {
		t.Errorf("got %q, want a verdict without a failure", lines)
	}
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
		// The first errors may tell only of a timeout, or of the old connection's end.
		await.Condition(t, "an error has the path of the certificate", func() bool {
			output := p.waitForVerdict(t, goodMerchant, noAnswerVerdict)
			return strings.Contains(output, p.name+"/tls.pem")
		})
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
	installed.Require(t, python, "/usr/lib/python3/dist-packages/grpc")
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
