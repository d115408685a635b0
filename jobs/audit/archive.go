package audit

import (
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"

	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
	"github.com/risknet/risknet/store/ledger"
)

// VerifyArchive verifies the shared state of a backup without contacting a node. It replays every
// leaf, and compares the result with the backup's records. Of the options, it uses Network, Dir and
// Progress.
//
// The ledger must begin with the leaves of trusted, a checkpoint that the caller has verified. An
// archive contains no signature of a node, so the order, times and completeness of later leaves are
// unconfirmed. If trusted is nil, that applies to all leaves.
func VerifyArchive(ctx context.Context, archive io.Reader, trusted *ledger.Checkpoint, o Options) (report *Report, err error) {
	dir, err := os.MkdirTemp(o.Dir, "risknet-audit-")
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	unpacked, storeOptions := filepath.Join(dir, "backup"), store.Options{Logger: discardLogger}
	info, err := store.ReadArchive(unpacked, archive, storeOptions)
	if errors.Is(err, store.ErrArchive) || errors.Is(err, store.ErrDamagedImage) || errors.Is(err, store.ErrChunk) {
		return nil, changedArchiveError(err)
	}
	if err != nil {
		return nil, err
	}
	if err := validateArchive(&info, trusted, o.Network); err != nil {
		return nil, err
	}
	source, err := store.Open(unpacked, storeOptions)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, source.Close()) }()
	replica, err := NewReplica(nil, Options{Network: info.Network, Dir: dir, Progress: o.Progress})
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, replica.Close()) }()
	if err := replica.replayArchive(ctx, source, trusted); err != nil {
		return nil, err
	}
	return &Report{Network: info.Network, Size: info.Size, Root: ledger.Hash(info.Root), Entries: info.Size}, nil
}

func changedArchiveError(err error) error {
	return problem.Errorf("the file was changed, is damaged, or is not a backup (%w); ask for another copy", err)
}

// validateArchive finds the problems that need no replay.
func validateArchive(info *store.ArchiveInfo, trusted *ledger.Checkpoint, network risk.Hash) error {
	switch {
	case !network.IsZero() && info.Network != network:
		return problem.Errorf("the backup belongs to network %s, not %s; ask for a backup of your network", info.Network, network)
	case info.LedgerFrom > 0:
		return problem.Errorf("the backup lacks the ledger's first %d entries, so it cannot be replayed; ask for a backup from a node that has the whole ledger", info.LedgerFrom)
	case trusted != nil && info.Size < trusted.Size:
		return problem.Errorf("the backup has %d ledger entries, but the checkpoint has %d: the backup is older, or entries were removed; ask for a newer backup", info.Size, trusted.Size)
	}
	return nil
}

// replayArchive rebuilds the state of source in an empty replica, and compares the two.
func (r *Replica) replayArchive(ctx context.Context, source *store.Store, trusted *ledger.Checkpoint) error {
	if trusted != nil {
		if err := r.replayFrom(ctx, source, trusted.Size); err != nil {
			return err
		}
		if ledger.Hash(r.Head().Root) != trusted.Root {
			return problem.Errorf("the backup's first %d ledger entries contradict the checkpoint, so the history was changed; keep both files as evidence", trusted.Size)
		}
	}
	if err := r.replayFrom(ctx, source, source.Head().Size); err != nil {
		return err
	}
	if r.Head() != source.Head() || r.store.Digest() != source.Digest() {
		return problem.Errorf("the backup's records do not match its ledger, so the backup was changed; keep it as evidence")
	}
	_, err := source.VerifyAll(ctx) // recomputes the digest from the records
	if errors.Is(err, store.ErrDamaged) {
		return changedArchiveError(err)
	}
	return err
}

// replayFrom applies the leaves of source until the replica has the given size.
func (r *Replica) replayFrom(ctx context.Context, source *store.Store, size uint64) error {
	for first := r.Head().Size; first < size; first = r.Head().Size {
		err := ctx.Err()
		leaves := make([][]byte, min(size-first, ledger.TileWidth))
		for i := 0; i < len(leaves) && err == nil; i++ {
			leaves[i], err = source.Leaf(first + uint64(i))
		}
		if err != nil {
			return err
		}
		err = r.apply(ctx, first, leaves)
		if replayErr, ok := errors.AsType[*store.ReplayError](err); ok {
			return newBadLeaf(replayErr.Leaf, i18n.Pair(replayErr.Reason, replayErr.ReasonInChinese))
		}
		if err != nil {
			return err
		}
		r.options.Progress(r.Head().Size, source.Head().Size)
	}
	return nil
}
