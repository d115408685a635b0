package recordlog

import (
	"errors"
	"math"
	"os"
)

// Finder looks up many keys, one after the other, at a fraction of the cost of [Log.Find]. It keeps its
// files open, and sees only the records appended before it was made. It is not safe for concurrent use.
type Finder struct {
	segments []searchedSegment // in the order in which they were written
}

// searchedSegment is a segment with the files that a Finder has opened so far.
type searchedSegment struct {
	Segment
	indexFile *os.File
	index     *indexFile
	records   *segmentReader
}

// NewFinder returns a Finder, which the caller must close.
func (l *Log) NewFinder() (*Finder, error) {
	segments, err := l.Segments(l.retentionCutoff(), math.MaxInt64)
	if err != nil {
		return nil, err
	}
	f := &Finder{segments: make([]searchedSegment, len(segments))}
	for i, s := range segments {
		f.segments[i].Segment = s
	}
	return f, nil
}

// Find calls yield for each record with the key and with from <= timeMillis, in the order in which they
// were appended, until yield returns false. The data is valid only until yield returns. If a file cannot
// be read, Find continues with the other files and returns the error at the end.
func (f *Finder) Find(key uint64, from int64, yield func(timeMillis int64, data []byte) bool) (err error) {
	if key == 0 {
		return nil
	}
	for i := range f.segments {
		s := &f.segments[i]
		if s.Newest() < from {
			continue
		}
		wantsMore, findErr := s.find(key, max(from, s.from), yield)
		if findErr != nil {
			err = errors.Join(err, s.unlessRemoved(findErr))
		}
		if !wantsMore {
			break
		}
	}
	return err
}

func (s *searchedSegment) find(key uint64, from int64, yield func(int64, []byte) bool) (wantsMore bool, err error) {
	starts, err := s.findStarts(key)
	if err != nil || len(starts) == 0 {
		return true, err
	}
	if s.records == nil {
		if s.records, err = s.log.openReader(s.segment); err != nil {
			return true, err
		}
		s.records.readAhead = recordReadAhead
	}
	for _, start := range starts {
		rec, ok := s.records.record(int64(start))
		if !ok {
			lost := max(headerBytes, rec.end-int64(start))
			s.log.reportDamage(s.segment.segmentFlags, s.segment.number, lostBytesError(lost))
			continue
		}
		if rec.timeMillis >= from && !yield(rec.timeMillis, rec.data) {
			return false, nil
		}
	}
	return true, nil
}

// findStarts returns the offsets of the records with a key.
func (s *searchedSegment) findStarts(key uint64) (starts []uint32, err error) {
	if s.segment.index != nil {
		return s.segment.index.find(key)
	}
	if starts, err = s.findInIndexFile(key); err == nil {
		return starts, nil
	}
	s.closeIndex()
	s.segment.digests.reset()
	err = s.log.withIndex(s.segment, func(x segmentIndex) (err error) { // rebuilds the file
		starts, err = x.find(key)
		return err
	})
	return starts, err
}

func (s *searchedSegment) findInIndexFile(key uint64) (starts []uint32, err error) {
	digest := s.segment.digests.load()
	if digest != nil && !digest.mayContain(key) {
		return nil, nil
	}
	if s.index == nil {
		if s.indexFile, err = os.Open(s.log.path(s.segment.number, indexSuffix)); err != nil {
			return nil, err
		}
		if s.index, err = openIndex(s.indexFile, s.segment.size); err != nil {
			return nil, err
		}
	}
	if digest != nil {
		return digest.find(s.index, key)
	}
	if err := s.segment.digests.recordSearch(s.index); err != nil {
		return nil, err
	}
	return s.index.find(key)
}

func (s *searchedSegment) closeIndex() {
	if s.indexFile != nil {
		_ = s.indexFile.Close() // it was only read
	}
	s.indexFile, s.index = nil, nil
}

// Close closes the files.
func (f *Finder) Close() {
	for i := range f.segments {
		s := &f.segments[i]
		s.closeIndex()
		if s.records != nil {
			_ = s.records.file.Close() // it was only read
		}
	}
	f.segments = nil
}
