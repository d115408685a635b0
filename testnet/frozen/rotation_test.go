//go:build upgrade

package main

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/risknet/risknet/risk"
)

func TestRotationOfTheReleaseIsFinishedAfterTheUpgrade(t *testing.T) {
	t.Parallel()
	oldProgram, newProgram := upgradePrograms(t)
	n := startReleasedNetwork(t, oldProgram, "--nodes", "3")
	lists := map[string]string{"early.txt": "48021000/7001", "late.txt": "48021000/7002", "padded.txt": "00048021000/7003"}
	report := func(program, file string) {
		t.Helper()
		n.writeFile(file, lists[file]+"\n")
		n.wantResult(program, "hub", "", "cluster", "wait")
		n.wantResult(program, "member-2", "", "list", "import", file, "--kind", "merchant", "--code", "12", "--sync")
	}
	wantAllFound := func() {
		t.Helper()
		for _, merchant := range lists {
			n.awaitOutput(`"listed":true`, oldProgram, "member-1", "check", "--subject", "payee.merchant="+merchant, "-o", "json")
		}
	}
	watch := func(program string) { n.wantResult(program, "member-1", "", "inbox", "watch", "watched.txt") }
	n.wantResult(oldProgram, "hub", "", "institution", "code", "add", "48021000", "--kind", "merchant")
	for file := range lists {
		report(oldProgram, file)
	}
	n.writeFile("watched.txt", "48021000/7004\n")
	watch(oldProgram)

	keysOf := func(node int) string { return filepath.Join(filepath.Dir(n.nodes[node].Config), "token.keys") }
	n.wantResult(oldProgram, "hub", "", "epoch", "new", "--number", "2", "--append", keysOf(0))
	keys, err := os.ReadFile(keysOf(0))
	for i := 0; err == nil && i < len(n.nodes); i++ {
		err = os.WriteFile(keysOf(i), keys, 0o600)
		n.restartNode(i, oldProgram)
	}
	if err != nil {
		t.Fatal(err)
	}
	n.awaitOutput("epoch 2", oldProgram, "hub", "epoch", "open", "--number", "2", "--token-keys", keysOf(0), "--yes")
	report(oldProgram, "early.txt")

	n.upgradeAllAtOnce(newProgram)
	report(newProgram, "padded.txt")
	wantAllFound()
	n.raiseProtocol(newProgram, int(risk.ProtocolVersion))
	for file := range lists {
		report(newProgram, file)
	}
	lists["new.txt"] = "48021000/7004"
	report(newProgram, "new.txt")
	n.awaitOutput("subject_listed", newProgram, "member-1", "inbox", "tail", "-o", "json")
	wantAllFound()

	// The listings that moved before the raise name no former tokens.
	n.wantResult(newProgram, "hub", "inbox watch", "epoch", "close", "--number", "1", "--yes")
	watch(newProgram)
	n.wantResult(newProgram, "hub", "", "epoch", "close", "--number", "1", "--yes")
	wantAllFound()
	n.wantEqualRoots(newProgram)
}
