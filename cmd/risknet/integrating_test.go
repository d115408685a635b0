//go:build guides

package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/risknet/risknet/internal/testkit/installed"
)

// TestIntegratingGuide runs the commands in docs/integrate/check.md; see [compareWithPage].
//
// If RISKNET_CLEAN_ROOT is set, the commands run in that root directory, which must contain a fresh
// clone in /risknet. .ci/cleanroot creates one. The test then prints the elapsed time, because the
// page promises a first answer within five minutes. It does not enforce that limit, since the
// machine may be busy.
func TestIntegratingGuide(t *testing.T) {
	t.Parallel()
	blocks := readBlocks(t, integratingGuide)
	if root := os.Getenv("RISKNET_CLEAN_ROOT"); root != "" {
		compareWithPage(t, integratingGuide, blocks, runBlocksInRoot(t, root, blocks))
		return
	}
	installed.Require(t, "curl")
	compareWithPage(t, integratingGuide, blocks, runBlocks(t, blocks))
}

// runBlocksInRoot runs the blocks in a chroot and returns the output of each.
func runBlocksInRoot(t *testing.T, root string, blocks []guideBlock) []string {
	t.Helper()
	stopNetworkAtEnd(t, filepath.Join(root, "risknet"))
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Minute)
	defer cancel()
	start := time.Now()
	out, err := runCommand(newChrootCommand(ctx, root, buildScript(blocks)))
	if err != nil {
		t.Fatalf("%v after %s:\n%s", err, time.Since(start), out)
	}
	fmt.Printf("the commands of %s took %s in a clean root\n", filepath.Base(integratingGuide), time.Since(start).Round(time.Second))
	return splitOutput(out, len(blocks))
}

// newChrootCommand returns a command that runs script in a chroot with an empty environment,
// starting in the clone.
func newChrootCommand(ctx context.Context, root, script string) *exec.Cmd {
	return exec.CommandContext(ctx, "chroot", root, "env", "-i", "HOME=/root", "PATH=/usr/local/go/bin:/usr/bin:/bin", "bash", "-c", "cd /risknet\n"+script)
}
