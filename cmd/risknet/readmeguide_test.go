//go:build guides

package main

import (
	"bufio"
	"bytes"
	"context"
	"fmt"
	"os"
	"os/exec"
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

// TestReadmeShowsTheRealAnswer types the README's check, after one institution has reported the merchant.
func TestReadmeShowsTheRealAnswer(t *testing.T) {
	t.Parallel()
	text, err := os.ReadFile(readme)
	if err != nil {
		t.Fatal(err)
	}
	_, example, hasCheck := strings.Cut(string(text), "```text\n$ ")
	if !hasCheck {
		t.Fatal("the README shows no check")
	}
	example, _, _ = strings.Cut(example, "```")
	check, answer, _ := strings.Cut(example, "\n")
	setup := buildCommand + `
mkdir try && cd try
risknet testnet up --dir net --nodes 1
export RISKNET_PROFILE=net/profiles/member-1.yaml
echo 0102/4711 | risknet list import --kind merchant --code 12 -
`
	outputs := runBlocks(t, []guideBlock{{kind: "sh", text: setup}, {kind: "sh", text: check + "\n"}})
	if !matchesOutput(maskVolatile(answer), outputs[1]) {
		t.Errorf("the README shows\n%sbut the check printed\n%s", answer, outputs[1])
	}
}
