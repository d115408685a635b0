package recordlog

import (
	"context"
	"errors"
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
func (l *Log) RecentSince() (since int64) {
	for _, lane := range l.allLanes() {
		if last := len(lane) - recentSegments - 2; last >= 0 {
			since = max(since, lane[last].newest+1)
		}
	}
	return since
}

// KeysSince returns the time from which the indexes have all keys of [Options.MoreKeys], or zero. Releases up to
// v0.10.0 derived fewer.
func (l *Log) KeysSince() int64 { return l.keysSince }

// ownSince is like snapshot, but skips the leading segments whose records are all before from.
func (l *Log) ownSince(from int64) []*segment {
	for i := len(l.newestSoFar); i < len(l.sealed); i++ {
		before := int64(math.MinInt64)
		if i > 0 {
			before = l.newestSoFar[i-1]
		}
		l.newestSoFar = append(l.newestSoFar, max(before, l.sealed[i].newest))
	}
	first, _ := slices.BinarySearch(l.newestSoFar, from)
	return l.snapshot()[first:]
}

// searchIndexes calls visit with the offsets of the records with a key, for each segment of a lane that overlaps a time
// range and has any, newest first. A search with a limit is for a second key. It may skip the records that have the key
// in another place, and visit may get no files.
func (l *Log) searchIndexes(
	ctx context.Context, segments []*segment, key uint64, limit int, from, to int64,
	visit func(*segment, *segmentFiles, []uint32) (bool, error),
) error {
	isSecond, recentSince := limit != noLimit, int64(math.MinInt64)
	if len(segments) > recentSegments+1 { // reading the clock costs as much as searching a few segments
		recentSince = min(segments[len(segments)-recentSegments-1].newest, l.opts.Now().Add(-recentPeriod).UnixMilli())
	}
	if isSecond {
		prefetchSecond(segments, key)
	}
	return visitSegments(ctx, segments, from, to, func(s *segment) (bool, error) {
		if isSecond {
			if starts, isKnown := s.findSecond(key, limit); len(starts) > 0 {
				return visit(s, nil, starts)
			} else if isKnown {
				return true, nil
			}
		}
		isRecent := s.newest >= recentSince
		if isRecent && s.digests.rulesOut(key) {
			return true, nil
		}
		files := l.borrowFiles(s)
		defer l.returnFiles(files)
		starts, err := l.findStarts(s, files, key, limit, isRecent)
		if err != nil || len(starts) == 0 {
			return true, err
		}
		return visit(s, files, starts)
	})
}

// lanesFor appends the lanes that a search for a key must read.
func (l *Log) lanesFor(lanes [][]*segment, key uint64, isSecond bool, from int64) ([][]*segment, error) {
	if key == 0 {
		return nil, nil
	}
	if err := l.flushFor(key, !isSecond && l.opts.MoreKeys != nil); errors.Is(err, os.ErrClosed) {
		return nil, err // other errors have already been logged
	}
	return l.appendLanesSince(lanes, from), nil
}

// flushFor is like Flush, but skips the write if no queued record has the key.
func (l *Log) flushFor(key uint64, mayBeDerived bool) error {
	l.writeMu.Lock()
	defer l.writeMu.Unlock()
	switch {
	case l.closed:
		return os.ErrClosed
	case l.queue.mayHave(key, mayBeDerived):
		return l.flush()
	}
	return nil
}
