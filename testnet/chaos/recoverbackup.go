//go:build chaos

package chaos

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/risknet/risknet/node/base/config"
)

// recoverOldBackup deletes the data of all voters, and then recovers the network from an old
// backup. The non-voting nodes still have every acknowledged command, so no command may be lost.
func recoverOldBackup(ctx context.Context, r *rig) error {
	firstNode, err := r.Node(r.names()[0])
	if err != nil {
		return err
	}
	backup := filepath.Join(r.dir, "old.risknet")
	if err := os.RemoveAll(backup); err != nil {
		return err
	}
	if output, err := r.runRisknet("node", "backup", "--profile", r.Profiles["hub"], backup); err != nil {
		return fmt.Errorf("backup: %w: %s", err, output)
	}
	if err := r.load.publishMany(500, 20); err != nil {
		return err
	}
	if err := r.loseVoters(ctx); err != nil {
		return err
	}
	if output, err := r.runRisknet("node", "restore", "--config", firstNode.Config, backup); err != nil {
		return fmt.Errorf("restore: %w: %s", err, output)
	}
	output, err := r.runRisknet("cluster", "recover", "--config", firstNode.Config, "--yes")
	if err == nil || !strings.Contains(output, "--fetch-from") {
		return fmt.Errorf("expected recovery from an old backup to fail and suggest --fetch-from: %v: %s", err, output)
	}
	_, rest, _ := strings.Cut(output, "--fetch-from ")
	source, _, _ := strings.Cut(rest, " ")
	// Crash the command while it replaces the state, and then run it again.
	crashPoint := []string{"store: archive before CURRENT", "store: restore before CURRENT", "store: restore after CURRENT"}[r.random.IntN(3)]
	if err := r.crashAndRerun(crashPoint, "cluster", "recover", "--config", firstNode.Config, "--yes", "--fetch-from", source); err != nil {
		return err
	}
	if err := r.startNodes(ctx, firstNode.Name); err != nil {
		return err
	}
	return r.startNodes(ctx, r.names()[1:r.voters]...)
}

// loseVoters kills all voters and deletes their data. It kills the leader last, after the
// non-voters have caught up with it.
func (r *rig) loseVoters(ctx context.Context) error {
	leader, err := r.leader(ctx)
	if err != nil {
		return err
	}
	voters, nonVoters := r.names()[:r.voters], r.names()[r.voters:]
	r.expectFailures(r.names()...) // without a leader, all nodes become stale
	if err := r.kill(namesExcept(voters, leader)...); err != nil {
		return err
	}
	catchUpCtx, cancel := context.WithTimeout(ctx, 30*time.Second)
	defer cancel()
	err = retryUntilOK(catchUpCtx, 20*time.Millisecond, func() error { return r.requireSameProgress(catchUpCtx, leader, nonVoters) })
	if err != nil {
		return err
	}
	if err := r.kill(leader); err != nil {
		return err
	}
	for _, name := range voters {
		p, err := r.Node(name)
		if err != nil {
			return err
		}
		cfg, err := config.Load(p.Config)
		if err != nil {
			return err
		}
		if err := errors.Join(os.RemoveAll(cfg.Data), os.RemoveAll(cfg.Anchor)); err != nil {
			return err
		}
	}
	return nil
}

// requireSameProgress compares the commit index as well as the ledger, because the leader may have told only one
// node of a commit that nobody has applied yet. Recovery fetches only what a second institution confirms.
func (r *rig) requireSameProgress(ctx context.Context, leader string, others []string) error {
	want, err := r.nodeStatus(ctx, leader)
	if err != nil {
		return err
	}
	for _, name := range slices.Concat(others, []string{leader}) { // the leader may have advanced meanwhile
		if got, err := r.nodeStatus(ctx, name); err != nil || got.Size != want.Size || got.Committed != want.Committed {
			return errors.Join(err, fmt.Errorf("%s has not caught up with %s", name, leader))
		}
	}
	return nil
}

// runRisknet runs the program and returns its combined output.
func (r *rig) runRisknet(args ...string) (string, error) {
	output, err := exec.Command(r.program, args...).CombinedOutput()
	return strings.TrimSpace(string(output)), err
}
