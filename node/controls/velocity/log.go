package velocity

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/internal/sys/durable"
	"github.com/risknet/risknet/internal/sys/fault"
	"github.com/risknet/risknet/internal/sys/trustedtime"
	"github.com/risknet/risknet/node/base/owndata"
)

// Options configure a [Log].
type Options struct {
	Logger *slog.Logger
	// Origin identifies the node and its network. Data with a different origin is ignored.
	Origin uint64
	// Bytes limits the total size of the files, approximately. Zero means no limit.
	Bytes int64
	// Hold puts saving on hold for as long as it returns an error. It is used when disk space is
	// low, and may be nil.
	Hold func() error
	Now  func() time.Time
	// TrustedTime, if not nil, keeps the older files while Now may be wrong.
	TrustedTime *trustedtime.Clock
	// OwnData, if not nil, is the registry through which the counters get into backups.
	OwnData *owndata.Registry
}

const (
	fileSuffix = ".velocity"

	// The pause between saves is at least minSavePause. It grows with the size of the last save,
	// and reaches maxSavePause after a save of largeSaveBytes. Even if the write takes another 30
	// seconds, a crash loses at most a minute of counts.
	maxSavePause   = 30 * time.Second
	largeSaveBytes = 1 << 20
	minSavePause   = 2 * time.Second
	// maxSaveGap is the longest interval that an incremental save can cover. After a longer
	// interval the clock may have jumped, so everything is written.
	maxSaveGap = 90 * time.Second
	// maxCheckTime is how long after reading the clock a check may change the counters.
	maxCheckTime = time.Second
	// syncBytes limits the bytes written between syncs, because a large sync would stall Raft's
	// writes.
	syncBytes = 1 << 20
	// The counters are divided into groups. A pass writes every group once, whether changed or not,
	// and is spread over at most maxSavesPerPass saves.
	maxSavesPerPass = 64
	// groupsPerStep is the number of groups by which a pass advances at a time.
	groupsPerStep = 16
	// minFileSize is the smallest size at which a file is rotated, unless [Options.Bytes] requires
	// less.
	minFileSize = 16 << 20
	// maxFileAge is the age at which even a small file is rotated, so that expired counters are
	// deleted from disk even on a node with little traffic.
	maxFileAge = 30 * 24 * time.Hour
	// If there are more than maxOlderFiles older files, the next save completes the pass, so that
	// they can be removed. Files pile up if the process keeps restarting before it completes a
	// pass.
	maxOlderFiles = 8
)

// Log persists a node's payment counters. It is not safe for concurrent use.
type Log struct {
	dir      string
	counters *check.VelocityCounters
	opts     Options

	// mu lets a backup save and list the files while Run is running. It guards the following fields.
	mu       sync.Mutex
	restorer *check.Restorer // nil once loading is complete

	savedUntil atomic.Int64 // see SavedUntil

	keepUntil map[uint32]time.Time // by file number; see keepUnreadFile

	olderFiles   []uint32 // file numbers, oldest first
	olderBytes   int64    // total size of the older files
	fileNumber   uint32   // the current file
	file         *os.File // nil before the first block
	createdAt    time.Time
	size         int64 // bytes written to the current file
	syncedSize   int64 // size at the last sync
	savedAt      time.Time
	nextGroup    int   // where the current pass continues
	rotateAtSize int64 // 0 until the current file contains a full pass
	buffer       []byte
	isFailing    bool // the last save failed
}

// Open returns a Log that saves counters to dir. Open must be called before the first check. It
// only lists the files; [Log.Load] reads them.
func Open(dir string, counters *check.VelocityCounters, opts Options) (*Log, error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, err
	}
	l := &Log{dir: dir, counters: counters, opts: opts, savedAt: opts.Now().Round(0), buffer: make([]byte, 0, headerSize+check.MaxPortion+pageSize)}
	l.register()
	var err error
	if l.olderFiles, err = listFiles(dir); err != nil {
		return nil, err
	}
	l.fileNumber = 1
	if n := len(l.olderFiles); n > 0 {
		l.fileNumber = l.olderFiles[n-1] + 1
		l.restorer = counters.Restore(opts.Now().UnixMilli())
	}
	counters.TrackChanges()
	return l, nil
}

// listFiles returns the numbers of the files in a directory, oldest first.
func listFiles(dir string) (numbers []uint32, err error) {
	entries, err := os.ReadDir(dir)
	for _, entry := range entries {
		name, hasSuffix := strings.CutSuffix(entry.Name(), fileSuffix)
		if number, err := strconv.ParseUint(name, 10, 32); hasSuffix && err == nil && number > 0 {
			numbers = append(numbers, uint32(number))
		}
	}
	slices.Sort(numbers)
	return numbers, err
}

func filePath(dir string, number uint32) string {
	return filepath.Join(dir, fmt.Sprintf("%010d%s", number, fileSuffix))
}

func (l *Log) path(number uint32) string { return filePath(l.dir, number) }

// Run loads the saved counters and then saves changes until the context ends.
func (l *Log) Run(ctx context.Context) error {
	if l == nil {
		return nil
	}
	l.Load(ctx)
	for wait := minSavePause; ; {
		select {
		case <-ctx.Done():
			return nil
		case <-time.After(wait):
			wait = pauseAfter(l.Save())
		}
	}
}

// pauseAfter returns the pause after a save of the given size.
func pauseAfter(written int64) time.Duration {
	return max(minSavePause, time.Duration(min(written, largeSaveBytes))*maxSavePause/largeSaveBytes)
}

// Save writes all changed counters and some of the unchanged counters, and returns the number of
// bytes written. If the write fails, Save logs one alarm and the next save writes everything.
func (l *Log) Save() int64 { return l.save(true) }

// SavedUntil returns the time before which all checks are saved, in Unix milliseconds. It is 0 before the first save,
// and stays the same while the node is idle.
func (l *Log) SavedUntil() int64 { return l.savedUntil.Load() }

// Close saves any changes and closes the file.
func (l *Log) Close() error {
	if l != nil {
		l.save(false)
	}
	return l.Abandon()
}

// Abandon closes the file without saving.
func (l *Log) Abandon() error {
	if l == nil || l.file == nil {
		return nil
	}
	err := l.file.Close()
	l.file = nil
	return err
}

// save writes the changes. If continuePass is set, it also advances the current pass. Otherwise it is the last save.
func (l *Log) save(continuePass bool) int64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	// Until loading is complete, the records in memory may be partial. Saving them would supersede
	// the complete records on disk.
	if l.restorer != nil || l.opts.Hold != nil && l.opts.Hold() != nil {
		return 0
	}
	now := l.opts.Now().Round(0)
	sinceLastSave := now.Sub(l.savedAt)
	writeAll := l.isFailing || sinceLastSave < 0 || sinceLastSave > maxSaveGap // changes may have been missed
	if writeAll {
		l.nextGroup, l.rotateAtSize = 0, 0
	}
	written, err := l.write(now.UnixMilli(), continuePass || writeAll, writeAll)
	if err == nil {
		l.savedAt = now
		if !continuePass {
			l.savedUntil.Store(now.UnixMilli() + 1)
		} else if written > 0 {
			l.savedUntil.Store(now.Add(-maxCheckTime).UnixMilli())
		}
	}
	if err != nil && !l.isFailing {
		l.opts.Logger.Error("alarm", "error", fmt.Errorf("the velocity counters cannot be saved, so a restart would lose them: %w", err))
	}
	l.isFailing = err != nil
	return written
}

// write appends all changes. If continuePass is set, it also appends the next few unchanged groups,
// or all remaining groups if writeAll is set.
func (l *Log) write(now int64, continuePass, writeAll bool) (written int64, err error) {
	groups := l.counters.GroupCount()
	if written, err = l.appendChanges(0, groups, now); err != nil {
		return written, err
	}
	minGroups := groups / maxSavesPerPass
	if writeAll || len(l.olderFiles) > maxOlderFiles || l.opts.Bytes > 0 && l.olderBytes+l.size > l.opts.Bytes/2 {
		minGroups = groups
	}
	// Advance by at least minGroups, and until the pass has written as many bytes as the changes took.
	for minEndGroup, targetBytes := l.nextGroup+minGroups, 2*written; continuePass && l.nextGroup < groups && (l.nextGroup <= minEndGroup || written < targetBytes); {
		to := min(l.nextGroup+groupsPerStep, groups)
		for group := l.nextGroup; group < to; group++ {
			l.counters.MarkGroupChanged(group)
		}
		n, err := l.appendChanges(l.nextGroup, to, now)
		if written += n; err != nil {
			return written, err
		}
		l.nextGroup = to
	}
	if err := l.sync(); err != nil {
		return written, err
	}
	return written, l.rotateIfDue(groups)
}

// rotateIfDue removes the older files once the current file contains a full pass. After that, it
// starts a new file when the current one reaches rotateAtSize or maxFileAge.
func (l *Log) rotateIfDue(groups int) error {
	if l.nextGroup < groups || l.mustKeepOlderFiles() {
		return nil
	}
	if l.rotateAtSize == 0 {
		// The current file now holds all counters. If we crash here, the next start reads the older
		// files again. That is harmless, because the current file supersedes all their records.
		fault.Point("node: velocity is in one file")
		for _, number := range slices.AppendSeq(slices.Clone(l.olderFiles), maps.Keys(l.keepUntil)) {
			if l.opts.Now().Before(l.keepUntil[number]) {
				continue
			}
			if err := os.Remove(l.path(number)); err != nil && !errors.Is(err, os.ErrNotExist) {
				return err
			}
		}
		l.olderFiles, l.olderBytes = nil, 0
		if l.rotateAtSize = max(minFileSize, 2*l.size); l.opts.Bytes > 0 {
			l.rotateAtSize = min(l.rotateAtSize, l.opts.Bytes/4)
		}
	}
	if l.size < l.rotateAtSize && (l.file == nil || l.opts.Now().Sub(l.createdAt) < maxFileAge) {
		return nil
	}
	err := l.file.Close()
	l.olderFiles, l.olderBytes = append(l.olderFiles, l.fileNumber), l.size
	l.fileNumber++
	l.file, l.size, l.syncedSize, l.nextGroup, l.rotateAtSize = nil, 0, 0, 0, 0
	return err
}

// mustKeepOlderFiles reports whether the clock may be wrong, and there is disk space to wait. A subject
// that pays while the clock is ahead is dated in the future. A start with the right clock skips such a
// record, and uses the subject's record in an older file.
func (l *Log) mustKeepOlderFiles() bool {
	hasSpace := l.opts.Bytes == 0 || l.olderBytes+l.size <= l.opts.Bytes
	return hasSpace && !l.opts.TrustedTime.IsTrusted(l.opts.Now().UnixMilli())
}

// appendChanges appends the changes in groups [from, to) and returns the number of bytes written.
func (l *Log) appendChanges(from, to int, now int64) (written int64, err error) {
	for from < to {
		var buf []byte
		buf, from = l.counters.AppendChanges(l.buffer[:headerSize], from, to, now)
		if len(buf) == headerSize {
			continue
		}
		if err := l.openFile(); err != nil {
			return written, err
		}
		buf = finishBlock(buf, l.opts.Origin, l.fileNumber, uint32(l.size/pageSize), now)
		if _, err := l.file.WriteAt(buf, l.size); err != nil {
			return written, err
		}
		l.size += int64(len(buf))
		written += int64(len(buf))
		if l.size-l.syncedSize >= syncBytes {
			if err := l.sync(); err != nil {
				return written, err
			}
		}
	}
	return written, nil
}

// openFile creates the current file if it is not open yet.
func (l *Log) openFile() (err error) {
	if l.file != nil {
		return nil
	}
	if l.file, err = os.OpenFile(l.path(l.fileNumber), os.O_CREATE|os.O_TRUNC|os.O_WRONLY, 0o600); err != nil {
		l.file = nil
		return err
	}
	l.createdAt = l.opts.Now()
	return durable.SyncDir(l.dir)
}

func (l *Log) sync() error {
	if l.size == l.syncedSize {
		return nil
	}
	fault.Point("node: velocity written, not synced")
	if err := l.file.Sync(); err != nil {
		return err
	}
	fault.Point("node: velocity synced")
	l.syncedSize = l.size
	return nil
}
