package recordlog

import (
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync/atomic"
	"time"
)

const (
	segmentMagic   = "rnrecord"
	segmentVersion = 1

	recordsSuffix = ".records"
	indexSuffix   = ".index"
	tempSuffix    = ".new"
)

// segment describes one segment file. It never changes once a read can see it.
type segment struct {
	summary
	id         uint64 // see segmentID
	origin     string // the name of the node that has written it
	number     uint32 // in that node's log
	size       int64
	indexBytes int64
	index      *index // only while it grows
	version    uint64 // Log.version at its last change
	isCopy     bool
	hasOldKeys bool // see Log.KeysSince
	*segmentFlags
}

// segmentFlags are shared by all copies of a segment.
type segmentFlags struct {
	damaged atomic.Bool // the damage has been reported
	removed atomic.Bool // the log removed the file, so its absence is not an error
	digests digestCache
	traits  blockTraits
	// secondKeys is nil for a segment that is old, or was sealed before Open.
	secondKeys atomic.Pointer[sealedKeys]
	// partialIndex is an index that was built despite read errors. It is never saved, so that the next
	// start finds the skipped records if they are readable again.
	partialIndex atomic.Pointer[index]
}

func (l *Log) path(number uint32, suffix string) string {
	return filepath.Join(l.dir, fmt.Sprintf("%010d%s", number, suffix))
}

func segmentHeader() []byte {
	b := byteOrder.AppendUint32([]byte(segmentMagic), segmentVersion)
	return byteOrder.AppendUint32(b, crc32.Checksum(b, castagnoli))
}

// load finds the segments of a directory and opens the newest for writing.
func (l *Log) load() error {
	numbers, indexes, err := l.list()
	if err != nil {
		return err
	}
	for _, number := range numbers {
		if err := l.validateFormatVersion(number); err != nil {
			return err
		}
	}
	l.number, l.segmentFlags = 1, &segmentFlags{}
	for i, number := range numbers {
		l.number = number
		if i < len(numbers)-1 {
			err = l.addSealed(number)
		} else {
			// The newest segment has an index if we crashed while sealing it. Discard that index.
			delete(indexes, number)
			_ = os.Remove(l.path(number, indexSuffix))
			err = l.openNewest()
		}
		if err != nil {
			l.loadErr = err
			l.reportUnreadable(&segment{number: number}, err)
		}
		delete(indexes, number)
	}
	for orphan := range indexes {
		_ = os.Remove(l.path(orphan, indexSuffix))
	}
	if err := l.prepareFile(); err != nil {
		l.saveError(err) // perhaps a full disk; the next write tries again
	}
	return l.loadCopies()
}

// list returns the numbers of all segments in ascending order, and the set of numbers that have an
// index. It also removes unfinished index files.
func (l *Log) list() (numbers []uint32, indexes map[uint32]bool, err error) {
	files, err := os.ReadDir(l.dir)
	indexes = map[uint32]bool{}
	for _, file := range files {
		name, suffix, _ := strings.Cut(file.Name(), ".")
		number, err := strconv.ParseUint(name, 10, 32)
		if err != nil || len(name) != 10 || number == 0 {
			continue
		}
		switch "." + suffix {
		case recordsSuffix:
			numbers = append(numbers, uint32(number))
		case indexSuffix:
			indexes[uint32(number)] = true
		case indexSuffix + tempSuffix:
			_ = os.Remove(filepath.Join(l.dir, file.Name()))
		}
	}
	return numbers, indexes, err
}

// validateFormatVersion returns an error if a segment was written in a newer format. An unreadable
// header is not an error, because the records after it can still be found.
func (l *Log) validateFormatVersion(number uint32) error {
	file, err := os.Open(l.path(number, recordsSuffix))
	if err != nil {
		return nil // reported when the segment is read
	}
	defer file.Close()
	b := make([]byte, segmentHeaderBytes)
	if _, err := io.ReadFull(file, b); err != nil || string(b[:8]) != segmentMagic || byteOrder.Uint32(b[12:]) != crc32.Checksum(b[:12], castagnoli) {
		return nil
	}
	if version := byteOrder.Uint32(b[8:]); version > segmentVersion {
		return fmt.Errorf("%s uses format %d, but this program supports only formats up to %d; use the newer release that wrote the file, or move the directory elsewhere", file.Name(), version, segmentVersion)
	}
	return nil
}

// readSummary describes a sealed segment from its index file.
func (l *Log) readSummary(s *segment) error {
	return l.withIndexFile(s, func(x *indexFile) error {
		s.summary, s.indexBytes, s.hasOldKeys = x.summary, indexFileBytes(x.entries, x.blocks), x.hasOldKeys
		return nil
	})
}

func (l *Log) addSealed(number uint32) error {
	info, err := os.Stat(l.path(number, recordsSuffix))
	if err != nil {
		return err
	}
	s := &segment{origin: l.opts.Node, number: number, size: info.Size(), segmentFlags: &segmentFlags{}}
	if r, err := l.openReader(s); err == nil { // otherwise the segment is reported when it is read
		s.id = readSegmentID(r.file, number)
		_ = r.file.Close() // it was only read
	}
	err = l.readSummary(s)
	if errors.Is(err, errTruncatedSegment) {
		l.reportDamage(s, err)
	}
	if err != nil {
		content, err := l.reindex(s)
		if err != nil {
			return err
		}
		s.summary, s.indexBytes = content.summary, content.fileBytes()
		if content.readErr != nil {
			l.loadErr = content.readErr
			s.newest = max(s.newest, info.ModTime().UnixMilli()) // the skipped records may expire later
		}
	}
	if s.records == 0 {
		// No record is readable, but that may be temporary, so keep the file. Its modification time
		// decides when it expires.
		s.oldest, s.newest = info.ModTime().UnixMilli(), info.ModTime().UnixMilli()
	}
	l.sealed, l.byID[s.id] = append(l.sealed, s), s
	return nil
}

// openNewest opens the newest segment for appending. Bytes after the last intact record come from
// an interrupted write, and prepareFile truncates them.
func (l *Log) openNewest() error {
	file, err := os.OpenFile(l.path(l.number, recordsSuffix), os.O_RDWR, 0)
	if err != nil {
		l.number++
		return err
	}
	return l.resumeSegment(file)
}

// resumeSegment reads the newest segment, and takes ownership of its file.
func (l *Log) resumeSegment(file *os.File) error {
	info, err := file.Stat()
	if err != nil {
		l.number++
		return errors.Join(err, file.Close())
	}
	content := l.opts.readSegment(file, l.number, info.Size())
	if content.readErr != nil {
		// The unreadable part may hold records, so treat the segment as sealed instead of truncating it.
		l.number++
		return errors.Join(file.Close(), l.addSealed(l.number-1))
	}
	l.file, l.index, l.size, l.needsTruncate = file, content.index, content.end, content.end < info.Size()
	l.firstRecordAt = time.UnixMilli(l.index.oldest)
	if l.index.records > 0 {
		l.openID = readSegmentID(file, l.number)
	}
	if info.Size() < segmentHeaderBytes {
		l.file = nil
		return file.Close() // prepareFile recreates the file
	}
	if content.lost > 0 {
		l.reportDamage(&segment{number: l.number, segmentFlags: l.segmentFlags}, lostBytesError(content.lost))
	}
	return nil
}

// segmentContent is the result of reading a whole segment.
type segmentContent struct {
	index
	end     int64 // end of the last intact record
	lost    int64 // damaged bytes before end
	readErr error // the last read error
}

// readSegment reads a whole segment and builds its index.
func (o *Options) readSegment(file io.ReaderAt, number uint32, size int64) segmentContent {
	s := segmentContent{end: segmentHeaderBytes}
	s.readUpTo(o, file, number, size, func(record) {})
	return s
}

// readUpTo adds the records between s.end and size, and passes each to visit.
func (s *segmentContent) readUpTo(o *Options, file io.ReaderAt, number uint32, size int64, visit func(record)) {
	r := &reader{from: file, number: number, size: size, readAhead: 1 << 20}
	var keys []uint64
	for rec, ok := r.next(s.end); ok; rec, ok = r.next(s.end) {
		keys = o.appendKeys(keys[:0], rec.keys, rec.data)
		s.add(rec.start, rec.end, rec.timeMillis, keys)
		s.lost += rec.start - s.end
		s.end = rec.end
		visit(rec)
	}
	s.readErr = r.err
}

// reindex rebuilds the index of a sealed segment.
func (l *Log) reindex(s *segment) (*segmentContent, error) {
	file, err := os.Open(l.pathOf(s, recordsSuffix))
	if err != nil {
		return nil, err
	}
	defer file.Close()
	content := l.opts.readSegment(file, s.number, s.size)
	if lost := content.lost + s.size - content.end; lost > 0 {
		l.reportDamage(s, lostBytesError(lost))
	}
	if content.readErr != nil {
		s.partialIndex.Store(&content.index)
		return &content, nil
	}
	if l.opts.CheckDiskSpace == nil || l.opts.CheckDiskSpace() == nil {
		// If this fails, the next read rebuilds the index.
		_ = l.writeIndex(s, &content.index)
	}
	if _, err := os.Stat(file.Name()); errors.Is(err, fs.ErrNotExist) {
		_ = os.Remove(l.pathOf(s, indexSuffix)) // the segment was removed meanwhile
	}
	return &content, nil
}

// reportDamage logs an alarm about a damaged segment, once per segment.
func (l *Log) reportDamage(s *segment, cause error) {
	if !s.damaged.Swap(true) {
		l.opts.Logger.Error("alarm", "error", fmt.Errorf("%s is damaged: %w; all other records can be read. If the machine has not just lost power, check the disk", l.pathOf(s, recordsSuffix), cause))
	}
}

func lostBytesError(n int64) error { return fmt.Errorf("%d bytes of records are lost", n) }

func (l *Log) reportUnreadable(s *segment, err error) {
	l.opts.Logger.Error("alarm", "error", fmt.Errorf("failed to read %s; its records are unavailable until the file is readable and the program is restarted: %w", l.pathOf(s, recordsSuffix), err))
}
