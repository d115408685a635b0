//go:build chaos

package chaos

import (
	"context"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"time"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/testkit/releases"
	"github.com/risknet/risknet/risk"
)

// protocolByRelease maps the commit of each release that lacks today's protocol version to the newest
// one that it supports.
var protocolByRelease = olderProtocols()

func olderProtocols() map[string]uint32 {
	protocols := map[string]uint32{}
	for _, release := range releases.All {
		if release.Protocol < risk.ProtocolVersion {
			protocols[release.Commit] = release.Protocol
		}
	}
	return protocols
}

// missingReleaseError counts as a missing program.
type missingReleaseError struct{ error }

func (missingReleaseError) Is(target error) bool { return target == exec.ErrNotFound }

// checkReleasesAvailable returns an error if neither the binaries nor the sources of the releases are
// available.
func checkReleasesAvailable() error {
	for _, commit := range slices.Sorted(maps.Keys(protocolByRelease)) {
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

// buildReleases builds the earlier releases from the git history, unless RISKNET_CHAOS_RELEASES
// points to prebuilt binaries.
func buildReleases(ctx context.Context, r *rig, _ *networkOptions) (func(), error) {
	r.releasesDir = os.Getenv("RISKNET_CHAOS_RELEASES")
	if r.releasesDir != "" {
		return nil, nil
	}
	r.releasesDir = filepath.Join(r.dir, "releases")
	cleanup := func() { _ = os.RemoveAll(r.releasesDir) }
	for commit := range protocolByRelease {
		build := exec.CommandContext(ctx, "bash", "-euo", "pipefail", "-c",
			`"$(git rev-parse --show-toplevel)/.ci/build-release" "$2" "$1/$2"`, "build", r.releasesDir, commit)
		if text, err := build.CombinedOutput(); err != nil {
			return cleanup, fmt.Errorf("build %s: %w: %s", commit, err, text)
		}
	}
	return cleanup, nil
}

// startOlderProgram raises the protocol version, and then starts an older release on a random
// node's data. The release does not support that version, so it must never become ready.
func startOlderProgram(ctx context.Context, r *rig) error {
	protocol, err := r.raiseProtocol(ctx)
	if err != nil {
		return err
	}
	olderReleases := slices.DeleteFunc(slices.Sorted(maps.Keys(protocolByRelease)), func(commit string) bool { return protocolByRelease[commit] >= protocol })
	release, name := olderReleases[r.random.IntN(len(olderReleases))], r.randomNode()
	r.expectFailures(name)
	if err := r.Stop(name); err != nil {
		return err
	}
	r.programs[name] = filepath.Join(r.releasesDir, release)
	err = r.startProcess(name)
	delete(r.programs, name)
	if err != nil {
		return err
	}
	for deadline := time.Now().Add(r.randomDuration(5*time.Second, 15*time.Second)); time.Now().Before(deadline) && wait(ctx, 50*time.Millisecond); {
		if status, err := r.nodeStatus(ctx, name); err == nil && status.Ready {
			// The node wrongly claims that its data is current, which violates AnswersShowAge.
			r.witness.Violate(AnswersShowAge, name, "release %s became ready although it does not support protocol version %d", release, protocol)
			break
		}
	}
	if err := r.Stop(name); err != nil {
		return err
	}
	return r.startNodes(ctx, name)
}

// raiseProtocol raises the network's protocol version to 7, or sometimes by one more, and returns
// the new version. A network's version cannot be lowered. So once the newest version is reached,
// raiseProtocol sometimes requests a fresh network for the next run.
func (r *rig) raiseProtocol(ctx context.Context) (uint32, error) {
	hub := r.clientsByNode["n1"]
	network, err := hub.Network(ctx)
	if err != nil {
		return 0, err
	}
	protocol, target := network.Protocol, uint32(7)
	if protocol >= target && r.random.IntN(2) == 0 {
		target = min(protocol+1, risk.ProtocolVersion)
	}
	author, err := client.NewAuthor(ctx, hub)
	for ; err == nil && protocol < target; protocol++ {
		_, err = client.RaiseProtocol(ctx, hub, author, protocol+1)
	}
	if err != nil {
		return 0, fmt.Errorf("raise the protocol version to %d: %w", protocol, err)
	}
	r.replaceNetwork = protocol == risk.ProtocolVersion && r.random.IntN(3) == 0
	return protocol, nil
}
