package recordlog

import (
	"os"
	"slices"
)

// idleSegments is the number of segments whose files stay open between searches by key.
const idleSegments = 64

// segmentFiles holds the files of one segment that searches by key have opened so far. One search at a time uses them.
type segmentFiles struct {
	owner     *segmentFlags
	slot      uint32 // in Log.idleFiles
	indexFile *os.File
	index     *indexFile
	records   *segmentReader
}

// borrowFiles returns the files that an earlier search has left open, or else unopened ones.
func (l *Log) borrowFiles(s *segment) *segmentFiles {
	slot := s.number % idleSegments
	if s.isCopy {
		slot = uint32(s.id % idleSegments)
	}
	f := l.idleFiles[slot].Swap(nil)
	if f == nil || f.owner != s.segmentFlags {
		f.close()
		return &segmentFiles{owner: s.segmentFlags, slot: slot}
	}
	return f
}

func (l *Log) returnFiles(f *segmentFiles) { l.idleFiles[f.slot].Swap(f).close() }

func (l *Log) closeIdleFiles() {
	for i := range l.idleFiles {
		l.idleFiles[i].Swap(nil).close()
	}
}

// close does nothing if f is nil.
func (f *segmentFiles) close() {
	if f == nil {
		return
	}
	f.closeIndex()
	if f.records != nil {
		_ = f.records.file.Close() // it was only read
	}
}

func (f *segmentFiles) closeIndex() {
	if f.indexFile != nil {
		_ = f.indexFile.Close() // it was only read
	}
	f.indexFile, f.index = nil, nil
}

// findStarts returns the offsets of a segment's records with a key. If isOften is set, the segment can get a digest.
func (l *Log) findStarts(s *segment, f *segmentFiles, key uint64, limit int, isOften bool) (starts []uint32, err error) {
	if s.index != nil {
		return s.index.find(key, limit)
	}
	if starts, err = l.findInIndexFile(s, f, key, limit, isOften); err == nil {
		return starts, nil
	}
	f.closeIndex()
	s.digests.reset()
	err = l.withIndex(s, func(x segmentIndex) (err error) { // rebuilds the file
		starts, err = x.find(key, limit)
		return err
	})
	return starts, err
}

func (l *Log) findInIndexFile(s *segment, f *segmentFiles, key uint64, limit int, isOften bool) (starts []uint32, err error) {
	if f.index == nil {
		if f.indexFile, err = os.Open(l.pathOf(s, indexSuffix)); err != nil {
			return nil, err
		}
		if f.index, err = openIndex(f.indexFile, s.size); err != nil {
			return nil, err
		}
	}
	if !isOften {
		return f.index.find(key, limit)
	}
	if digest := s.digests.load(); digest != nil {
		return digest.find(f.index, key, limit)
	}
	if err := s.digests.recordSearch(f.index); err != nil {
		return nil, err
	}
	return f.index.find(key, limit)
}

// readRecord returns false if the record at an offset that the index has for a key is damaged.
func (l *Log) readRecord(s *segment, f *segmentFiles, key uint64, start uint32) (rec record, ok bool, err error) {
	if f.records == nil {
		if f.records, err = l.openReader(s); err != nil {
			return rec, false, err
		}
	}
	r := f.records
	r.reader = reader{from: r.file, number: s.number, size: s.size, readAhead: recordReadAhead, data: r.data[:0]}
	rec, ok = r.record(int64(start))
	if !ok || !slices.Contains(rec.keys[:], key) && !slices.Contains(l.opts.appendKeys(nil, rec.keys, rec.data), key) {
		l.reportDamage(s, lostBytesError(max(headerBytes, rec.end-int64(start))))
		return rec, false, nil
	}
	return rec, true, nil
}
