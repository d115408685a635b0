//go:build guides

package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/risknet/risknet/testnet"
)

// Slow tests need the build tag "guides". .ci/run runs them before a change lands.

// TestOperationsGuide runs the commands in docs/operations.md, from founding a network to an
// institution's exit. It takes about 90 seconds, during which the nodes of three machines start,
// fail and recover.
func TestOperationsGuide(t *testing.T) { runWholeGuide(t, "../../docs/operations.md", 15) }

// TestBackupsGuide runs the commands in docs/backups.md.
func TestBackupsGuide(t *testing.T) { runWholeGuide(t, "../../docs/backups.md", 2) }

// TestUpgradingGuide runs the commands in docs/upgrading.md against a network of the last release.
func TestUpgradingGuide(t *testing.T) {
	program := releasedBinary(t)
	runWholeGuideWithSetup(t, fmt.Sprintf("mkdir older && ln -s '%s' older/risknet-older && export PATH=$PWD/older:$PATH\n", program), "../../docs/upgrading.md", 7)
}

// lastRelease is the commit to upgrade from.
const lastRelease = "5d24b7dd"

// releasedBinary returns the path of the last release's binary. It uses $RISKNET_RELEASED if set,
// and otherwise builds the binary from git history.
func releasedBinary(t *testing.T) string {
	t.Helper()
	if program := os.Getenv("RISKNET_RELEASED"); program != "" {
		return program
	}
	if err := exec.Command("git", "cat-file", "-e", lastRelease+"^{commit}").Run(); err != nil {
		t.Skipf("commit %s is not in the git history, and RISKNET_RELEASED is not set", lastRelease)
	}
	program := filepath.Join(t.TempDir(), "risknet-released")
	out, err := exec.Command("../../.ci/build-release", lastRelease, program).CombinedOutput()
	t.Logf("%s", out)
	if err != nil {
		t.Fatalf("build %s: %v", lastRelease, err)
	}
	return program
}

// TestSigningGuide runs the commands in docs/signing.md, in which two people sign a command in
// turn.
func TestSigningGuide(t *testing.T) { runWholeGuide(t, "../../docs/signing.md", 5) }

// TestLongScripts runs the scripts that start a network, except the few in TestScripts.
func TestLongScripts(t *testing.T) { runScripts(t, "testdata/script/long") }

// runWholeGuide runs all commands on a page in one shell, as a reader would.
func runWholeGuide(t *testing.T, path string, minBlocks int) {
	runWholeGuideWithSetup(t, "", path, minBlocks)
}

// runWholeGuideWithSetup is like runWholeGuide, but runs the setup commands first.
func runWholeGuideWithSetup(t *testing.T, setup, path string, minBlocks int) {
	t.Helper()
	t.Parallel() // the test mostly waits for leader elections
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	blocks := slices.DeleteFunc(guideBlocks(string(text)), func(b guideBlock) bool { return !isShell(b) })
	if len(blocks) < minBlocks {
		t.Fatalf("found only %d shell blocks in %s", len(blocks), path)
	}
	dir := t.TempDir()
	t.Cleanup(func() {
		if plan, err := testnet.Load(filepath.Join(dir, "net")); err == nil {
			if err := plan.Down(); err != nil {
				t.Error(err)
			}
		}
	})
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Minute)
	defer cancel()
	out, err := runGuide(ctx, dir, setup+guideScript(blocks))
	if err == nil {
		return
	}
	blockNumber, blockOutput := out, ""
	if i := strings.LastIndex(out, blockMark); i >= 0 {
		blockNumber, blockOutput, _ = strings.Cut(out[i+len(blockMark):], "\n")
	}
	failedBlock, convErr := strconv.Atoi(blockNumber)
	if convErr != nil {
		t.Fatalf("%v:\n%s", err, out)
	}
	t.Fatalf("%s:%d: %v\n%s--- which printed\n%s", path, blocks[failedBlock].line, err, blocks[failedBlock].text, blockOutput)
}

// guideScript joins blocks into a script. The script prints a marker before each block, so that a
// failure can be traced to its block.
func guideScript(blocks []guideBlock) string {
	script := "set -euo pipefail\n"
	for i, b := range blocks {
		script += fmt.Sprintf("echo '%s%d'\n%s", blockMark, i, b.text)
	}
	return script
}
