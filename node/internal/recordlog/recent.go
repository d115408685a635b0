package recordlog

import (
	"math"
	"slices"
)

// This file keeps the cost of a search for recent records independent of the number of older segments.

// recentSegments is how many of the newest segments get a digest from [Log.Find]. They hold up to 8 GiB, and their
// digests take up to about 1 MiB each.
const recentSegments = 128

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
			if err := s.digests.recordSearch(file); err != nil {
				return err
			}
		}
		starts, err = x.find(key)
		return err
	})
	return starts, err
}
