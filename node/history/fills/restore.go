package fills

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"

	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/node/base/owndata"
)

// The decisions that followed a backup are lost with the node's disk, but a sibling has counted them. So a restored
// counter is replaced by that of a sibling that has followed this node beyond the backup. Until then, a file with this
// name has the time of the backup.
const restoredName = "restored"

// snapshot has the files as they are. The backup's decisions bring them up to date.
func (k *Keeper) snapshot() (owndata.Snapshot, error) {
	snapshot := owndata.Snapshot{Count: owndata.Uncounted}
	paths := []string{filepath.Join(k.dir, manifestName)}
	for _, id := range k.savedIDs() {
		paths = append(paths, k.pathOf(id))
	}
	for _, path := range paths {
		snapshot.Streams = append(snapshot.Streams, owndata.Stream{Name: filepath.Base(path), Write: func(w io.Writer, _ uint64) error {
			file, err := os.Open(path)
			if err != nil {
				return err
			}
			defer file.Close()
			_, err = io.Copy(w, file)
			return err
		}})
	}
	return snapshot, nil
}

// restore takes the files that this node lacks.
func (k *Keeper) restore(from *owndata.Restored) (isComplete bool, err error) {
	entries, err := os.ReadDir(from.Dir)
	for _, entry := range entries {
		path := filepath.Join(k.dir, entry.Name())
		if _, statErr := os.Stat(path); errors.Is(statErr, fs.ErrNotExist) {
			err = errors.Join(err, os.Rename(filepath.Join(from.Dir, entry.Name()), path))
		}
	}
	return true, errors.Join(err, env.WriteFile(filepath.Join(k.dir, restoredName), strconv.AppendInt(nil, from.MadeAtMs, 10)))
}

// noteRestored marks the loaded counters, if they come from a backup.
func (k *Keeper) noteRestored() {
	text, _ := os.ReadFile(filepath.Join(k.dir, restoredName)) // it is usually missing
	backupAt, _ := strconv.ParseInt(string(text), 10, 64)
	k.isRestored = backupAt != 0
	for _, c := range k.counters {
		c.backupAt = backupAt
	}
}

// endRestore removes the file once the siblings' copies are saved.
func (k *Keeper) endRestore() {
	k.mu.Lock()
	defer k.mu.Unlock()
	for _, c := range k.counters {
		if c.until != nil && (c.backupAt != 0 || c.isUnsaved) {
			return
		}
	}
	if k.isRestored {
		k.isRestored = false
		_ = os.Remove(filepath.Join(k.dir, restoredName)) // if it stays, the next start copies again
	}
}
