package node

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/sys/durable"
	"github.com/risknet/risknet/internal/sys/fault"
	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/store"
)

// The state is derived from the raft log. If only the state is damaged and the log is complete, the
// node replaces the state, and keeps its log, its votes and its incarnation.

var errStateMissing = problem.Errorf("%w: the state is missing", store.ErrDamaged)

// isStateMissing reports whether the state's directory is absent or empty, although the anchor
// shows that this node has applied entries.
func isStateMissing(cfg *config.Config) bool {
	entries, err := os.ReadDir(filepath.Join(cfg.Data, "state"))
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return false // opening the state reports the error
	}
	return len(entries) == 0 && readAnchoredPosition(cfg).LogIndex > 0
}

// verifyState reads the whole state of a stopped node. It reports damage as store.ErrDamaged.
func verifyState(ctx context.Context, cfg *config.Config) error {
	_, err := withState(cfg, func(s *store.Store, _ *RecoverInfo) error {
		_, err := s.VerifyAll(ctx)
		return err
	})
	return err
}

// rebuildFromLog replaces a damaged state, and reports whether it did. The node must then be opened
// again, which repeats all tests for outdated data.
func (r *recovery) rebuildFromLog(ctx context.Context) (isRebuilt bool, err error) {
	if r.anchor.load().Size == 0 {
		return false, nil // the result could not be verified
	}
	replay, err := newLogReplay(&r.cfg)
	if errors.Is(err, errCannotReplay) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	if err := verifyState(ctx, &r.cfg); !errors.Is(err, store.ErrDamaged) {
		return false, err
	}
	r.log.Warn("rebuilding the damaged state from this node's log", "entries", replay.anchored.LogIndex)
	err = replay.run(ctx, func(dir string) error { return replaceDamagedState(&r.cfg, dir, r.now()) })
	return err == nil, err
}

// replaceDamagedState moves the state aside, and puts the state from newDir in its place.
func replaceDamagedState(cfg *config.Config, newDir string, now time.Time) error {
	// If we crash here, the next start finds the damage again.
	fault.Point("node: log replayed")
	if err := putAside(cfg.Data, nextIncarnationNumber(0, now), "state"); err != nil {
		return err
	}
	if err := removeIfExists(untrustedPath(cfg)); err != nil {
		return err
	}
	// If we crash here, the state is missing, so the next start replays the log again.
	fault.Point("node: before the replayed state is installed")
	stateDir := filepath.Join(cfg.Data, "state")
	if err := removeIfExists(stateDir); err != nil { // putAside leaves an empty directory
		return err
	}
	if err := os.Rename(newDir, stateDir); err != nil {
		return err
	}
	return durable.SyncDir(cfg.Data)
}

// withReplayedState passes a directory with a temporary replacement for the damaged state to use.
func withReplayedState(ctx context.Context, cfg *config.Config, use func(dir string) error) error {
	replay, err := newLogReplay(cfg)
	if err != nil {
		return err
	}
	return replay.run(ctx, use)
}

// explainUnusableState adds the remedy if a recovery can use neither the state nor the log.
func explainUnusableState(damage, replayErr error) error {
	if !errors.Is(replayErr, errCannotReplay) {
		return replayErr
	}
	return problem.Errorf("%w. Use another voter if one is left. Otherwise restore a backup first: move the directories state and raft to a safe place, and run `risknet node restore --config node.yaml BACKUP`. Then move raft back, because it may contain the commands since the backup, and run this command again before you start the node",
		fmt.Errorf("%w; %w", damage, replayErr))
}
