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

// The merchant of the printed commands, and the one that a reader puts in its place.
const printedMerchant, readersMerchant = "0102/4711", "0305/880021"

// demoCommandCount counts two reports, two checks and the curl command.
const demoCommandCount = 5

// TestReadmeGuide follows the README's quick start: it runs the demo, pastes the commands that the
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
		if len(commands) == demoCommandCount {
			continue
		}
		if commands = printedCommands(output); len(commands) == demoCommandCount {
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
	if linkCount != 4 || len(commands) != demoCommandCount || strings.Contains(stderr.String(), "exit status") {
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

// pasteQuickStart runs the demo's commands, as printed and with the reader's merchant, and compares them
// and their advice with the README.
func pasteQuickStart(t *testing.T, newShell func(string) *exec.Cmd, commands []string) {
	t.Helper()
	for _, merchant := range []string{printedMerchant, readersMerchant} {
		paste := func(command string) string {
			cmd := newShell(strings.ReplaceAll(command, printedMerchant, merchant))
			var stderr bytes.Buffer
			cmd.Stderr = &stderr
			out, err := cmd.Output()
			if err != nil {
				t.Errorf("%s%v\n%s", command, err, stderr.String())
			}
			return string(out)
		}
		curl := commands[demoCommandCount-1]
		if response := paste(curl); !strings.HasPrefix(response, `{"advice":"allow"`) {
			t.Errorf("before %s is reported, the response is %s", merchant, response)
		}
		transcript := ""
		for pair := range slices.Chunk(commands[:demoCommandCount-1], 2) {
			report, check := pair[0], pair[1]
			size := strings.TrimPrefix(reportedSize.FindString(paste("exec 2>&1\n"+report)), "ledger size ")
			// The check goes to another node, and fails until that node has the report.
			retry := fmt.Sprintf("for _ in $(seq 100); do %s --min-size %s && exit; done", strings.TrimSpace(check), size)
			advice, _, _ := strings.Cut(paste(retry), "\n")
			transcript += asShownInReadme(report) + asShownInReadme(check) + advice + "\n"
		}
		if !matchesOutput(readmeBlock(t, "console"), transcript) {
			t.Errorf("the README does not show the demo's commands and advice:\n%s", transcript)
		}
		if response := paste(curl); !strings.HasPrefix(response, `{"advice":"deny"`) {
			t.Errorf("after two reports of %s, the response is %s", merchant, response)
		}
	}
}

var (
	reportedSize = regexp.MustCompile(`ledger size \d+`)
	commandPaths = regexp.MustCompile(`^.*risknet'? --profile .*/(member-\d)\.yaml'? \\\n`)
)

// asShownInReadme puts a printed command on one line, with the letters A and B for its profiles.
func asShownInReadme(command string) string {
	command = commandPaths.ReplaceAllString(command, "$$ risknet --profile $1")
	return strings.NewReplacer("member-3", "A", "member-1", "B").Replace(command)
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

// TestReadmeGuideAfterTheDemo runs every block after the quick start in one shell, from the installation
// on.
func TestReadmeGuideAfterTheDemo(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Minute)
	defer cancel()
	// The program and the reader's files go to temporary directories.
	const setup = `set -e
export GOMODCACHE="$(go env GOMODCACHE)" GOPATH="$TMPDIR/go" GOBIN=
`
	blocks := readBlocks(t, readme)[1:]
	script := strings.Replace(buildScript(blocks), "cat > ", `cd "$TMPDIR" && cat > `, 1)
	out, err := runCommand(newReadersShell(ctx, t)(setup + script))
	if err != nil {
		t.Fatalf("%v:\n%s", err, out)
	}
	for i, printed := range splitOutput(out, len(blocks)-1) {
		// The README shows only the lines that matter.
		if shown := blocks[i+1]; shown.kind == "text" && !matchesOutput("…\n"+shown.text+"…\n", printed) {
			t.Errorf("README.md:%d shows\n%s--- but the commands printed\n%s", shown.line, shown.text, printed)
		}
	}
}

// The guide names the columns of a reader's own export, and says that rules suggest reads it too.
func TestGuideReplaysAFileWithItsColumns(t *testing.T) {
	t.Parallel()
	text, err := os.ReadFile(tutorialPath("replay"))
	if err != nil {
		t.Fatal(err)
	}
	out, err := runGuide(await.Context(t), t.TempDir(), `set -e
echo time,payer,payee,amount,fraud > history.csv
risknet replay generate --days 60 --customers 200 --card-days 2 | tail -n +2 | cut -d, -f2-6 >> history.csv
`+regexp.MustCompile(`risknet replay history.csv .*`).FindString(string(text))+` --institutions 1
risknet rules suggest history.csv --currency CNY --amounts yuan --out own.yaml
cat own.yaml
`)
	if err != nil || !strings.Contains(out, "stopped by risknet") || !strings.Contains(out, "mode: shadow") {
		t.Errorf("%v:\n%s", err, out)
	}
}
