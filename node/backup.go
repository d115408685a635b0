package node

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"time"

	backupformat "github.com/risknet/risknet/api/backup"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/sys/system"
	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
)

// hasOnlyVote reports whether this node is the network's only voter.
func (n *Node) hasOnlyVote() bool {
	var voters []string
	for _, server := range n.replication.raft.Servers() {
		if server.Voter {
			voters = append(voters, server.ID)
		}
	}
	return len(voters) == 1 && voters[0] == n.recovery.self.raftServerID()
}

// verifyPrefix is the name prefix of the temporary directories that VerifyBackup creates.
const verifyPrefix = "risknet-verify-"

// VerifyBackup checks a backup. It unpacks the state into a temporary directory under scratch.
func VerifyBackup(ctx context.Context, backup *os.File, scratch string) (store.ArchiveInfo, error) {
	removeOldVerifications(scratch)
	b, err := backupformat.Open(backup)
	if err != nil {
		return store.ArchiveInfo{}, err
	}
	if err := b.VerifyOwnData(ctx); err != nil {
		return store.ArchiveInfo{}, err
	}
	archive, size, err := b.OpenState()
	if err != nil {
		return store.ArchiveInfo{}, err
	}
	defer archive.Close()
	if err := requireSpaceToUnpack(size, scratch); err != nil {
		return store.ArchiveInfo{}, problem.Errorf("scratch: %w, or use another directory", err)
	}
	dir, err := os.MkdirTemp(scratch, verifyPrefix+"*")
	if err != nil {
		return store.ArchiveInfo{}, problem.Errorf("scratch: %w; specify a writable directory", err)
	}
	defer os.RemoveAll(dir)
	lock, err := lockData(dir)
	if err != nil {
		return store.ArchiveInfo{}, err
	}
	defer lock.Close()
	info, err := store.ReadArchive(filepath.Join(dir, "state"), contextReader{ctx, archive}, store.Options{Logger: slog.New(slog.DiscardHandler)})
	return info, explainArchiveError(b.Path, err)
}

// explainArchiveError adds the file name to err if the file is damaged or is not a backup.
func explainArchiveError(path string, err error) error {
	if errors.Is(err, store.ErrArchive) || errors.Is(err, store.ErrDamagedImage) || errors.Is(err, store.ErrChunk) {
		return problem.Errorf("BACKUP: %s is not a complete backup of this network (%w); use another copy, or an older backup", path, err)
	}
	return err
}

// removeOldVerifications removes the directories left by killed verifications. It skips locked
// directories, which are still in use.
func removeOldVerifications(scratch string) {
	oldDirs, _ := filepath.Glob(filepath.Join(scratch, verifyPrefix+"*")) // the pattern is well-formed
	for _, dir := range oldDirs {
		lock, err := lockDataWithTimeout(0, dir)
		if err != nil {
			continue
		}
		_ = os.RemoveAll(dir) // if this fails, only disk space is lost
		_ = lock.Close()
	}
}

// requireSpaceToUnpack returns an error if unpacking a backup could fill the disk. Badger, the
// storage engine, writes to memory-mapped files, so a full disk would crash the process. Unpacking
// temporarily needs about twice the size of the backup.
func requireSpaceToUnpack(stateBytes int64, dir string) error {
	free, err := system.FreeBytes(dir)
	if err != nil {
		return err
	}
	if need := 2*uint64(stateBytes) + 128<<20; free < need {
		return problem.Errorf("%s: %d bytes are free, but %d may be needed to unpack the backup; free some space", dir, free, need)
	}
	return nil
}

// contextReader is a reader that fails once its context is done.
type contextReader struct {
	ctx    context.Context
	source io.Reader
}

func (s contextReader) Read(p []byte) (int, error) {
	if err := s.ctx.Err(); err != nil {
		return 0, err
	}
	return s.source.Read(p)
}

// nextIncarnation returns an incarnation numbered higher than those in the anchor and data
// directories. The number is never 1, because the node may have run before even if its incarnation
// files are missing.
func nextIncarnation(cfg *config.Config) (incarnation, error) {
	self, err := incarnationFromConfig(cfg)
	if err != nil {
		return self, err
	}
	for _, dir := range []string{cfg.Anchor, cfg.Data} {
		if found, err := readIncarnation(dir); err == nil && found != nil && found.Node == self.Node {
			self.Number = max(self.Number, found.Number)
		}
	}
	self.Number = nextIncarnationNumber(self.Number, time.Now())
	return self, nil
}

// incarnationFromConfig returns the first incarnation of the node that cfg describes.
func incarnationFromConfig(cfg *config.Config) (self incarnation, err error) {
	if self.Node, err = risk.ParseID(cfg.ID); err != nil {
		return self, err
	}
	self.Network, err = risk.ParseHash(cfg.Network)
	self.Number = 1
	return self, err
}
