//go:build chaos

package chaos

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"github.com/risknet/risknet/internal/testkit/releases"
	"github.com/risknet/risknet/risk"
)

// tooOldRelease returns the last release that lacks today's protocol version.
func tooOldRelease() releases.Release { return releases.Before(risk.ProtocolVersion) }

// missingReleaseError counts as a missing program.
type missingReleaseError struct{ error }

func (missingReleaseError) Is(target error) bool { return target == exec.ErrNotFound }

// checkReleaseAvailable returns an error if neither the binary nor the source of the release is available.
func checkReleaseAvailable() error {
	commit := tooOldRelease().Commit
	if dir := os.Getenv("RISKNET_CHAOS_RELEASES"); dir != "" {
		if _, err := os.Stat(filepath.Join(dir, commit)); err != nil {
			return missingReleaseError{fmt.Errorf("RISKNET_CHAOS_RELEASES: %w", err)}
		}
	} else if err := exec.Command("git", "cat-file", "-e", commit+"^{commit}").Run(); err != nil {
		return missingReleaseError{fmt.Errorf("the git history has no commit %s; set RISKNET_CHAOS_RELEASES to a directory with the binary: %w", commit, err)}
	}
	return nil
}

// buildRelease builds the release from the git history, unless RISKNET_CHAOS_RELEASES has its binary.
func buildRelease(ctx context.Context, r *rig, _ *networkOptions) (func(), error) {
	release := tooOldRelease()
	if dir := os.Getenv("RISKNET_CHAOS_RELEASES"); dir != "" {
		r.olderProgram = filepath.Join(dir, release.Commit)
		return nil, nil
	}
	r.olderProgram = filepath.Join(r.dir, release.Commit)
	cleanup := func() { _ = os.Remove(r.olderProgram) }
	build := exec.CommandContext(ctx, "bash", "-euo", "pipefail", "-c",
		`"$(git rev-parse --show-toplevel)/.ci/build-release" "$1" "$2"`, "build", release.Commit, r.olderProgram)
	if text, err := build.CombinedOutput(); err != nil {
		return cleanup, fmt.Errorf("build %s: %w: %s", release.Name, err, text)
	}
	return cleanup, nil
}

// startOlderProgram starts an older release on a random node's data. The release does not support the
// network's protocol version, so it must never become ready.
func startOlderProgram(ctx context.Context, r *rig) error {
	release, name := tooOldRelease(), r.randomNode()
	r.logf("starting %s on the data of %s", release.Name, name)
	r.expectFailures(name)
	if err := r.Stop(name); err != nil {
		return err
	}
	r.programs[name] = r.olderProgram
	err := r.startProcess(name)
	delete(r.programs, name)
	if err != nil {
		return err
	}
	for deadline := time.Now().Add(r.randomDuration(5*time.Second, 15*time.Second)); time.Now().Before(deadline) && wait(ctx, 50*time.Millisecond); {
		if status, err := r.nodeStatus(ctx, name); err == nil && status.Ready {
			// The node wrongly claims that its data is current, which violates AnswersShowAge.
			r.witness.Violate(AnswersShowAge, name, "release %s became ready although it does not support protocol version %d", release.Name, risk.ProtocolVersion)
			break
		}
	}
	if err := r.Stop(name); err != nil {
		return err
	}
	return r.startNodes(ctx, name)
}
