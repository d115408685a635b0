package recordlog

import (
	"math"
	"os"
	"slices"
	"time"
)

// This file keeps a search for recent records cheap, however many older segments there are.

// recentSegments is how many of the newest segments get a digest from [Log.Find]. They hold up to 8 GiB, and their
// digests take up to about 2 MiB each.
const recentSegments = 128

// recentPeriod is how long a segment can get a digest, however many follow it. Every approval searches two days. The
// third is searched for an approval that is late or has no payment, and its digests exist only while those are frequent.
const recentPeriod = 73 * time.Hour

// RecentSince returns the time from which a search by key is cheap, or zero if that is true of the whole log.
func (l *Log) RecentSince() int64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.sealed) <= recentSegments {
		return 0
	}
	return l.sealed[len(l.sealed)-recentSegments-1].newest + 1
}

// segmentsSince is like allSegments, but skips the leading segments whose records are all before from.
func (l *Log) segmentsSince(from int64) []*segment {
	l.mu.Lock()
	defer l.mu.Unlock()
	for i := len(l.newestSoFar); i < len(l.sealed); i++ {
		before := int64(math.MinInt64)
		if i > 0 {
			before = l.newestSoFar[i-1]
		}
		l.newestSoFar = append(l.newestSoFar, max(before, l.sealed[i].newest))
	}
	first, _ := slices.BinarySearch(l.newestSoFar, from)
	if l.index.records == 0 {
		return l.sealed[first:]
	}
	return l.withOpenSegment(l.sealed[first:])
}

// findStarts returns the offsets of a segment's records with a key.
func (l *Log) findStarts(s *segment, key uint64, isRecent bool) (starts []uint32, err error) {
	if isRecent && s.index == nil {
		if digest := s.digests.load(); digest != nil && !digest.mayContain(key) {
			return nil, nil
		}
	}
	err = l.withIndex(s, func(x segmentIndex) (err error) {
		if file, isFile := x.(*indexFile); isFile && isRecent {
			if digest := s.digests.load(); digest != nil {
				starts, err = digest.find(file, key)
				return err
			}
			if err := s.digests.recordSearch(file); err != nil {
				return err
			}
		}
		starts, err = x.find(key)
		return err
	})
	return starts, err
}

// flushFor is like Flush, but skips the write if no queued record has the key.
func (l *Log) flushFor(key uint64) error {
	l.writeMu.Lock()
	defer l.writeMu.Unlock()
	switch {
	case l.closed:
		return os.ErrClosed
	case l.queue.mayHave(key, l.opts.MoreKeys != nil):
		return l.flush()
	}
	return nil
}

// borrowReader is like openReader, but reuses the reader of the last search if that was in the same segment.
func (l *Log) borrowReader(s *segment) (r *segmentReader, err error) {
	if r = l.idleReader.Swap(nil); r == nil || r.number != s.number {
		closeReader(r)
		if r, err = l.openReader(s); err != nil {
			return nil, err
		}
	}
	r.reader = reader{from: r.file, number: s.number, size: s.size, readAhead: recordReadAhead, data: r.data[:0]}
	return r, nil
}

// returnReader keeps r for the next search, and closes the reader that it replaces. r may be nil.
func (l *Log) returnReader(r *segmentReader) { closeReader(l.idleReader.Swap(r)) }

func closeReader(r *segmentReader) {
	if r != nil {
		_ = r.file.Close() // it was only read
	}
}
