//go:build guides

package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/risknet/risknet/internal/testkit/installed"
)

// pageScripts is the directory of the scripts that type the pages for operators; see lib.sh there.
const pageScripts = "testdata/pages"

// TestOperatorPages runs each script, and compares what the pages show with what was printed.
func TestOperatorPages(t *testing.T) {
	t.Parallel()
	names := []string{"repair", "keys", "majority", "found", "members", "followers", "rules", "signing", "month", "joining", "agents", "lostdisk"}
	for i, name := range names {
		t.Run(name, func(t *testing.T) {
			t.Parallel() // the scripts mostly wait for leader elections
			// Test networks choose their ports from 15000 up, and members.sh and joinseal.txtar use 14001 to 14033.
			env := []string{"PORTS=" + strconv.Itoa(2000+1000*i)}
			if name == "agents" {
				installed.Require(t, "softhsm2-util")
			}
			compareTypedBlocks(t, runPageScript(t, name, env))
		})
	}
}

// TestRunbookFixesALedgerWhoseTimeIsAhead follows the runbook on the page about faults.
func TestRunbookFixesALedgerWhoseTimeIsAhead(t *testing.T) {
	t.Parallel()
	for _, voters := range []string{"1", "3"} {
		for _, ahead := range []string{"8h", "7200h"} {
			t.Run(voters+" voters, "+ahead, func(t *testing.T) {
				t.Parallel()
				// PORTS only selects the stand-ins, because a test network chooses its own ports.
				runPageScript(t, "clockahead", []string{"PORTS=7000", "VOTERS=" + voters, "AHEAD=" + ahead})
			})
		}
	}
}

// TestOneNodeGrowsToANetwork runs the page that creates a network, with a network namespace for each machine.
func TestOneNodeGrowsToANetwork(t *testing.T) {
	t.Parallel()
	installed.Require(t, "ip", "nsenter", "python3", "unshare")
	probe := exec.CommandContext(t.Context(), "unshare", "--map-root-user", "--net", "--mount", "ip", "link", "add", "lan", "type", "bridge")
	if out, err := probe.CombinedOutput(); err != nil {
		installed.SkipOrFail(t, fmt.Errorf("this machine cannot create network namespaces: %w: %s", err, out))
	}
	// PORTS only selects the stand-in for systemd, because each machine has its own ports.
	compareTypedBlocks(t, runPageScript(t, "onenode", []string{"PORTS=7000"}))
}

// TestMemberBehindNATAndHAProxy runs the firewall page, with real address translation between network namespaces.
func TestMemberBehindNATAndHAProxy(t *testing.T) {
	t.Parallel()
	installed.Require(t, "curl", "haproxy", "ip", "jq", "nft", "nsenter", "python3", "unshare")
	const translate = `ip link add name inner type veth peer name outer && echo 1 > /proc/sys/net/ipv4/ip_forward &&
		nft 'table ip t { chain c { type nat hook prerouting priority -100; ct status dnat dnat to 10.0.0.1; }; }'`
	probe := exec.CommandContext(t.Context(), "unshare", "--map-root-user", "--net", "--mount", "sh", "-c", translate)
	if out, err := probe.CombinedOutput(); err != nil {
		installed.SkipOrFail(t, fmt.Errorf("this machine cannot translate addresses in a network namespace: %w: %s", err, out))
	}
	compareTypedBlocks(t, runPageScript(t, "firewall", []string{"PORTS=7000"}))
}

func runPageScript(t *testing.T, name string, env []string) string {
	t.Helper()
	here, err := os.Getwd()
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Minute)
	defer cancel()
	cmd := exec.CommandContext(ctx, "bash", filepath.Join(here, pageScripts, name+".sh"))
	cmd.Dir = t.TempDir()
	cmd.Env = append(cmd.Environ(), env...)
	cmd.Env = append(cmd.Env, "DOCS="+filepath.Join(here, "../../docs"), "LC_ALL=C")
	// SIGTERM lets the script print the nodes' logs and stop its test network.
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGTERM) }
	cmd.WaitDelay = time.Minute
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%v:\n%s", err, out)
	}
	return string(out)
}

var typedBlock = regexp.MustCompile(`(?ms)^--- block (\S+) (\d+)\n(.*?)^--- end$`)

// compareTypedBlocks verifies each text block that follows a typed block; see [matchesOutput].
func compareTypedBlocks(t *testing.T, out string) {
	t.Helper()
	for _, match := range typedBlock.FindAllStringSubmatch(out, -1) {
		path, line, printed := "../../docs/"+match[1]+".md", match[2], match[3]
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		blocks := guideBlocks(string(text))
		next := 1 + slices.IndexFunc(blocks, func(b guideBlock) bool { return strconv.Itoa(b.line) == line })
		if next == 0 {
			t.Fatalf("%s has no block at line %s", path, line)
		}
		if next < len(blocks) && blocks[next].kind == "text" && !matchesOutput(blocks[next].text, printed) {
			t.Errorf("%s:%s: the output differs from the page\n--- shown\n%s--- printed\n%s", path, line, blocks[next].text, printed)
		}
	}
}

func TestEveryOperatorPageIsTyped(t *testing.T) {
	scripts, _ := filepath.Glob(pageScripts + "/*.sh")
	var typed []string
	for _, script := range append(scripts, "../../.ci/installing-inside") {
		text, err := os.ReadFile(script)
		if err != nil {
			t.Fatal(err)
		}
		for line := range strings.Lines(string(text)) {
			if pages, ok := strings.CutPrefix(strings.TrimSpace(line), "all_typed "); ok {
				typed = append(typed, strings.Fields(pages)...)
			}
		}
	}
	for _, folder := range []string{"hub", "deploy", "operate", "trust"} {
		pages, _ := filepath.Glob("../../docs/" + folder + "/*.md")
		if len(pages) == 0 {
			t.Errorf("docs/%s has no pages", folder)
		}
		for _, page := range pages {
			text, err := os.ReadFile(page)
			if err != nil {
				t.Fatal(err)
			}
			name := folder + "/" + strings.TrimSuffix(strings.TrimSuffix(filepath.Base(page), ".md"), ".zh-CN")
			commands := slices.DeleteFunc(guideBlocks(string(text)), func(b guideBlock) bool { return !isShell(b) })
			if len(commands) > countTypedByTranscripts(t, name) && !slices.Contains(typed, name) {
				t.Errorf("no script in %s types the commands of %s", pageScripts, page)
			}
		}
	}
}

func countTypedByTranscripts(t *testing.T, page string) (blocks int) {
	transcripts, _ := filepath.Glob("testdata/transcripts/*.txt")
	for _, transcript := range transcripts {
		text, err := os.ReadFile(transcript)
		if err != nil {
			t.Fatal(err)
		}
		blocks += strings.Count(string(text), "\n@ "+page+".md ")
	}
	return blocks
}
