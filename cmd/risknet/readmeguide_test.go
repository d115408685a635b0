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
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/risknet/risknet/internal/testkit/await"
	"github.com/risknet/risknet/internal/testkit/installed"
)

// The card of the printed commands, and the one that a reader puts in its place.
const printedCard, readersCard = "4111111111111111", "6200000000000005"

// TestReadmeGuide follows the README's quick start: it runs the demo, pastes the two commands that the
// demo prints, and interrupts the demo as Ctrl-C does. risknet is not on the PATH, and the demo's files
// are in a folder with a space in its name. If RISKNET_CLEAN_ROOT is set, all commands run in that
// chroot; see [TestIntegratingGuide].
func TestReadmeGuide(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Minute)
	defer cancel()
	newShell := newReadersShell(ctx, t)
	demo := newShell(readmeCommands[0])
	demo.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	demo.Cancel = func() error { return syscall.Kill(-demo.Process.Pid, syscall.SIGKILL) }
	var stderr bytes.Buffer
	demo.Stderr = &stderr
	out, err := demo.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	start := time.Now()
	if err := demo.Start(); err != nil {
		t.Fatal(err)
	}
	output, commands := "", []string(nil)
	for lines := bufio.NewScanner(out); lines.Scan(); {
		output += lines.Text() + "\n"
		if len(commands) == 2 {
			continue
		}
		if commands = printedCommands(output); len(commands) == 2 {
			fmt.Printf("the demo of the README was up after %s\n", time.Since(start).Round(time.Second))
			pasteQuickStart(t, newShell, commands)
			if err := syscall.Kill(-demo.Process.Pid, syscall.SIGINT); err != nil {
				t.Error(err)
			}
		}
	}
	// `go run` always fails after Ctrl-C. If the program itself also failed, its exit status
	// appears on standard error.
	err = demo.Wait()
	linkCount := strings.Count(output, ": http://127.0.0.1:")
	if linkCount != 4 || len(commands) != 2 || strings.Contains(stderr.String(), "exit status") {
		t.Errorf("the demo ended with %v and %d links, and printed\n%s%s", err, linkCount, output, stderr.String())
	}
}

// newReadersShell returns a function that prepares a script to run at the top of the clone.
func newReadersShell(ctx context.Context, t *testing.T) func(script string) *exec.Cmd {
	t.Helper()
	const makeTempDir = "export TMPDIR='%s/my files'\nmkdir -p \"$TMPDIR\"\n"
	if root := os.Getenv("RISKNET_CLEAN_ROOT"); root != "" {
		return func(script string) *exec.Cmd {
			return newChrootCommand(ctx, root, fmt.Sprintf(makeTempDir, "/tmp")+script)
		}
	}
	installed.Require(t, "curl")
	setup := fmt.Sprintf(makeTempDir, t.TempDir()) + "cd ../..\n"
	return func(script string) *exec.Cmd {
		cmd := exec.CommandContext(ctx, "bash", "-c", setup+script)
		cmd.Env = append(cmd.Environ(), "PATH="+pathWithoutRisknet())
		return cmd
	}
}

func pathWithoutRisknet() string {
	dirs := slices.DeleteFunc(filepath.SplitList(os.Getenv("PATH")), func(dir string) bool {
		_, err := os.Stat(filepath.Join(dir, "risknet"))
		return err == nil
	})
	return strings.Join(dirs, string(filepath.ListSeparator))
}

// printedCommand matches an indented command of several lines.
var printedCommand = regexp.MustCompile(`(?m)^(?:  .*\\\n)+  .*[^\\\n]\n`)

func printedCommands(output string) []string { return printedCommand.FindAllString(output, -1) }

// pasteQuickStart runs the demo's two commands with the reader's card, and compares them and the response
// with the README.
func pasteQuickStart(t *testing.T, newShell func(string) *exec.Cmd, commands []string) {
	t.Helper()
	unquoted := strings.ReplaceAll(commands[0], "'", "") + commands[1] // the README's paths need no quotes
	if !matchesOutput(readmeBlock(t, "console"), unquoted) {
		t.Errorf("the README does not show the demo's commands:\n%s", strings.Join(commands, ""))
	}
	paste := func(command string) string {
		cmd := newShell(strings.ReplaceAll(command, printedCard, readersCard))
		var stderr bytes.Buffer
		cmd.Stderr = &stderr
		out, err := cmd.Output()
		if err != nil {
			t.Errorf("%s%v\n%s", command, err, stderr.String())
		}
		return string(out)
	}
	if response := paste(commands[1]); !strings.HasPrefix(response, `{"advice":"allow"`) {
		t.Errorf("before the card is blocked, the response is %s", response)
	}
	paste(commands[0])
	if response := paste(commands[1]); !matchesOutput(readmeBlock(t, "json"), response) {
		t.Errorf("the README does not show the response %s", response)
	}
}

// The program is put where "go run" builds it, and is deleted as "go run" does when it exits.
func TestCommandsOfTestnetUpWorkAfterGoRun(t *testing.T) {
	t.Parallel()
	installed.Require(t, "curl")
	for _, nodes := range []string{"1", "2"} {
		t.Run(nodes, func(t *testing.T) {
			t.Parallel()
			clone := filepath.Join(t.TempDir(), "Li's files")
			if err := os.MkdirAll(filepath.Join(clone, "go-build1", "b001", "exe"), 0o700); err != nil {
				t.Fatal(err)
			}
			stopNetworkAtEnd(t, clone)
			out, err := runGuide(await.Context(t), clone, `set -e
cp "$(command -v risknet)" go-build1/b001/exe
go-build1/b001/exe/risknet testnet up --dir try/net --voters 1 --nodes `+nodes+`
rm -r go-build1
`)
			commands := printedCommands(out)
			if err != nil || len(commands) != 2 {
				t.Fatalf("%v:\n%s", err, out)
			}
			script := fmt.Sprintf("set -e\nPATH=%q\n%s%s", pathWithoutRisknet(), commands[0], commands[1])
			if out, err = runGuide(await.Context(t), t.TempDir(), script); err != nil || !strings.Contains(out, `{"advice":"deny"`) {
				t.Errorf("%s%v:\n%s", script, err, out)
			}
		})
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
mkdir founding && ln -s ../net/profiles/member-1 founding/payments
node=$(sed -n 's/^http: //p' $RISKNET_PROFILE)
`
	program := strings.ReplaceAll(readmeBlock(t, "python"), "127.0.0.1:7003", "$node")
	// On a busy machine, the first checks can miss their deadline or the report.
	run := "cat > check.py <<EOF\n" + program + "EOF\n" +
		"for _ in $(seq 100); do action=$(PYTHONPATH=" + library + " python3 -B check.py); [ $action != step_up ] || break; done\n" +
		"echo $action\n"
	outputs := runBlocks(t, []guideBlock{{kind: "sh", text: setup}, {kind: "sh", text: run}})
	if !strings.HasSuffix(outputs[1], "step_up\n") {
		t.Errorf("the program printed %q", outputs[1])
	}
}
