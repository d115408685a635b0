package recordlog

import (
	"errors"
	"fmt"
	"hash/maphash"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"slices"

	"github.com/risknet/risknet/internal/sys/durable"
)

// SegmentFile is the beginning of a segment's file. These bytes never change, but the file may be removed.
type SegmentFile struct {
	Path    string
	Bytes   int64
	Records int64
}

// SegmentFiles returns the files that hold all unexpired records so far, oldest first.
func (l *Log) SegmentFiles() (files []SegmentFile, err error) {
	if err := l.Flush(); errors.Is(err, os.ErrClosed) {
		return nil, err // other errors have already been logged
	}
	cutoff := l.removalCutoff()
	for _, s := range l.allSegments() {
		if s.records > 0 && s.newest >= cutoff {
			files = append(files, SegmentFile{l.path(s.number, recordsSuffix), s.size, int64(s.records)})
		}
	}
	return files, nil
}

// Restore merges the segment files in the directory saved into the closed log in dir, and consumes them.
// The backup has all records until savedAt, in Unix milliseconds. A record that both have is kept once. If Restore is
// interrupted, call it again.
//
// The saved segments become the log, and the log's other records are appended. So the usual restore, into a
// log that is nearly empty, copies next to nothing.
func Restore(saved, dir string, savedAt int64, o Options) error {
	merged, old := dir+".restored", dir+".old"
	if err := os.MkdirAll(filepath.Dir(dir), 0o700); err != nil {
		return err
	}
	if isPresent(saved) {
		if err := moveDir(saved, merged); err != nil {
			return err
		}
	}
	if !isPresent(merged) {
		return os.RemoveAll(old)
	}
	// Without dir, a crash came after the merge.
	if isPresent(dir) || !isPresent(filepath.Join(merged, historyFile)) {
		if err := mergeInto(merged, dir, savedAt, o); err != nil {
			return err
		}
		// If we crash here, the next call finds that no record is missing.
		if err := errors.Join(os.RemoveAll(old), os.Rename(dir, old)); err != nil {
			return err
		}
	}
	if err := os.Rename(merged, dir); err != nil {
		return err
	}
	return errors.Join(durable.SyncDir(filepath.Dir(dir)), os.RemoveAll(old))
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

// mergeInto gives the saved log in one directory the history of the log in another, and the records that only that
// log has.
func mergeInto(toDir, fromDir string, savedAt int64, o Options) (err error) {
	// Nothing may be dropped here. The limits apply again when the log is opened for use.
	o.CheckDiskSpace, o.ExtraBytes = nil, func() int64 { return math.MaxInt64 / 2 }
	o.FreeBytes = nil
	from, err := openFiles(fromDir, o)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, from.closeFiles()) }()
	if from.loadErr != nil { // the merged log would replace the unread records
		return durable.WithReadAdvice(from.loadErr)
	}
	from.maintain()
	if from.StatsSince(math.MinInt64).Records > 0 {
		if err := appendMissing(toDir, from); err != nil {
			return err
		}
	}
	merged, err := from.historyAfterRestore(toDir, savedAt)
	if err != nil {
		return err
	}
	return merged.save(toDir)
}

// appendMissing appends to the log in a directory the records that only another log has.
func appendMissing(toDir string, from *Log) (err error) {
	to, err := openFiles(toDir, from.opts)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, to.Flush(), to.closeFiles(), syncFiles(toDir)) }()
	to.maintain()

	oldest := int64(math.MaxInt64)
	for _, s := range from.allSegments() {
		if s.records > 0 {
			oldest = min(oldest, s.oldest)
		}
	}
	seed := maphash.MakeSeed()
	hashOf := func(rec record) uint64 {
		return maphash.Bytes(seed, rec.data) ^ maphash.Comparable(seed, rec.timeMillis)
	}
	var present []uint64
	if err := to.eachRecord(oldest, func(rec record) error {
		present = append(present, hashOf(rec))
		return nil
	}); err != nil {
		return err
	}
	slices.Sort(present)
	writer := &restoreWriter{log: to, segmentStart: math.MinInt64}
	return from.eachRecord(oldest, func(rec record) error {
		if _, isPresent := slices.BinarySearch(present, hashOf(rec)); isPresent {
			return nil
		}
		return writer.append(rec)
	})
}

// eachRecord calls visit with the records from a time on, in the order in which they were appended.
func (l *Log) eachRecord(fromMillis int64, visit func(record) error) error {
	for _, s := range l.allSegments() {
		if s.records == 0 || s.newest < fromMillis {
			continue
		}
		if err := l.eachRecordOf(s, fromMillis, visit); err != nil {
			return err
		}
	}
	return nil
}

func (l *Log) eachRecordOf(s *segment, fromMillis int64, visit func(record) error) error {
	r, err := l.openReader(s)
	if err != nil {
		return err
	}
	defer r.file.Close()
	r.readAhead = 1 << 20
	for rec, ok := r.next(segmentHeaderBytes); ok; rec, ok = r.next(rec.end) {
		if rec.timeMillis < fromMillis {
			continue
		}
		if err := visit(rec); err != nil {
			return err
		}
	}
	if r.err != nil {
		return durable.WithReadAdvice(r.err)
	}
	return nil
}

// restoreWriter appends old records. It starts new segments by the records' times instead of by the clock,
// so that each record leaves the disk as early as it would have.
type restoreWriter struct {
	log          *Log
	segmentStart int64 // time of the first record that was appended to the open segment
	queuedBytes  int
}

func (w *restoreWriter) append(rec record) error {
	l := w.log
	span := l.segmentSpan().Milliseconds()
	startsSegment := span > 0 && rec.timeMillis > w.segmentStart+span
	if startsSegment || w.queuedBytes >= chunkBytes {
		if err := l.Flush(); err != nil {
			return err
		}
		w.queuedBytes = 0
	}
	if startsSegment {
		w.segmentStart = rec.timeMillis
		l.writeMu.Lock()
		if l.index.records > 0 {
			l.seal()
		}
		l.writeMu.Unlock()
	}
	w.queuedBytes += headerBytes + len(rec.data)
	if !l.Append(rec.timeMillis, rec.keys, rec.data) {
		return fmt.Errorf("a record of %d bytes does not fit into the queue of %s", len(rec.data), l.dir)
	}
	return nil
}
