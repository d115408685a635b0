package recordlog

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/risknet/risknet/internal/sys/durable"
)

// SegmentFile is the beginning of a segment's file. These bytes never change, but the file may be removed.
type SegmentFile struct {
	Path    string
	Bytes   int64
	Records int64
}

// SegmentFiles returns the files that hold all unexpired records so far, and the names of their origins.
func (l *Log) SegmentFiles() (files []SegmentFile, err error) {
	if err := l.Flush(); errors.Is(err, os.ErrClosed) {
		return nil, err // other errors have already been logged
	}
	cutoff := l.removalCutoff()
	for _, lane := range l.allLanes() {
		if s := lane[0]; s.isCopy {
			files = append(files, SegmentFile{Path: l.namePath(s.origin), Bytes: int64(len(s.origin))})
		}
		for _, s := range lane {
			if s.records > 0 && s.newest >= cutoff {
				files = append(files, SegmentFile{l.pathOf(s, recordsSuffix), s.size, int64(s.records)})
			}
		}
	}
	return files, nil
}

// Restore adds the files in the directory saved to the closed log in dir, and consumes them. They are a backup of the
// node origin, with all its records until savedAt, in Unix milliseconds. If Restore is interrupted, call it again.
//
// The segments become copies, like those from a [Source], so a segment that the log already has is kept once.
func Restore(saved, dir, origin string, savedAt int64, o Options) error {
	staged := dir + ".restored"
	if err := os.MkdirAll(filepath.Dir(dir), 0o700); err != nil {
		return err
	}
	if isPresent(saved) {
		if err := moveDir(saved, staged); err != nil {
			return err
		}
	}
	if isPresent(staged) {
		if err := addStaged(staged, dir, origin, savedAt, o); err != nil {
			return err
		}
	}
	return errors.Join(os.RemoveAll(staged), os.RemoveAll(dir+".old")) // an interrupted restore of v0.10.0 has left the latter
}

// isPresent also returns true if it cannot tell, so that the next step reports the error.
func isPresent(path string) bool {
	_, err := os.Stat(path)
	return !errors.Is(err, fs.ErrNotExist)
}

// moveDir replaces a directory. It copies the files if the two are on different file systems.
func moveDir(from, to string) error {
	if err := os.RemoveAll(to); err != nil {
		return err
	}
	if os.Rename(from, to) == nil {
		return durable.SyncDir(filepath.Dir(to))
	}
	if err := os.Mkdir(to, 0o700); err != nil {
		return err
	}
	if err := errors.Join(os.CopyFS(to, os.DirFS(from)), syncFiles(to)); err != nil {
		return errors.Join(err, os.RemoveAll(to))
	}
	// A rename is atomic, so a crash never leaves a part of the files to be moved again.
	if err := os.Rename(from, from+".moved"); err != nil {
		return err
	}
	return errors.Join(durable.SyncDir(filepath.Dir(to)), os.RemoveAll(from+".moved"))
}

func syncFiles(dir string) error {
	entries, err := os.ReadDir(dir)
	for _, entry := range entries {
		err = errors.Join(err, syncFile(filepath.Join(dir, entry.Name())))
	}
	return errors.Join(err, durable.SyncDir(dir))
}

func addStaged(staged, dir, origin string, savedAt int64, o Options) (err error) {
	// Nothing may be dropped here. The limits apply again when the log is opened for use.
	o.CheckDiskSpace, o.FreeBytes, o.MaxBytes = nil, nil, 0
	l, err := openFiles(dir, o)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, l.closeFiles()) }()
	if l.loadErr != nil { // the unread records would be added a second time
		return durable.WithReadAdvice(l.loadErr)
	}
	if err := l.addBackup(staged, savedAt); err != nil {
		return err
	}
	files, err := os.ReadDir(staged)
	for _, file := range files {
		s := parseCopyName(staged, file.Name())
		if s == nil {
			number, parseErr := strconv.ParseUint(strings.TrimSuffix(file.Name(), recordsSuffix), 10, 32)
			if parseErr != nil {
				continue
			}
			s = &segment{origin: origin, number: uint32(number), isCopy: true}
		}
		if err := l.addSaved(filepath.Join(staged, file.Name()), s); err != nil {
			return err
		}
	}
	return errors.Join(err, l.Flush(), l.syncWritten(savedAt), l.syncCopies())
}

// addSaved moves a segment's file into the log, unless the log has all of it.
func (l *Log) addSaved(path string, s *segment) error {
	file, err := os.Open(path)
	if err != nil {
		return durable.WithReadAdvice(err)
	}
	defer file.Close()
	s.id = cmp.Or(s.id, readSegmentID(file, s.number)) // a copy's name has it, even if its start is damaged
	present := l.byID[s.id]
	if s.id == l.openID {
		present = l.openSegment()
	}
	if s.id == 0 || present == nil {
		l.unsynced[l.pathOf(s, recordsSuffix)] = true
		if err := l.noteOrigin(s.origin); err != nil {
			return err
		}
		return os.Rename(path, l.pathOf(s, recordsSuffix))
	}
	saved, savedErr := io.ReadAll(file)
	kept, err := os.ReadFile(l.pathOf(present, recordsSuffix))
	switch err = errors.Join(err, savedErr); {
	case err != nil:
		return durable.WithReadAdvice(err)
	case bytes.HasPrefix(saved, kept) && len(saved) > len(kept):
		l.unsynced[l.pathOf(present, recordsSuffix)] = true
		if present.id == l.openID {
			l.sealInherited()
		}
		return os.Rename(path, l.pathOf(present, recordsSuffix))
	}
	return l.appendDiffering(saved, kept, s.number)
}

// appendDiffering appends the records of a saved segment that the log's segment with the same id lacks. They were
// damaged, or a release up to v0.10.0 has written others in their place.
func (l *Log) appendDiffering(saved, kept []byte, number uint32) error {
	r := &reader{from: bytes.NewReader(saved), number: number, size: int64(len(saved)), readAhead: 1 << 20}
	for rec, ok := r.next(segmentHeaderBytes); ok; rec, ok = r.next(rec.end) {
		if rec.end <= int64(len(kept)) && bytes.Equal(saved[rec.start:rec.end], kept[rec.start:rec.end]) || l.contains(rec) {
			continue
		}
		l.Append(rec.timeMillis, rec.keys, rec.data) // the queue is empty
		if err := l.Flush(); err != nil {
			return err
		}
	}
	return nil
}

// contains reports whether the log has an equal record, such as one that an earlier restore has appended.
func (l *Log) contains(rec record) (isFound bool) {
	_ = l.Scan(context.Background(), rec.timeMillis, rec.timeMillis+1, func(_ string, _ int64, data []byte) bool {
		isFound = bytes.Equal(data, rec.data)
		return !isFound
	}) // after an error, a second record is better than none
	return isFound
}
