package consensus

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"github.com/hashicorp/raft"
	wal "github.com/hashicorp/raft-wal"
	walfs "github.com/hashicorp/raft-wal/fs"
	"github.com/hashicorp/raft-wal/segment"
	"github.com/hashicorp/raft-wal/types"

	"github.com/risknet/risknet/internal/sys/durable"
	"github.com/risknet/risknet/internal/sys/fault"
)

// logStore is raft's persistent storage: the log, the term and the vote.
type logStore interface {
	raft.LogStore
	raft.StableStore
	raft.MonotonicLogStore
	Close() error
	// Newest counts back the given number of bytes from the end of the log, and returns the first
	// index of the segment file that it reaches. Only full segments count. It returns zero if their
	// total size is smaller.
	Newest(bytes uint64) (first uint64)
}

// fileLog is the log on disk. It uses meta to look up the sizes of full segment files.
type fileLog struct {
	*wal.WAL
	meta *metaStore
}

func (l fileLog) Newest(bytes uint64) uint64 { return l.meta.firstIndexOfLastBytes(bytes) }

// segmentSize is the size of one file of the log, in bytes. Tests change it.
var segmentSize = wal.DefaultSegmentSize

// logFS is the file system that stores the log. Tests replace it to simulate torn writes.
var logFS types.VFS = walfs.New()

// openLogWith opens the log in dir, or creates an empty log, and checks it with verify. It never
// panics, even if the files are damaged.
func openLogWith(dir string, logger *raftLogger, verify func(raft.LogStore) error) (store logStore, err error) {
	defer func() {
		if r := recover(); r != nil {
			err = fmt.Errorf("%w: %v", ErrDamaged, r)
		}
		if errors.Is(err, ErrDamaged) {
			err = fmt.Errorf("%w; %s", err, damageRemedy)
		}
		if err != nil {
			store, err = nil, fmt.Errorf("open the log in %s: %w", dir, err)
		}
	}()
	lock, err := durable.Lock(dir, 0)
	if errors.Is(err, durable.ErrLocked) {
		err = fmt.Errorf("another process has it open; stop that process first: %w", err)
	}
	if err != nil {
		return nil, err
	}
	log, err := openLogInLockedDir(dir, logger, verify)
	if err != nil {
		return nil, errors.Join(err, lock.Close())
	}
	return lockedLog{log, lock}, nil
}

func openLogInLockedDir(dir string, logger *raftLogger, verify func(raft.LogStore) error) (*markedLog, error) {
	fresh, err := isFresh(dir)
	if err != nil {
		return nil, err
	}
	mark, err := openMark(dir, fresh)
	if err != nil {
		return nil, err
	}
	meta := &metaStore{fileSystem: logFS, acknowledgedIndex: mark.last}
	files := rotationFiler{codecSegmentFiler{segment.NewFiler(dir, logFS)}, &meta.rotation}
	log, err := wal.Open(dir, wal.WithLogger(logger), wal.WithCodec(codec{}), wal.WithSegmentFiler(files),
		wal.WithMetaStore(meta), wal.WithSegmentSize(segmentSize))
	if err != nil {
		return nil, errors.Join(classifyOpenError(err), mark.file.Close())
	}
	mark.logStore = fileLog{log, meta}
	err = syncSegments(dir)
	if err == nil {
		err = mark.checkAgainstMark()
	}
	if err == nil {
		err = verify(log)
	}
	if err != nil {
		return nil, errors.Join(err, mark.Close())
	}
	return mark, nil
}

// syncSegments flushes the segment files to disk. A previous process may have exited without
// syncing its last writes, and this server is about to rely on them.
func syncSegments(dir string) error {
	names, err := filepath.Glob(filepath.Join(dir, "*.wal"))
	for _, name := range names {
		if err != nil {
			break
		}
		err = durable.SyncDir(name) // SyncDir also works on regular files
	}
	return err
}

// isFresh reports whether dir contains no log yet. A directory with only an empty mark file (see
// markedLog) also counts as fresh; it results from a crash while the log was being created.
func isFresh(dir string) (bool, error) {
	names, err := filepath.Glob(filepath.Join(dir, "*.wal"))
	if err != nil || len(names) > 0 {
		return false, err
	}
	_, err = os.Stat(filepath.Join(dir, metaName))
	if !errors.Is(err, fs.ErrNotExist) {
		return false, err
	}
	raw, err := os.ReadFile(filepath.Join(dir, markName))
	if errors.Is(err, fs.ErrNotExist) {
		return true, nil
	}
	if err != nil {
		return false, err
	}
	_, last, err := decodeMark(raw)
	return err == nil && last == 0, nil
}

// classifyOpenError classifies an error from opening the log. Operating system errors become
// ErrDisk, except that a missing file counts as damage. All other errors become ErrDamaged.
func classifyOpenError(err error) error {
	var errno syscall.Errno
	switch {
	case errors.Is(err, ErrDamaged):
		return err
	case errors.Is(err, fs.ErrNotExist), !errors.As(err, &errno):
		return fmt.Errorf("%w: %w", ErrDamaged, err)
	}
	return fmt.Errorf("%w: %w", ErrDisk, err)
}

// lockedLog unlocks its directory when it is closed.
type lockedLog struct {
	logStore
	lock io.Closer
}

func (l lockedLog) Close() error { return errors.Join(l.logStore.Close(), l.lock.Close()) }

// reconcileLog deletes the log if the state supersedes it. It must run before raft reads the log.
// The state is authoritative, because it contains only committed entries. After a crash during the
// installation of an image (a snapshot), the log may end before the image or conflict with it. Raft
// could not append to such a log, and would fetch old entries or the image again.
func reconcileLog(log raft.LogStore, at Position) error {
	superseded, err := isSuperseded(log, at)
	if err != nil || !superseded {
		return err
	}
	first, last, err := firstAndLastIndex(log)
	if err != nil {
		return err
	}
	if err := log.DeleteRange(first, last); err != nil {
		return fmt.Errorf("delete the log up to entry %d, superseded by the image at entry %d: %w", last, at.Index, err)
	}
	return nil
}

// isSuperseded reports whether the state is ahead of the log or conflicts with it.
func isSuperseded(log raft.LogStore, at Position) (bool, error) {
	first, last, err := firstAndLastIndex(log)
	if err != nil || last == 0 {
		return false, err
	}
	if first > at.Index+1 {
		return false, fmt.Errorf("the state ends at entry %d but the log begins at %d: the entries in between are missing from this disk; restore a newer backup, or move the directory raft elsewhere to continue without the log", at.Index, first)
	}
	if at.Index == 0 {
		return false, nil
	}
	if last < at.Index {
		return true, nil
	}
	if first > at.Index {
		return false, nil
	}
	var entry raft.Log
	if err := log.GetLog(at.Index, &entry); err != nil {
		return false, fmt.Errorf("read entry %d of the log: %w", at.Index, err)
	}
	return entry.Term != at.Term, nil
}

func firstAndLastIndex(log raft.LogStore) (first, last uint64, err error) {
	if first, err = log.FirstIndex(); err != nil {
		return 0, 0, fmt.Errorf("first index of the log: %w", err)
	}
	if last, err = log.LastIndex(); err != nil {
		return 0, 0, fmt.Errorf("last index of the log: %w", err)
	}
	return first, last, nil
}

// guardedLog prevents raft from deleting entries that the state still needs, and from replacing
// applied entries. On its own, raft deletes whatever a leader tells it to.
type guardedLog struct {
	logStore
	fsm       *fsmAdapter
	retention *logRetention
	proposals *proposalTracker
}

// GetLog returns ErrLogNotFound for compacted entries, even if they are still readable from an open
// file. Otherwise, a lagging server would receive them one by one instead of an image.
func (g guardedLog) GetLog(index uint64, l *raft.Log) error {
	first, err := g.FirstIndex()
	if err != nil {
		return err
	}
	if index < first {
		return raft.ErrLogNotFound
	}
	return g.logStore.GetLog(index, l)
}

func (g guardedLog) StoreLogs(logs []*raft.Log) error {
	g.fsm.superseded.Store(false)
	if err := g.logStore.StoreLogs(logs); err != nil {
		return err
	}
	g.proposals.notifyStored(logs)
	g.retention.requestCompactionIfLarge(g.logStore)
	return nil
}

func (g guardedLog) StoreLog(l *raft.Log) error { return g.StoreLogs([]*raft.Log{l}) }

// DeleteRange deletes entries only if they are synced in the state, have not been applied yet, or
// were superseded by an image. Some synced entries are retained for lagging servers; see
// logRetention.
func (g guardedLog) DeleteRange(from, to uint64) error {
	isSynced := to <= g.fsm.synced.Load()
	isUnapplied := from > g.fsm.applied.Load()
	if !isSynced && !isUnapplied && !g.fsm.superseded.Load() {
		return fmt.Errorf("cannot delete log entries %d to %d: the state has applied entry %d and is synced up to entry %d",
			from, to, g.fsm.applied.Load(), g.fsm.synced.Load())
	}
	if isSynced && !isUnapplied && !g.fsm.superseded.Load() {
		if to = g.retention.deletableUpTo(g.logStore, to); to < from {
			return nil
		}
	}
	if to <= g.fsm.applied.Load() {
		return g.logStore.DeleteRange(from, to)
	}
	g.proposals.notifyDropped(g.proposals.readPayloads(g.logStore, max(from, g.fsm.applied.Load()+1), to))
	// If we crash here, Config.OnDropped receives these entries again and must ignore the
	// duplicates.
	fault.Point("consensus: entries handed over, not deleted")
	return g.logStore.DeleteRange(from, to)
}
