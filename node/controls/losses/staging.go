package losses

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/risknet/risknet/api/backup"
	"github.com/risknet/risknet/internal/sys/durable"
)

// A restore unpacks the own data into the data directory, and the node merges them when it starts:
//
//	restored/TIME/backup.json    the manifest
//	restored/TIME/started        exists once the node has begun the incident
//	restored/TIME/kinds/KIND/    the streams of a kind, until they are merged
const (
	// StagingDir is the directory of unpacked backups, within the data directory.
	StagingDir = "restored"
	// UnpackingDir is the directory of a backup that is being unpacked, within the data directory.
	UnpackingDir = "restoring-own"

	stagedManifest = "backup.json"
	startedMarker  = "started"
	kindsDir       = "kinds"
)

// Unpack verifies and unpacks kinds of a backup. The node ignores them until [Publish] is called.
func Unpack(ctx context.Context, dataDir string, b *backup.Backup, kinds []backup.Kind) error {
	dir := filepath.Join(dataDir, UnpackingDir)
	if err := os.RemoveAll(dir); err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Join(dir, kindsDir), 0o700); err != nil {
		return err
	}
	for _, kind := range kinds {
		for _, stream := range kind.Streams {
			path := filepath.Join(dir, kindsDir, kind.Name, filepath.FromSlash(stream.Name))
			if err := unpackStream(ctx, path, b, &stream); err != nil {
				return err
			}
		}
	}
	manifest, err := b.Manifest.Encode()
	if err != nil {
		return err
	}
	if err := durable.ReplaceFile(filepath.Join(dir, stagedManifest), manifest); err != nil {
		return err
	}
	return filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.IsDir() {
			return err
		}
		return durable.SyncDir(path)
	})
}

func unpackStream(ctx context.Context, path string, b *backup.Backup, stream *backup.Stream) error {
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return err
	}
	file, err := os.OpenFile(path, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	if err = b.CopyStream(ctx, file, stream); err == nil {
		err = file.Sync()
	}
	return errors.Join(err, file.Close())
}

// Publish hands the unpacked backup to the node's next start.
func Publish(dataDir string, manifest *backup.Manifest) error {
	return publishAs(dataDir, fmt.Sprintf("%013d", manifest.MadeAtMs))
}

// PublishAddition is like [Publish], for kinds that an earlier restore has left out. It begins no incident, and
// does not replace what that restore has unpacked.
func PublishAddition(dataDir string, manifest *backup.Manifest) error {
	if err := durable.ReplaceFile(filepath.Join(dataDir, UnpackingDir, startedMarker), nil); err != nil {
		return err
	}
	return publishAs(dataDir, fmt.Sprintf("%013d-addition", manifest.MadeAtMs))
}

func publishAs(dataDir, name string) error {
	staging := filepath.Join(dataDir, StagingDir)
	if err := os.MkdirAll(staging, 0o700); err != nil {
		return err
	}
	dir := filepath.Join(staging, name)
	if err := removeStaged(dir); err != nil { // the same backup, restored before
		return err
	}
	if err := os.Rename(filepath.Join(dataDir, UnpackingDir), dir); err != nil {
		return err
	}
	return errors.Join(durable.SyncDir(staging), durable.SyncDir(dataDir))
}

// removeStaged removes an unpacked backup. The manifest goes first, so a crash leaves nothing that is merged.
func removeStaged(dir string) error {
	if err := os.Remove(filepath.Join(dir, stagedManifest)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return os.RemoveAll(dir)
}

// staged is an unpacked backup that is not merged completely.
type staged struct {
	dir string
	*backup.Manifest
	// tried has the last attempt for each kind. Another is made only if more is known.
	tried map[string]knowledge
}

func (s *staged) kindDir(kind string) string { return filepath.Join(s.dir, kindsDir, kind) }

func (s *staged) has(kind string) bool { return exists(s.kindDir(kind)) }

// exists also returns true if it cannot tell.
func exists(path string) bool {
	_, err := os.Stat(path)
	return !errors.Is(err, fs.ErrNotExist)
}

// listStaged returns the unpacked backups, oldest first.
func listStaged(dataDir string) (list []*staged, err error) {
	entries, err := os.ReadDir(filepath.Join(dataDir, StagingDir))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	for _, entry := range entries {
		s := &staged{dir: filepath.Join(dataDir, StagingDir, entry.Name()), tried: map[string]knowledge{}}
		data, err := os.ReadFile(filepath.Join(s.dir, stagedManifest))
		if errors.Is(err, fs.ErrNotExist) {
			if err := os.RemoveAll(s.dir); err != nil {
				return nil, err
			}
			continue
		}
		if err == nil {
			s.Manifest, err = backup.DecodeManifest(data)
		}
		if err != nil {
			return nil, fmt.Errorf("%s: %w; delete this directory, and restore the backup again", s.dir, err)
		}
		list = append(list, s)
	}
	return list, nil
}
