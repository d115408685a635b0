//go:build chaos

package chaos

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"time"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/testkit/releases"
	"github.com/risknet/risknet/risk"
)

// olderReleases returns the releases that lack today's protocol version.
func olderReleases() []releases.Release {
	return slices.DeleteFunc(slices.Clone(releases.All), func(r releases.Release) bool { return r.Protocol >= risk.ProtocolVersion })
}

// missingReleaseError counts as a missing program.
type missingReleaseError struct{ error }

func (missingReleaseError) Is(target error) bool { return target == exec.ErrNotFound }

// checkReleasesAvailable returns an error if neither the binaries nor the sources of the releases are
// available.
func checkReleasesAvailable() error {
	for _, release := range olderReleases() {
		commit := release.Commit
		if dir := os.Getenv("RISKNET_CHAOS_RELEASES"); dir != "" {
			if _, err := os.Stat(filepath.Join(dir, commit)); err != nil {
				return missingReleaseError{fmt.Errorf("RISKNET_CHAOS_RELEASES: %w", err)}
			}
		} else if err := exec.Command("git", "cat-file", "-e", commit+"^{commit}").Run(); err != nil {
			return missingReleaseError{fmt.Errorf("the git history has no commit %s; set RISKNET_CHAOS_RELEASES to a directory with the binaries: %w", commit, err)}
		}
	}
	return nil
}

// buildReleases chooses a release for each run. It builds only these from the git history, unless
// RISKNET_CHAOS_RELEASES points to prebuilt binaries.
func buildReleases(ctx context.Context, r *rig, _ *networkOptions) (func(), error) {
	r.releases = olderReleases()
	for len(r.releases) > r.runs {
		unused := r.random.IntN(len(r.releases))
		r.releases = slices.Delete(r.releases, unused, unused+1)
	}
	r.releasesDir = os.Getenv("RISKNET_CHAOS_RELEASES")
	if r.releasesDir != "" {
		return nil, nil
	}
	r.releasesDir = filepath.Join(r.dir, "releases")
	cleanup := func() { _ = os.RemoveAll(r.releasesDir) }
	for _, release := range r.releases {
		build := exec.CommandContext(ctx, "bash", "-euo", "pipefail", "-c",
			`"$(git rev-parse --show-toplevel)/.ci/build-release" "$2" "$1/$2"`, "build", r.releasesDir, release.Commit)
		if text, err := build.CombinedOutput(); err != nil {
			return cleanup, fmt.Errorf("build %s: %w: %s", release.Name, err, text)
		}
	}
	return cleanup, nil
}

// startOlderProgram raises the protocol version, and then starts an older release on a random
// node's data. The release does not support that version, so it must never become ready.
func startOlderProgram(ctx context.Context, r *rig) error {
	release := r.releases[(r.run-1)%len(r.releases)]
	protocol, err := r.raiseProtocol(ctx, release.Protocol+1)
	if err != nil {
		return err
	}
	name := r.randomNode()
	r.logf("starting %s on the data of %s, at protocol %d", release.Name, name, protocol)
	r.expectFailures(name)
	if err := r.Stop(name); err != nil {
		return err
	}
	r.programs[name] = filepath.Join(r.releasesDir, release.Commit)
	err = r.startProcess(name)
	delete(r.programs, name)
	if err != nil {
		return err
	}
	for deadline := time.Now().Add(r.randomDuration(5*time.Second, 15*time.Second)); time.Now().Before(deadline) && wait(ctx, 50*time.Millisecond); {
		if status, err := r.nodeStatus(ctx, name); err == nil && status.Ready {
			// The node wrongly claims that its data is current, which violates AnswersShowAge.
			r.witness.Violate(AnswersShowAge, name, "release %s became ready although it does not support protocol version %d", release.Name, protocol)
			break
		}
	}
	if err := r.Stop(name); err != nil {
		return err
	}
	return r.startNodes(ctx, name)
}

// raiseProtocol raises the network's protocol version to at least target, and returns the new version.
func (r *rig) raiseProtocol(ctx context.Context, target uint32) (uint32, error) {
	hub := r.clientsByNode["n1"]
	network, err := hub.Network(ctx)
	if err != nil {
		return 0, err
	}
	protocol := network.Protocol
	author, err := client.NewAuthor(ctx, hub)
	for ; err == nil && protocol < target; protocol++ {
		_, err = client.RaiseProtocol(ctx, hub, author, protocol+1)
	}
	if err != nil {
		return 0, fmt.Errorf("raise the protocol version to %d: %w", protocol, err)
	}
	return protocol, nil
}
