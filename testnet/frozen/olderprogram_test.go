//go:build upgrade

package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/risknet/risknet/internal/testkit/await"
	"github.com/risknet/risknet/internal/testkit/releases"
	"github.com/risknet/risknet/risk"
)

// newerDataMessages are the texts that a program logs when it refuses data from a newer version.
var newerDataMessages = []string{"install a newer risknet", "start the program that wrote it"}

// After the protocol version is raised, a node is downgraded to the earlier release. The node must
// not answer checks as if it were up to date, and must work again once it is upgraded.
func TestReleasedProgramStopsAfterProtocolIsRaised(t *testing.T) {
	t.Parallel()
	oldProgram := releases.Before(risk.ProtocolVersion).Program(t)
	newProgram := releases.CurrentProgram(t)
	n := startMixedNetwork(t, oldProgram, newProgram)
	n.upgradeNode(0, newProgram)
	n.upgradeNode(2, newProgram)
	protocol := n.protocol(newProgram)
	if protocol == int(risk.ProtocolVersion) {
		t.Skipf("the program in RISKNET_RELEASED supports the newest protocol, %d", protocol)
	}
	for protocol++; protocol <= int(risk.ProtocolVersion); protocol++ {
		n.raiseProtocol(newProgram, protocol)
		if protocol < min(7, int(risk.ProtocolVersion)) {
			continue
		}
		phone := fmt.Sprintf("138001380%02d", protocol)
		n.reportCase(newProgram, fmt.Sprintf("0102/47%d", protocol), phone)
		n.wantEqualRoots(newProgram) // the node has stored the raise
		n.wantNewerDataRefused(2, oldProgram, "phone="+phone)
		n.upgradeNode(2, newProgram)
		n.awaitOutput(`"listed":true`, newProgram, "member-2", "check", "--subject", "phone="+phone, "-o", "json")
	}
	n.wantEqualRoots(newProgram)
}

// reportCase reports a merchant together with a phone number. Releases that support only protocol 2
// cannot read such a report.
func (n *mixedNetwork) reportCase(program, merchant, phone string) {
	n.t.Helper()
	file := filepath.Join(n.dir, "case.csv")
	if err := os.WriteFile(file, fmt.Appendf(nil, "merchant,phone\n%s,%s\n", merchant, phone), 0o600); err != nil {
		n.t.Fatal(err)
	}
	n.wantResult(program, "member-1", "", "list", "import", "--format", "csv", "--code", "12", file)
}

// wantNewerDataRefused starts a node with an older program, and waits for it to log that the data
// is too new. Meanwhile, any answer to a check must be marked as stale.
func (n *mixedNetwork) wantNewerDataRefused(i int, oldProgram, subject string) {
	n.t.Helper()
	logPath := filepath.Join(n.dir, "older.log")
	n.replaceProgram(i, oldProgram, logPath)
	ctx := await.Context(n.t)
	for {
		text, err := os.ReadFile(logPath)
		if err != nil {
			n.t.Fatal(err)
		}
		out, _ := n.run(oldProgram, "member-2", "check", "--subject", subject, "-o", "json")
		if strings.Contains(out, `"stale":false`) {
			n.t.Fatalf("the older program gave an answer that is not marked as stale: %s", out)
		}
		for _, message := range newerDataMessages {
			if strings.Contains(string(text), message) {
				return
			}
		}
		if ctx.Err() != nil {
			n.t.Fatalf("%s does not log that the data is newer: %s", filepath.Base(oldProgram), text)
		}
	}
}

// replaceProgram stops a node, and starts it with another program.
func (n *mixedNetwork) replaceProgram(i int, program, logPath string) {
	n.t.Helper()
	n.stopNode(i)
	file, err := os.Create(logPath)
	if err != nil {
		n.t.Fatal(err)
	}
	defer file.Close()
	cmd := exec.Command(program, "node", "run", "--config", n.nodes[i].Config)
	cmd.Stdout, cmd.Stderr = file, file
	n.startProcess(i, cmd)
}
