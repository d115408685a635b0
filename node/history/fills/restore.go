package fills

import (
	"encoding/json"
	"errors"
	"io"
	"maps"
	"os"
	"path/filepath"
	"strings"

	"github.com/risknet/risknet/node/base/owndata"
)

// registerBackups must precede reading the files, because it restores them.
func (k *Keeper) registerBackups() {
	files := []string{filepath.Base(k.dir)}
	k.env.OwnData.Register(owndata.Kind{Name: "habits", Files: files, Save: k.snapshot, Restore: k.restorer("")})
	k.env.OwnData.Register(owndata.Kind{ // the declared counters in a backup of v0.10.0
		Name: "counters", Files: []string{filepath.Join(files[0], checkpointDir)}, IsAuxiliary: true, Restore: k.restorer(oldDeclaredDir),
		Save: func() (owndata.Snapshot, error) { return owndata.Snapshot{Count: owndata.Uncounted}, nil },
	})
}

// snapshot has no log. It takes the saved checkpoints, which a folder of backups stores once, if the stored decisions have
// what has followed.
func (k *Keeper) snapshot() (owndata.Snapshot, error) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.oldFiles != nil {
		return owndata.Snapshot{}, errors.New("the velocity counters are still being converted; try again when the node is ready")
	}
	data, err := json.Marshal(k.manifest)
	snapshot := owndata.Snapshot{Count: owndata.Uncounted}
	add := func(name string, write func(io.Writer) error) {
		snapshot.Streams = append(snapshot.Streams, owndata.Stream{Name: name, Write: func(w io.Writer, _ uint64) error { return write(w) }})
	}
	add(manifestName, func(w io.Writer) error { return errorOf(w.Write(data)) })
	all := map[uint64]*counter{0: nil}
	maps.Copy(all, k.counters)
	for id, c := range all {
		switch isLive := c == nil || c.Store() != nil; {
		case k.isSaved(id) && (!isLive || k.env.Config.Decisions.AreStored()):
			add(counterName(id), func(w io.Writer) error { return copyFile(w, k.pathOf(counterName(id))) })
		case isLive:
			add(counterName(id), func(w io.Writer) error { return errorOf(k.write(w, c)) })
		}
	}
	return snapshot, err
}

func errorOf[T any](_ T, err error) error { return err }

func copyFile(w io.Writer, path string) error {
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer file.Close()
	return errorOf(io.Copy(w, file))
}

// restorer returns the function that takes the files of a backup, if the node's own counters have begun since. The log, or
// a sibling, then adds what has followed. The files of an old release go into oldDir, and are converted.
func (k *Keeper) restorer(oldDir string) func(*owndata.Restored) (bool, error) {
	return func(from *owndata.Restored) (isComplete bool, err error) {
		entries, err := os.ReadDir(from.Dir)
		own := readManifest(k.pathOf(manifestName))
		if err != nil || len(entries) == 0 || own.LogSince != 0 && own.EmptySince <= from.MadeAtMs {
			return true, err
		}
		restored := readManifest(filepath.Join(from.Dir, manifestName))
		for _, entry := range entries {
			target := filepath.Join(k.dir, oldDir, entry.Name())
			switch {
			case entry.Name() == manifestName:
				continue
			case restored.LogSince != 0:
				target = k.pathOf(entry.Name())
			case strings.HasSuffix(target, ".velocity"):
				target = filepath.Join(k.dir, "0-"+entry.Name()) // before the node's own
			}
			err = errors.Join(err, os.MkdirAll(filepath.Dir(target), 0o700), os.Rename(filepath.Join(from.Dir, entry.Name()), target))
		}
		if restored.LogSince != 0 { // the log lacks what was lost with the disk
			restored.LogSince, restored.ConvertedAt = max(own.LogSince, from.MadeAtMs+1), max(restored.ConvertedAt, min(1, restored.UnloggedUntil))
		}
		if err == nil {
			k.writeManifest(restored)
		}
		return true, err
	}
}
