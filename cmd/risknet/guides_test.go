//go:build guides

package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

// Slow tests need the build tag "guides". .ci/run runs them before a change lands.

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

// TestLongScripts runs the scripts that start a network, except the few in TestScripts.
func TestLongScripts(t *testing.T) { runScripts(t, "testdata/script/long") }
