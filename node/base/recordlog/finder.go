package recordlog

import (
	"errors"
	"math"
)

// Finder looks up many keys, one after the other, at a fraction of the cost of [Log.Find]. It keeps its
// files open, and sees only the records appended before it was made. It is not safe for concurrent use.
type Finder struct {
	segments []searchedSegment // as Log.Segments returns them
}

// searchedSegment is a segment with the files that a Finder has opened so far.
type searchedSegment struct {
	Segment
	files segmentFiles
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

// Find calls yield for each record with the key and with from <= timeMillis < to, in the order in which they
// were appended, until yield returns false. The data is valid only until yield returns. If a file cannot
// be read, Find continues with the other files and returns the error at the end.
func (f *Finder) Find(key uint64, from, to int64, yield func(timeMillis int64, data []byte) bool) (err error) {
	if key == 0 {
		return nil
	}
	for i := range f.segments {
		s := &f.segments[i]
		if s.Newest() < from || s.Oldest() >= to {
			continue
		}
		wantsMore, findErr := s.find(key, max(from, s.from), to, yield)
		if findErr != nil {
			err = errors.Join(err, s.unlessRemoved(findErr))
		}
		if !wantsMore {
			break
		}
	}
	return err
}

func (s *searchedSegment) find(key uint64, from, to int64, yield func(int64, []byte) bool) (wantsMore bool, err error) {
	if s.segment.digests.rulesOut(key) {
		return true, nil
	}
	starts, err := s.log.findStarts(s.segment, &s.files, key, noLimit, true)
	for _, start := range starts {
		rec, ok, err := s.log.readRecord(s.segment, &s.files, key, start)
		if err != nil {
			return true, err
		}
		if ok && from <= rec.timeMillis && rec.timeMillis < to && !yield(rec.timeMillis, rec.data) {
			return false, nil
		}
	}
	return true, err
}

// Close closes the files.
func (f *Finder) Close() {
	for i := range f.segments {
		f.segments[i].files.close()
	}
	f.segments = nil
}
