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

	"github.com/risknet/risknet/fault"
	"github.com/risknet/risknet/internal/durable"
)

// logStore has all data of raft on disk: the log, the term and the vote.
type logStore interface {
	raft.LogStore
	raft.StableStore
	raft.MonotonicLogStore
	Close() error
	// Newest returns the first of the newest entries that together have at least so many
	// bytes. It is approximate, and zero if all entries have less.
	Newest(bytes uint64) (first uint64)
}

// fileLog is the log on disk. It knows the sizes of its full files.
type fileLog struct {
	*wal.WAL
	meta *metaStore
}

func (l fileLog) Newest(bytes uint64) uint64 { return l.meta.newest(bytes) }

// segmentSize is the size of one file of the log, in bytes. Tests change it.
var segmentSize = wal.DefaultSegmentSize

// logFS has the files of the log. Tests replace it to simulate torn writes.
var logFS types.VFS = walfs.New()

// openLog opens the log in a directory, or makes an empty one. It reads all entries, so the
// returned log is complete.
func openLog(dir string, logger *raftLogger) (logStore, error) {
	return openLogUpTo(dir, logger, verifyLog)
}

// openLogUpTo opens a log and verifies it with the given function. It never panics, even if the
// files are damaged.
func openLogUpTo(dir string, logger *raftLogger, verify func(raft.LogStore) error) (store logStore, err error) {
	defer func() {
		if r := recover(); r != nil {
			err = fmt.Errorf("%w: %v", ErrDamaged, r)
		}
		if errors.Is(err, ErrDamaged) {
			err = fmt.Errorf("%w; %s", err, cureDamage)
		}
		if err != nil {
			store, err = nil, fmt.Errorf("open the log in %s: %w", dir, err)
		}
	}()
	lock, err := durable.Lock(dir, 0)
	if errors.Is(err, durable.ErrLocked) {
		err = fmt.Errorf("another process has it open; stop that one first: %w", err)
	}
	if err != nil {
		return nil, err
	}
	log, err := openLocked(dir, logger, verify)
	if err != nil {
		return nil, errors.Join(err, lock.Close())
	}
	return lockedLog{log, lock}, nil
}

func openLocked(dir string, logger *raftLogger, verify func(raft.LogStore) error) (*markedLog, error) {
	fresh, err := isFresh(dir)
	if err != nil {
		return nil, err
	}
	mark, err := openMark(dir, fresh)
	if err != nil {
		return nil, err
	}
	files := segments{segment.NewFiler(dir, logFS)}
	meta := &metaStore{files: logFS, acknowledged: mark.last}
	log, err := wal.Open(dir, wal.WithLogger(logger), wal.WithCodec(codec{}), wal.WithSegmentFiler(files),
		wal.WithMetaStore(meta), wal.WithSegmentSize(segmentSize))
	if err != nil {
		return nil, errors.Join(asDamage(err), mark.file.Close())
	}
	mark.logStore = fileLog{log, meta}
	err = syncSegments(dir)
	if err == nil {
		err = mark.check()
	}
	if err == nil {
		err = verify(log)
	}
	if err != nil {
		return nil, errors.Join(err, mark.Close())
	}
	return mark, nil
}

// syncSegments makes the data durable that an earlier process has written but not synced before it
// ended. From now on, this server relies on it.
func syncSegments(dir string) error {
	names, err := filepath.Glob(filepath.Join(dir, "*.wal"))
	for _, name := range names {
		if err != nil {
			break
		}
		err = durable.SyncDir(name) // an fsync of a file, in this case
	}
	return err
}

// isFresh reports whether there is no log yet. If the first opening was interrupted by a crash,
// there is only an empty mark.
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

// asDamage treats every error of opening as damage, except for errors of the operating system.
func asDamage(err error) error {
	var number syscall.Errno
	switch {
	case errors.Is(err, ErrDamaged):
		return err
	case errors.Is(err, fs.ErrNotExist), !errors.As(err, &number):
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

// reconcileLog corrects the log before raft sees it, if it does not match the state. The state is
// always right, because only committed entries reach it. If an image was installed just before a
// crash, the log may end before the image or contradict it. Nothing can be appended to such a log:
// raft would fetch old entries, or the image once more.
func reconcileLog(log raft.LogStore, at Position) error {
	superseded, err := isSuperseded(log, at)
	if err != nil || !superseded {
		return err
	}
	first, last, err := bounds(log)
	if err != nil {
		return err
	}
	if err := log.DeleteRange(first, last); err != nil {
		return fmt.Errorf("drop the log up to %d that the image at %d replaced: %w", last, at.Index, err)
	}
	return nil
}

// isSuperseded reports whether the state contains all entries of the log, or contradicts it.
func isSuperseded(log raft.LogStore, at Position) (bool, error) {
	first, last, err := bounds(log)
	if err != nil || last == 0 {
		return false, err
	}
	if first > at.Index+1 {
		return false, fmt.Errorf("the state ends at entry %d but the log begins at %d: the entries in between are lost on this disk; remove state and raft from the data directory so that the node joins again", at.Index, first)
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

func bounds(log raft.LogStore) (first, last uint64, err error) {
	if first, err = log.FirstIndex(); err != nil {
		return 0, 0, fmt.Errorf("first index of the log: %w", err)
	}
	if last, err = log.LastIndex(); err != nil {
		return 0, 0, fmt.Errorf("last index of the log: %w", err)
	}
	return first, last, nil
}

// guardedLog refuses to delete entries that the state still needs, and to replace entries that it
// already has. Raft would delete whatever a leader tells it to.
type guardedLog struct {
	logStore
	d     *delivery
	trail *trail
	fate  *fate
}

// GetLog does not return entries that were cut. The log on disk can still return them from its open
// file. Without this, a late server would get them one by one instead of an image.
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
	g.d.superseded.Store(false)
	if err := g.logStore.StoreLogs(logs); err != nil {
		return err
	}
	g.fate.onDisk(logs)
	g.trail.grown(g.logStore)
	return nil
}

func (g guardedLog) StoreLog(l *raft.Log) error { return g.StoreLogs([]*raft.Log{l}) }

// DeleteRange allows three deletions: entries that the machine has on disk, except for those that
// are kept (see trail), entries that were never delivered, and all entries after an image has
// replaced the state.
func (g guardedLog) DeleteRange(from, to uint64) error {
	durable := to <= g.d.synced.Load()
	undelivered := from > g.d.applied.Load()
	if !durable && !undelivered && !g.d.superseded.Load() {
		return fmt.Errorf("delete entries %d to %d of the log: the state is at %d and on disk up to %d",
			from, to, g.d.applied.Load(), g.d.synced.Load())
	}
	if durable && !undelivered && !g.d.superseded.Load() {
		if to = g.trail.limit(g.logStore, to); to < from {
			return nil
		}
	}
	if to <= g.d.applied.Load() {
		return g.logStore.DeleteRange(from, to)
	}
	g.fate.truncated(g.fate.commands(g.logStore, max(from, g.d.applied.Load()+1), to))
	// If we crash here, the caller gets the entries again, and must ignore the repetition.
	fault.Point("consensus: entries handed over, not deleted")
	return g.logStore.DeleteRange(from, to)
}
