package node

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"time"

	"github.com/risknet/risknet/internal/durable"
	"github.com/risknet/risknet/node/system"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
)

// BackupInfo describes the content of a backup.
type BackupInfo = store.ArchiveInfo

// verifyPrefix is the name prefix of the temporary directories that VerifyBackup creates.
const verifyPrefix = "risknet-verify-"

// VerifyBackup checks a backup by unpacking it into a temporary directory under scratch.
func VerifyBackup(ctx context.Context, backup *os.File, scratch string) (BackupInfo, error) {
	removeOldVerifications(scratch)
	if err := requireSpaceToUnpack(backup, scratch); err != nil {
		return BackupInfo{}, fmt.Errorf("scratch: %w, or use another directory", err)
	}
	dir, err := os.MkdirTemp(scratch, verifyPrefix+"*")
	if err != nil {
		return BackupInfo{}, fmt.Errorf("scratch: %w; specify a writable directory", err)
	}
	defer os.RemoveAll(dir)
	lock, err := lockData(dir)
	if err != nil {
		return BackupInfo{}, err
	}
	defer lock.Close()
	info, err := store.ReadArchive(filepath.Join(dir, "state"), contextReader{ctx, backup}, store.Options{Logger: slog.New(slog.DiscardHandler)})
	return info, explainArchiveError(backup, err)
}

// explainArchiveError adds the file name to err if the file is damaged or is not a backup.
func explainArchiveError(backup *os.File, err error) error {
	if errors.Is(err, store.ErrArchive) || errors.Is(err, store.ErrDamagedImage) || errors.Is(err, store.ErrChunk) {
		return fmt.Errorf("BACKUP: %s is not a complete backup of this network (%w); use another copy, or an older backup", backup.Name(), err)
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
func requireSpaceToUnpack(backup *os.File, dir string) error {
	info, err := backup.Stat()
	if err != nil {
		return err
	}
	free, err := system.FreeBytes(dir)
	if err != nil {
		return err
	}
	if need := 2*uint64(info.Size()) + 128<<20; free < need {
		return fmt.Errorf("%s: %d bytes are free, but %d may be needed to unpack the backup; free some space", dir, free, need)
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

// restoreDir is the directory in which a backup is unpacked.
const restoreDir = "restoring"

// removeIncomplete removes incomplete files left by an earlier process. The caller must hold the data
// directory's lock.
func removeIncomplete(cfg *Config) error {
	return errors.Join(store.Sweep(filepath.Join(cfg.Data, "state")), os.RemoveAll(filepath.Join(cfg.Data, restoreDir)))
}

// Restore unpacks a backup into the empty data directory of a stopped node. The backup may be
// outdated, so the node begins a new incarnation (a new identity in raft). It cannot vote until it
// has caught up and the network has made it a voter again.
func Restore(ctx context.Context, cfg Config, backup *os.File) (BackupInfo, error) {
	lock, err := lockData(cfg.Data)
	if err != nil {
		return BackupInfo{}, err
	}
	defer lock.Close()
	self, err := nextIncarnation(&cfg)
	if err != nil {
		return BackupInfo{}, err
	}
	hasData, err := dirHasData(cfg.Data)
	if err != nil {
		return BackupInfo{}, err
	}
	if hasData {
		return BackupInfo{}, fmt.Errorf("data: %s already has a state; stop the node, move the subdirectories state and raft elsewhere, and try again", cfg.Data)
	}
	if err := errors.Join(removeIncomplete(&cfg), requireSpaceToUnpack(backup, cfg.Data)); err != nil {
		return BackupInfo{}, fmt.Errorf("data: %w", err)
	}
	state := filepath.Join(cfg.Data, "state")
	if err := os.Remove(state); err != nil && !errors.Is(err, os.ErrNotExist) { // the directory is empty
		return BackupInfo{}, fmt.Errorf("data: %w; the restored state replaces this directory, so it cannot be a mount point", err)
	}
	temp := filepath.Join(cfg.Data, restoreDir)
	info, err := store.ReadArchive(temp, contextReader{ctx, backup}, store.Options{Network: self.Network, Logger: slog.New(slog.DiscardHandler)})
	if err != nil {
		return info, errors.Join(explainArchiveError(backup, err), os.RemoveAll(temp))
	}
	if err := newIncarnation(&cfg, self); err != nil {
		return info, err
	}
	// If we crash here, the node has no data, and the restore can be repeated.
	if err := os.Rename(temp, state); err != nil {
		return info, err
	}
	return info, durable.SyncDir(cfg.Data)
}

// nextIncarnation returns an incarnation numbered higher than those in the anchor and data
// directories. The number is never 1, because the node may have run before even if its incarnation
// files are missing.
func nextIncarnation(cfg *Config) (incarnation, error) {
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
func incarnationFromConfig(cfg *Config) (self incarnation, err error) {
	if self.Node, err = risk.ParseID(cfg.ID); err != nil {
		return self, err
	}
	self.Network, err = risk.ParseHash(cfg.Network)
	self.Number = 1
	return self, err
}
