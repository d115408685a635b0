package recordlog

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"time"

	"github.com/risknet/risknet/internal/sys/durable"
	"github.com/risknet/risknet/internal/sys/loop"
)

const (
	// syncInterval is about as much as a power cut loses.
	syncInterval = 2 * time.Second
	// inheritedSegments is how many segments the first sync covers. A killed process may have left them unsynced.
	inheritedSegments = 64
)

// syncPoint says that the records before a position are on the disk. They include all that were appended before a time.
type syncPoint struct {
	end Position
	at  int64
}

func (l *Log) syncRegularly(ctx context.Context) {
	schedule := loop.Schedule{Every: syncInterval}
	for range schedule.Rounds(ctx) {
		if err := l.Sync(); err != nil {
			l.writeMu.Lock()
			l.raiseAlarmIfDue(err)
			l.writeMu.Unlock()
		}
	}
}

// Sync waits until the appended records are on the disk. Other goroutines can write meanwhile.
func (l *Log) Sync() error {
	l.syncMu.Lock()
	defer l.syncMu.Unlock()
	now := l.opts.Now().UnixMilli()
	if err := l.Flush(); errors.Is(err, os.ErrClosed) {
		return err // other errors have already been logged
	}
	if err := l.syncWritten(now); err != nil {
		return err
	}
	return errors.Join(l.syncCopies(), l.saveHistory())
}

// saveHistory saves the history if it has changed. It requires l.syncMu.
func (l *Log) saveHistory() error {
	current, changes := l.currentHistory()
	if changes == l.savedChanges {
		return nil
	}
	err := current.save(l.dir)
	if err == nil {
		l.savedChanges = changes
	}
	return err
}

// syncWritten syncs the segments that have grown. It requires l.syncMu.
func (l *Log) syncWritten(now int64) error {
	previous, end := l.lastSync().end, l.end()
	if end != previous {
		if err := l.syncSegments(previous, end); err != nil {
			return fmt.Errorf("sync: %w", err)
		}
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.synced = syncPoint{end, now}
	return nil
}

func (l *Log) syncSegments(from, to Position) error {
	first := from.segment()
	if from == 0 {
		first = to.segment() - min(to.segment()-1, inheritedSegments)
	}
	for number := first; number <= to.segment(); number++ {
		if err := syncFile(l.path(number, recordsSuffix)); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	if from.segment() == to.segment() && from.offset() > segmentHeaderBytes {
		return nil // no file is new
	}
	return durable.SyncDir(l.dir)
}

func syncFile(path string) error {
	file, err := os.OpenFile(path, os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	return errors.Join(file.Sync(), file.Close())
}

func (l *Log) lastSync() syncPoint {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.synced
}

func (l *Log) lastRemovedEnd() Position {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.removedEnd
}

// end returns the position of the next record that will be written.
func (l *Log) end() Position {
	l.mu.Lock()
	defer l.mu.Unlock()
	return newPosition(l.number, max(l.size, segmentHeaderBytes))
}
