//go:build guides

package main

import (
	"bufio"
	"bytes"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"
)

// TestReadmeGuide runs the first command of the README, waits for the links to the console, and
// interrupts the command as Ctrl-C does. If RISKNET_CLEAN_ROOT is set, the command runs in that
// chroot; see [TestIntegratingGuide].
func TestReadmeGuide(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Minute)
	defer cancel()
	command := exec.CommandContext(ctx, "bash", "-c", "cd ../..\n"+readmeCommands[0])
	if root := os.Getenv("RISKNET_CLEAN_ROOT"); root != "" {
		command = newChrootCommand(ctx, root, readmeCommands[0])
	}
	command.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	command.Cancel = func() error { return syscall.Kill(-command.Process.Pid, syscall.SIGKILL) }
	var stderr bytes.Buffer
	command.Stderr = &stderr
	out, err := command.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	start := time.Now()
	if err := command.Start(); err != nil {
		t.Fatal(err)
	}
	output, linkCount := "", 0
	for lines := bufio.NewScanner(out); lines.Scan(); {
		output += lines.Text() + "\n"
		if !strings.Contains(lines.Text(), ": http://127.0.0.1:") {
			continue
		}
		if linkCount++; linkCount == 4 {
			fmt.Printf("the demo of the README was up after %s\n", time.Since(start).Round(time.Second))
			if err := syscall.Kill(-command.Process.Pid, syscall.SIGINT); err != nil {
				t.Error(err)
			}
		}
	}
	// `go run` always fails after Ctrl-C. If the program itself also failed, its exit status
	// appears on standard error.
	err = command.Wait()
	if linkCount != 4 || strings.Contains(stderr.String(), "exit status") {
		t.Errorf("the demo ended with %v and %d links, and printed\n%s%s", err, linkCount, output, stderr.String())
	}
}

// readmeBlock returns the README's block of a kind.
func readmeBlock(t *testing.T, kind string) string {
	t.Helper()
	text, err := os.ReadFile(readme)
	if err != nil {
		t.Fatal(err)
	}
	blocks := guideBlocks(string(text))
	i := slices.IndexFunc(blocks, func(b guideBlock) bool { return b.kind == kind })
	if i < 0 {
		t.Fatalf("the README has no block of %s", kind)
	}
	return blocks[i].text
}

func TestReadmeReplaysAFileWithItsColumns(t *testing.T) {
	t.Parallel()
	setup := buildCommand + `
mkdir try && cd try
echo time,payer,payee,amount,fraud > payments.csv
risknet replay generate --days 60 --customers 200 --card-days 2 | tail -n +2 | cut -d, -f2-6 >> payments.csv
`
	commands := strings.ReplaceAll(readmeBlock(t, "text"), "$ go run ./cmd/risknet", "risknet")
	outputs := runBlocks(t, []guideBlock{{kind: "sh", text: setup}, {kind: "sh", text: commands}, {kind: "sh", text: "cat own.yaml\n"}})
	if !strings.Contains(outputs[1], "stopped by risknet") || !strings.Contains(outputs[2], "mode: shadow") {
		t.Errorf("the commands printed\n%s\nand suggested\n%s", outputs[1], outputs[2])
	}
}

func TestReadmeChecksAPaymentFromPython(t *testing.T) {
	t.Parallel()
	library, err := filepath.Abs("../../sdk/python")
	if err != nil {
		t.Fatal(err)
	}
	setup := buildCommand + `
mkdir try && cd try
risknet testnet up --dir net --institutions hub,member-1 --nodes 2 --voters 1
export RISKNET_PROFILE=net/profiles/member-1.yaml
echo 0102/4711 | risknet list import --kind merchant --code 12 -
mkdir tls && cp net/ca.pem net/profiles/member-1/tls.* tls
node=$(sed -n 's/^http: //p' $RISKNET_PROFILE)
`
	program := strings.ReplaceAll(readmeBlock(t, "python"), "node-1:7003", "$node")
	// On a busy machine, the first checks can miss their deadline or the report.
	run := "cat > check.py <<EOF\n" + program + "EOF\n" +
		"for _ in $(seq 100); do action=$(PYTHONPATH=" + library + " python3 -B check.py); [ $action != step_up ] || break; done\n" +
		"echo $action\n"
	outputs := runBlocks(t, []guideBlock{{kind: "sh", text: setup}, {kind: "sh", text: run}})
	if !strings.HasSuffix(outputs[1], "step_up\n") {
		t.Errorf("the program printed %q", outputs[1])
	}
}
