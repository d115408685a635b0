package recordlog

import (
	"cmp"
	"errors"
	"io/fs"
	"os"
	"slices"
)

// Segment is a part of a log, for searches that look for many keys or pause between files. Unlike the
// methods of [Log], its methods ignore [Options.Retention]. A segment that was removed has no records.
type Segment struct {
	log      *Log
	segment  *segment
	from, to int64
}

// Segments returns the segments that may have records with from <= timeMillis < to. Those of one node are in the
// order in which they were written. They have all records appended before the call, and yield only those in that range.
func (l *Log) Segments(from, to int64) ([]Segment, error) {
	if err := l.Flush(); errors.Is(err, os.ErrClosed) {
		return nil, err // other errors have already been logged
	}
	var segments []Segment
	for s := range eachOf(l.appendLanesSince(nil, from)) {
		if s.records > 0 && s.newest >= from && s.oldest < to {
			segments = append(segments, Segment{l, s, from, to})
		}
	}
	return segments, nil
}

// Origin returns the name of the node that has written the segment.
func (s Segment) Origin() string { return s.segment.origin }

// Oldest returns the time of the oldest record, in Unix milliseconds.
func (s Segment) Oldest() int64 { return max(s.from, s.segment.oldest) }

// Newest returns the time of the newest record, in Unix milliseconds.
func (s Segment) Newest() int64 { return s.segment.newest }

// A Visit receives a record. The data is valid until it returns. An error ends the search.
type Visit func(timeMillis int64, data []byte) error

// Each visits all records, in the order in which they were appended.
func (s Segment) Each(visit Visit) error {
	var blocks []block
	err := s.log.withIndex(s.segment, func(x segmentIndex) (err error) {
		blocks, err = x.allBlocks()
		return err
	})
	if err != nil {
		return s.unlessRemoved(err)
	}
	r, err := s.log.openReader(s.segment)
	if err != nil {
		return s.unlessRemoved(err)
	}
	defer r.file.Close()
	for _, b := range blocks {
		if b.newest < s.from || b.oldest >= s.to {
			continue
		}
		for _, rec := range s.log.readBlock(s.segment, r, b) {
			if err := s.visitInRange(rec, visit); err != nil {
				return err
			}
		}
	}
	return nil
}

// Find visits the records that have one of the keys, each once, in the order in which they were appended.
// It is fastest if the keys are sorted. If isWanted is not nil, it is asked before a key's record is read.
func (s Segment) Find(keys []uint64, isWanted func(key uint64) bool, visit Visit) error {
	found, err := s.findEntries(keys)
	if err != nil || len(found) == 0 {
		return s.unlessRemoved(err)
	}
	r, err := s.log.openReader(s.segment)
	if err != nil {
		return s.unlessRemoved(err)
	}
	defer r.file.Close()
	r.readAhead = recordReadAhead
	var visited uint32
	for _, e := range found {
		if e.start == visited || isWanted != nil && !isWanted(e.key) {
			continue
		}
		visited = e.start
		rec, ok := r.record(int64(e.start))
		if !ok {
			lost := max(headerBytes, rec.end-int64(e.start))
			s.log.reportDamage(s.segment, lostBytesError(lost))
			continue
		}
		if err := s.visitInRange(rec, visit); err != nil {
			return err
		}
	}
	return nil
}

// findEntries returns the index entries of the keys, sorted by offset.
func (s Segment) findEntries(keys []uint64) (found []entry, err error) {
	err = s.log.withIndex(s.segment, func(x segmentIndex) error {
		found = nil // a damaged index is rebuilt, and searched again
		for _, key := range keys {
			starts, err := x.find(key, noLimit)
			if err != nil {
				return err
			}
			for _, start := range starts {
				found = append(found, entry{key, start})
			}
		}
		return nil
	})
	slices.SortFunc(found, func(a, b entry) int { return cmp.Compare(a.start, b.start) })
	return found, err
}

func (s Segment) visitInRange(rec record, visit Visit) error {
	if rec.timeMillis < s.from || rec.timeMillis >= s.to {
		return nil
	}
	return visit(rec.timeMillis, rec.data)
}

// unlessRemoved ignores the error if the file is gone. Otherwise a caller that tries again would never get to
// the later segments.
func (s Segment) unlessRemoved(err error) error {
	switch {
	case s.segment.removed.Load():
	case errors.Is(err, fs.ErrNotExist):
		s.log.reportDamage(s.segment, err)
	default:
		return err
	}
	return nil
}
