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

// verifyPrefix begins the name of a directory in which a backup is verified.
const verifyPrefix = "risknet-verify-"

// VerifyBackup reads a whole backup like a restore. It uses a temporary directory below scratch.
func VerifyBackup(ctx context.Context, backup *os.File, scratch string) (BackupInfo, error) {
	removeOldVerifications(scratch)
	if err := requireSpaceToUnpack(backup, scratch); err != nil {
		return BackupInfo{}, fmt.Errorf("scratch: %w, or name another directory", err)
	}
	dir, err := os.MkdirTemp(scratch, verifyPrefix+"*")
	if err != nil {
		return BackupInfo{}, fmt.Errorf("scratch: %w; name a directory where you may write", err)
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

// explainArchiveError adds the name of the file to an error if the file is damaged or not a backup.
func explainArchiveError(backup *os.File, err error) error {
	if errors.Is(err, store.ErrArchive) || errors.Is(err, store.ErrDamagedImage) || errors.Is(err, store.ErrChunk) {
		return fmt.Errorf("BACKUP: %s is not a complete backup of this network (%w); use another copy, or an older backup", backup.Name(), err)
	}
	return err
}

// removeOldVerifications removes the directories of verifications that were killed. A running one holds
// the lock of its directory.
func removeOldVerifications(scratch string) {
	oldDirs, _ := filepath.Glob(filepath.Join(scratch, verifyPrefix+"*")) // the pattern is well-formed
	for _, dir := range oldDirs {
		lock, err := lockWithin(0, dir)
		if err != nil {
			continue
		}
		_ = os.RemoveAll(dir) // if this fails, only disk space is lost
		_ = lock.Close()
	}
}

// requireSpaceToUnpack returns an error if a backup could fill the disk. Badger writes through mapped
// files, so a full disk would end the process. A state takes about as much space as its backup, and the
// same again while it is built.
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
		return fmt.Errorf("%s: %d bytes are free there, and %d may be needed to unpack the backup; free some first", dir, free, need)
	}
	return nil
}

// contextReader reads until the context ends.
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

// removeIncomplete removes incomplete files that an earlier process has left. The caller holds the lock
// of the data directory.
func removeIncomplete(cfg *Config) error {
	return errors.Join(store.Sweep(filepath.Join(cfg.Data, "state")), os.RemoveAll(filepath.Join(cfg.Data, restoreDir)))
}

// Restore puts a backup into the empty data directory of a node that does not run. The backup is older
// than the network, so the node begins a new incarnation with it. It has no vote until the network has
// brought it up to date and given it one.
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
		return BackupInfo{}, fmt.Errorf("data: %s already has a state; stop the node, move the directories state and raft away, and try again", cfg.Data)
	}
	if err := errors.Join(removeIncomplete(&cfg), requireSpaceToUnpack(backup, cfg.Data)); err != nil {
		return BackupInfo{}, fmt.Errorf("data: %w", err)
	}
	state := filepath.Join(cfg.Data, "state")
	if err := os.Remove(state); err != nil && !errors.Is(err, os.ErrNotExist) { // it is empty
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
	// If we crash here, the node begins with nothing; the restore can be repeated.
	if err := os.Rename(temp, state); err != nil {
		return info, err
	}
	return info, durable.SyncDir(cfg.Data)
}

// nextIncarnation returns an incarnation after all those in the directories. It is never the first one,
// because a state without an incarnation file has had one before.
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
	self.Number = nextNumber(self.Number, time.Now())
	return self, nil
}

// incarnationFromConfig returns the first incarnation of the node in a configuration.
func incarnationFromConfig(cfg *Config) (self incarnation, err error) {
	if self.Node, err = risk.ParseID(cfg.ID); err != nil {
		return self, err
	}
	self.Network, err = risk.ParseHash(cfg.Network)
	self.Number = 1
	return self, err
}
