package node

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/risknet/risknet/consensus"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/node/replica/statemachine"
	"github.com/risknet/risknet/store"
	"github.com/risknet/risknet/store/ledger"
)

// errCannotReplay means that the raft log cannot replace the state. Other errors of a replay, such as
// a full disk, say nothing about the log.
var errCannotReplay = problem.Errorf("the state cannot be rebuilt from the log")

// replayBatchSize is how many entries a replay applies at a time.
const replayBatchSize = 256

// logReplay derives a new state from the raft log of a stopped node. The log does not record which
// entries are committed, so the replay ends at the position in the anchor. Raft delivers the rest.
type logReplay struct {
	cfg      *config.Config
	anchored ledger.Anchor
}

// newLogReplay returns errCannotReplay unless the log is intact, begins at the first entry and
// reaches the anchor.
func newLogReplay(cfg *config.Config) (*logReplay, error) {
	if isMarkedDiverged(cfg) {
		return nil, problem.Errorf("%w: this node has diverged from the network", errCannotReplay)
	}
	stored, err := consensus.Inspect(filepath.Join(cfg.Data, "raft"))
	if errors.Is(err, consensus.ErrDamaged) {
		return nil, fmt.Errorf("%w: %w", errCannotReplay, err)
	}
	if err != nil {
		return nil, err
	}
	if stored.First != 1 {
		return nil, problem.Errorf("%w: the log no longer contains the first entries", errCannotReplay)
	}
	anchored := readAnchoredPosition(cfg)
	if stored.Last < anchored.LogIndex {
		return nil, problem.Errorf("%w: the log ends at entry %d, but this node had entry %d", errCannotReplay, stored.Last, anchored.LogIndex)
	}
	return &logReplay{cfg: cfg, anchored: anchored}, nil
}

// run builds the state in a temporary directory, verifies it, and passes that directory to use.
func (r *logReplay) run(ctx context.Context, use func(dir string) error) error {
	dir := filepath.Join(r.cfg.Data, restoreDir)
	if err := os.RemoveAll(dir); err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	_, err := withStateIn(r.cfg, dir, func(s *store.Store, _ *RecoverInfo) error {
		if err := r.applyCommitted(ctx, s); err != nil {
			return err
		}
		return r.verify(ctx, s)
	})
	if err != nil {
		return err
	}
	return use(dir)
}

func (r *logReplay) applyCommitted(ctx context.Context, s *store.Store) error {
	var batch []consensus.Entry
	flush := func() error {
		if len(batch) == 0 {
			return nil
		}
		if err := requireReserve(r.cfg.Data, uint64(r.cfg.Disk.Reserve), 0); err != nil {
			return err
		}
		s.Apply(statemachine.Entries(batch))
		batch = batch[:0]
		return errors.Join(s.Err(), ctx.Err())
	}
	err := consensus.VisitUnapplied(filepath.Join(r.cfg.Data, "raft"), consensus.Position{}, func(e consensus.Entry) error {
		// The anchor's ledger size can be newer than its index. Entries after that index are therefore
		// applied one by one, until the ledger has that size.
		isAfterIndex := e.Index > r.anchored.LogIndex
		if isAfterIndex || len(batch) == replayBatchSize {
			if err := flush(); err != nil {
				return err
			}
		}
		if !isAfterIndex || s.Head().Size < r.anchored.Size {
			batch = append(batch, e)
		}
		return nil
	})
	if err != nil {
		return err
	}
	return flush()
}

func (r *logReplay) verify(ctx context.Context, s *store.Store) error {
	if r.anchored.Size == 0 {
		return nil
	}
	root, err := ledger.RootAt(min(r.anchored.Size, s.Head().Size), s.Hashes)
	if err != nil {
		return err
	}
	if root != r.anchored.Root {
		return problem.Errorf("%w: the result differs from the ledger that the anchor recorded", errCannotReplay)
	}
	_, err = s.VerifyAll(ctx)
	return err
}
