package countlog

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/risknet/risknet/internal/sys/durable"
)

const fileName = "%016x-%016x-%d.counts"

func (l *Log) pathOf(s *segment) string {
	return filepath.Join(l.dir, fmt.Sprintf(fileName, s.Run, s.Offset, s.createdAt))
}

// Open is like [New], with the files in a directory. It cuts off a record that a crash has left incomplete.
func Open(dir string, memoryBytes int64) (*Log, error) {
	l := New(memoryBytes)
	l.dir = dir
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, err
	}
	entries, err := os.ReadDir(dir) // in the order of the offsets
	for _, entry := range entries {
		s := &segment{}
		_, nameErr := fmt.Sscanf(entry.Name(), fileName, &s.Run, &s.Offset, &s.createdAt)
		if info, err := entry.Info(); nameErr == nil && err == nil {
			s.length = info.Size()
			l.runs[s.Run] = append(l.runs[s.Run], s)
		}
	}
	for _, list := range l.runs {
		for i, s := range list {
			if i == len(list)-1 {
				s.length = int64(len(l.readFile(s)))
			} else {
				s.length = min(s.length, list[i+1].Offset-s.Offset)
			}
			s.written, s.synced = s.length, s.length
		}
	}
	return l, err
}

// readFile returns the frames of a segment up to any damage. The caller treats the rest as gone.
func (l *Log) readFile(s *segment) []byte {
	if l.dir == "" {
		return nil
	}
	data, _ := os.ReadFile(l.pathOf(s))
	valid := 0
	for frame := NextFrame(data); frame != nil && int64(valid) < s.length; frame = NextFrame(data[valid:]) {
		valid += len(frame)
	}
	return data[:valid]
}

func (l *Log) segmentsInMemory() []*segment {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Clone(l.inMemory)
}

// Flush passes the new records to the operating system. After an error, the next call tries again.
func (l *Log) Flush() (err error) {
	if l.dir == "" {
		return nil
	}
	l.writing.Lock()
	defer l.writing.Unlock()
	for _, s := range l.segmentsInMemory() {
		l.mu.Lock()
		unwritten := s.data[s.written:]
		l.mu.Unlock()
		if s.file == nil {
			if s.file, err = os.OpenFile(l.pathOf(s), os.O_CREATE|os.O_WRONLY, 0o600); err != nil {
				return err
			}
		}
		if len(unwritten) > 0 {
			if _, err = s.file.WriteAt(unwritten, s.written); err != nil {
				return err
			}
			s.written += int64(len(unwritten))
		}
	}
	return nil
}

// Sync makes the flushed records durable. It must not be called at the same time as itself, Trim or Close.
func (l *Log) Sync() (err error) {
	hasNewFile := false
	for _, s := range l.segmentsInMemory() {
		l.writing.Lock()
		file, written := s.file, s.written
		l.writing.Unlock()
		if written > s.synced {
			hasNewFile, err = hasNewFile || s.synced == 0, errors.Join(err, file.Sync())
			s.synced = written
		}
	}
	if hasNewFile {
		err = errors.Join(err, durable.SyncDir(l.dir))
	}
	return err
}

// Trim frees the memory of the segments that are on disk, or are too many. It also deletes the records that are older
// than [KeepMillis], or exceed the bytes on disk, but keeps the files that have records after the positions.
func (l *Log) Trim(now, diskBytes int64, needed Positions) (err error) {
	l.writing.Lock()
	defer l.writing.Unlock()
	l.mu.Lock()
	deleted, marks := l.dropOldest(now, diskBytes, needed)
	l.mu.Unlock()
	if l.dir == "" {
		return nil
	}
	for _, mark := range marks {
		if err := os.WriteFile(l.pathOf(mark), nil, 0o600); err != nil {
			return err
		}
	}
	for _, s := range deleted {
		if removeErr := os.Remove(l.pathOf(s)); !errors.Is(removeErr, fs.ErrNotExist) {
			err = errors.Join(err, removeErr)
		}
	}
	return err
}

// dropOldest returns the segments that it has removed from the runs, and the empty ones that it has put in their place.
func (l *Log) dropOldest(now, diskBytes int64, needed Positions) (deleted, marks []*segment) {
	l.freeMemory(now)
	var all []*segment
	for _, list := range l.runs {
		all = append(all, list...)
	}
	slices.SortFunc(all, func(a, b *segment) int {
		return cmp.Or(cmp.Compare(b.createdAt, a.createdAt), cmp.Compare(b.Offset, a.Offset))
	})
	done := map[uint64]bool{}
	for _, s := range all {
		diskBytes -= s.length
		isUnwanted := (diskBytes < 0 || now-s.createdAt > KeepMillis) && s.end() <= needed[s.Run]
		if done[s.Run] || s.length == 0 || s.data != nil || !isUnwanted && s.written == s.length {
			continue
		}
		list := l.runs[s.Run]
		i := slices.Index(list, s)
		mark := &segment{Position: Position{s.Run, s.end()}, createdAt: min(now, s.createdAt+segmentMillis)}
		if done[s.Run], deleted = true, append(deleted, list[:i+1]...); i+1 < len(list) {
			mark.createdAt = min(mark.createdAt, list[i+1].createdAt-1) // the names sort by it
		}
		l.runs[s.Run], marks = append([]*segment{mark}, list[i+1:]...), append(marks, mark)
	}
	return deleted, marks
}

func (l *Log) freeMemory(now int64) {
	excess := -l.maxBytes
	for _, s := range l.inMemory {
		excess += int64(cap(s.data))
	}
	l.inMemory = slices.DeleteFunc(l.inMemory, func(s *segment) bool {
		isOpen := s.end() == l.end(s.Run) && now-s.createdAt < segmentMillis
		isOnDisk := s.file != nil && s.synced == s.length
		if excess <= 0 && now-s.createdAt <= KeepMillis && (isOpen || !isOnDisk) {
			return false
		}
		if s.file != nil {
			_ = s.file.Close() // Sync has reported any error
		}
		excess, s.data, s.file = excess-int64(cap(s.data)), nil, nil
		return true
	})
}

// Close closes the files without writing to them.
func (l *Log) Close() (err error) {
	l.writing.Lock()
	defer l.writing.Unlock()
	for _, s := range l.segmentsInMemory() {
		if s.file != nil {
			err, s.file, s.synced = errors.Join(err, s.file.Close()), nil, s.written
		}
	}
	return err
}
