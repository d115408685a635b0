//go:build upgrade

package main

import (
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

// After the protocol version is raised, a release that lacks it is started by mistake. The node must
// not answer checks as if it were up to date, and must work again once it is upgraded.
func TestReleasedProgramStopsAfterProtocolIsRaised(t *testing.T) {
	t.Parallel()
	oldProgram := releases.Before(risk.ProtocolVersion).Program(t)
	newProgram := releases.CurrentProgram(t)
	n := startReleasedNetwork(t, oldProgram, "--nodes", "3")
	n.upgradeAllAtOnce(newProgram)
	n.raiseProtocol(newProgram, int(risk.ProtocolVersion))
	const phone = "13800138012"
	n.importValues(newProgram, "member-1", "phone", []string{phone})
	n.wantEqualRoots(newProgram) // the node has stored the raise
	n.wantNewerDataRefused(2, oldProgram, "phone="+phone)
	n.restartNode(2, newProgram)
	n.awaitOutput(`"listed":true`, newProgram, "member-2", "check", "--subject", "phone="+phone, "-o", "json")
	n.wantEqualRoots(newProgram)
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
