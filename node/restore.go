package node

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/risknet/risknet/api/backup"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/sys/durable"
	"github.com/risknet/risknet/internal/sys/system"
	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/node/controls/losses"
	"github.com/risknet/risknet/store"
)

// restoreDir is the directory in which a backup's state is unpacked.
const restoreDir = "restoring"

// removeIncomplete removes incomplete files left by an earlier process. The caller must hold the data
// directory's lock.
func removeIncomplete(cfg *config.Config) error {
	return errors.Join(store.Sweep(filepath.Join(cfg.Data, "state")), removeUnpacked(cfg))
}

func removeUnpacked(cfg *config.Config) error {
	return errors.Join(
		os.RemoveAll(filepath.Join(cfg.Data, restoreDir)),
		os.RemoveAll(filepath.Join(cfg.Data, losses.UnpackingDir)))
}

// Restore unpacks a backup into the empty data directory of a stopped node. The backup may be
// outdated, so the node begins a new incarnation (a new identity in raft). It cannot vote until it
// has caught up and the network has made it a voter again.
//
// If the backup has own data of the node's institution, the node merges them when it starts.
func Restore(ctx context.Context, cfg config.Config, backup *os.File) (store.ArchiveInfo, error) {
	result, err := restoreFile(ctx, &cfg, backup, RestoreOptions{})
	return result.State, err
}

// RestoreOptions are the options of [RestoreFrom].
type RestoreOptions struct {
	// OwnOnly restores only the institution's own data. The node may already have a state.
	OwnOnly bool
	// WithoutAnswers leaves out the stored answers and their outcomes, which are most of a large backup.
	WithoutAnswers bool
	// AnswersOnly restores only what WithoutAnswers has left out. It implies OwnOnly, and raises no alarm.
	AnswersOnly bool
}

// answerKinds are the kinds of own data that a restore can postpone.
var answerKinds = []string{"answers", "outcomes"}

// RestoreResult says what [RestoreFrom] has restored.
type RestoreResult struct {
	Path  string            // of the backup; in a folder, of its manifest
	State store.ArchiveInfo // zero with OwnOnly
	// Kinds names the kinds of own data that the node merges when it starts. It lacks all kinds if the
	// backup is of another institution. It lacks those that nodes do not copy if it is of another node.
	Kinds []string
	// LeftOutBytes is the size of the answers that WithoutAnswers has left out.
	LeftOutBytes int64
}

// RestoreFrom is like [Restore], but path may also be a folder of backups. It then takes the newest backup
// that the node made before it lost its data.
func RestoreFrom(ctx context.Context, cfg config.Config, path string, o RestoreOptions) (RestoreResult, error) {
	if o.AnswersOnly {
		o.OwnOnly = true
		var err error
		if path, err = backup.ChooseBeforeGeneration(path, losses.Generation(cfg.Data)); err != nil {
			return RestoreResult{}, err
		}
	}
	file, err := backup.OpenChosen(path, losses.LostAt(cfg.Data))
	if err != nil {
		return RestoreResult{}, err
	}
	defer file.Close()
	return restoreFile(ctx, &cfg, file, o)
}

func restoreFile(ctx context.Context, cfg *config.Config, file *os.File, o RestoreOptions) (result RestoreResult, err error) {
	b, err := backup.Open(file)
	if err != nil {
		return result, err
	}
	kinds, err := kindsToRestore(cfg, b, o)
	if err != nil {
		return result, err
	}
	kinds, result.LeftOutBytes = selectKinds(kinds, o)
	if o.AnswersOnly && len(kinds) == 0 {
		return result, problem.Errorf("BACKUP: %s contains no decisions from node %s; use a backup of this node", b.Path, cfg.Name)
	}
	result.Path = b.Path
	for _, kind := range kinds {
		result.Kinds = append(result.Kinds, kind.Name)
	}
	lock, err := lockData(cfg.Data)
	if err != nil {
		return result, err
	}
	defer lock.Close()
	if err := removeIncomplete(cfg); err != nil {
		return result, fmt.Errorf("data: %w", err)
	}
	// Everything is unpacked and verified before anything takes effect.
	if !o.OwnOnly {
		result.State, err = unpackState(ctx, cfg, b)
	}
	if err == nil && kinds != nil {
		err = unpackOwnData(ctx, cfg, b, kinds)
	}
	if err == nil {
		err = prepareOwnData(cfg, time.Now())
	}
	if err == nil && result.LeftOutBytes > 0 {
		err = keepBackup(cfg, b.Path)
	}
	switch {
	case err == nil && o.AnswersOnly:
		err = losses.PublishAddition(cfg.Data, b.Manifest)
	case err == nil && kinds != nil:
		err = losses.Publish(cfg.Data, b.Manifest)
	}
	// If we crash here, the node has no state, and the restore can be repeated.
	if err == nil && !o.OwnOnly {
		err = installState(cfg)
	}
	if err == nil && slices.Contains(result.Kinds, "answers") {
		err = backup.Release(b.Path)
	}
	return result, errors.Join(err, removeUnpacked(cfg))
}

// keepBackup protects the only backup with the postponed answers. It may fail outside backup.dir, such as on a
// read-only copy, because the node deletes nothing there.
func keepBackup(cfg *config.Config, path string) error {
	err := backup.Keep(path)
	folder, _ := os.Stat(filepath.Dir(path))
	prunedFolder, _ := os.Stat(cfg.Backup.Dir) // nil if it is not set
	if err != nil && os.SameFile(folder, prunedFolder) {
		return fmt.Errorf("backup.dir: %w", err)
	}
	return nil
}

// kindsToRestore returns the kinds of own data that the node may take from a backup, or nil.
func kindsToRestore(cfg *config.Config, b *backup.Backup, o RestoreOptions) ([]backup.Kind, error) {
	m := b.Manifest
	if m == nil && o.OwnOnly {
		return nil, problem.Errorf("BACKUP: %s contains no own data: it is damaged, or was made with --shared-only or by v0.3.0 or earlier; use another backup", b.Path)
	}
	if m == nil {
		return nil, nil
	}
	creds, err := loadCredentials(cfg.TLS)
	if err != nil {
		return nil, err
	}
	switch institution := creds.Identity.Institution; {
	case m.Network != cfg.Network:
		return nil, problem.Errorf("BACKUP: %s belongs to network %.16s, but this node belongs to %.16s; use a backup of this network", b.Path, m.Network, cfg.Network)
	case m.Institution != institution && o.OwnOnly:
		return nil, problem.Errorf("BACKUP: %s contains %s's own data, but this node belongs to %s; use your own institution's backup", b.Path, m.Institution, institution)
	case m.Institution != institution:
		return nil, nil
	}
	// A kind that is not copied is about one node, such as its alerts.
	isOfOtherNode := func(kind backup.Kind) bool { return !kind.IsCopied && m.Node != cfg.Name }
	return slices.DeleteFunc(slices.Clone(m.Kinds), isOfOtherNode), nil
}

// selectKinds applies the options about stored answers.
func selectKinds(kinds []backup.Kind, o RestoreOptions) (selected []backup.Kind, leftOutBytes int64) {
	for _, kind := range kinds {
		switch isAnswers := slices.Contains(answerKinds, kind.Name); {
		case isAnswers && o.WithoutAnswers:
			leftOutBytes += kind.Bytes()
		case isAnswers || !o.AnswersOnly || kind.Name == "findings": // both steps merge the findings
			selected = append(selected, kind)
		}
	}
	return selected, leftOutBytes
}

func unpackState(ctx context.Context, cfg *config.Config, b *backup.Backup) (info store.ArchiveInfo, err error) {
	self, err := incarnationFromConfig(cfg)
	if err != nil {
		return info, err
	}
	hasData, err := dirHasData(cfg.Data)
	if err != nil {
		return info, err
	}
	if hasData {
		return info, problem.Errorf("data: %s already contains node state; add --own-only to restore only your own data, or move the state and raft subdirectories elsewhere and try again", cfg.Data)
	}
	archive, size, err := b.OpenState()
	if err != nil {
		return info, err
	}
	defer archive.Close()
	if err := requireSpaceToUnpack(size, cfg.Data); err != nil {
		return info, fmt.Errorf("data: %w", err)
	}
	// The directory is empty, if it exists.
	if err := os.Remove(filepath.Join(cfg.Data, "state")); err != nil && !errors.Is(err, os.ErrNotExist) {
		return info, problem.Errorf("data: %w; the restored state replaces this directory, so it cannot be a mount point", err)
	}
	options := store.Options{Network: self.Network, Logger: slog.New(slog.DiscardHandler)}
	info, err = store.ReadArchive(filepath.Join(cfg.Data, restoreDir), contextReader{ctx, archive}, options)
	return info, explainArchiveError(b.Path, err)
}

func installState(cfg *config.Config) error {
	self, err := nextIncarnation(cfg)
	if err != nil {
		return err
	}
	if err := newIncarnation(cfg, self); err != nil {
		return err
	}
	// If we crash here, the node has no state, and the restore can be repeated.
	if err := os.Rename(filepath.Join(cfg.Data, restoreDir), filepath.Join(cfg.Data, "state")); err != nil {
		return err
	}
	return durable.SyncDir(cfg.Data)
}

func unpackOwnData(ctx context.Context, cfg *config.Config, b *backup.Backup, kinds []backup.Kind) error {
	var needed uint64
	for _, kind := range kinds {
		needed += uint64(kind.Bytes() + mergedBytes(&kind))
	}
	free, err := system.FreeBytes(cfg.Data)
	if err != nil {
		return fmt.Errorf("data: %w", err)
	}
	if free < needed {
		return problem.Errorf("data: %s: %d bytes are free, but %d may be needed to restore your own data; free some space", cfg.Data, free, needed)
	}
	return losses.Unpack(ctx, cfg.Data, b, kinds)
}

// mergedBytes returns how much the node writes when it merges an unpacked kind. Most kinds are written a second
// time. The files of answers are only moved.
func mergedBytes(kind *backup.Kind) int64 {
	if kind.Name == "answers" {
		return 0
	}
	return kind.Bytes()
}
