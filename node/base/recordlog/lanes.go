package recordlog

import (
	"context"
	"errors"
	"iter"
	"slices"
	"sort"
)

// A lane is a list of segments that one node has written, oldest first. The log's own segments are one lane, and the
// copies from each origin are another. Lanes overlap in time, so reads merge them.

// lanes returns the lanes of the copies, followed by the log's own. It requires l.mu.
func (l *Log) lanes() [][]*segment { return append(slices.Clip(l.copies), l.snapshot()) }

func (l *Log) allLanes() [][]*segment {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.lanes()
}

// appendLanesSince is like allLanes, but skips the leading segments whose records are all before from.
func (l *Log) appendLanesSince(lanes [][]*segment, from int64) [][]*segment {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, lane := range l.copies {
		if first := sort.Search(len(lane), func(i int) bool { return lane[i].newest >= from }); first < len(lane) {
			lanes = append(lanes, lane[first:])
		}
	}
	return append(lanes, l.ownSince(from))
}

func eachOf(lanes [][]*segment) iter.Seq[*segment] {
	return func(yield func(*segment) bool) {
		for _, lane := range lanes {
			for _, s := range lane {
				if !yield(s) {
					return
				}
			}
		}
	}
}

// Yield receives a record with the name of the node that has written it, and returns false to end the search. The data
// is valid only until it returns.
type Yield = func(origin string, timeMillis int64, data []byte) bool

// mergeLanes searches each lane newest first, and yields the records of all in that order.
func mergeLanes(lanes [][]*segment, search func([]*segment, Yield) error, yield Yield) (err error) {
	if len(lanes) == 1 {
		return search(lanes[0], yield)
	}
	type found struct {
		origin     string
		timeMillis int64
		data       []byte
	}
	type head struct {
		found
		next func() (found, bool)
	}
	var heads []*head
	for _, lane := range lanes {
		next, stop := iter.Pull(func(pass func(found) bool) {
			laneErr := search(lane, func(origin string, timeMillis int64, data []byte) bool { return pass(found{origin, timeMillis, data}) })
			err = errors.Join(err, laneErr)
		})
		defer stop()
		if first, ok := next(); ok {
			heads = append(heads, &head{first, next})
		}
	}
	for len(heads) > 0 {
		newest := 0
		for i, h := range heads {
			if h.timeMillis >= heads[newest].timeMillis {
				newest = i
			}
		}
		h, ok := heads[newest], false
		if !yield(h.origin, h.timeMillis, h.data) {
			break
		}
		if h.found, ok = h.next(); !ok {
			heads = slices.Delete(heads, newest, newest+1)
		}
	}
	return err
}

// lanesWith leaves out the lanes without a key, because merging costs more than this look at their indexes.
func (l *Log) lanesWith(ctx context.Context, lanes [][]*segment, key uint64, from, to int64) [][]*segment {
	return slices.DeleteFunc(lanes, func(lane []*segment) bool {
		hasKey := false
		err := l.searchIndexes(ctx, lane, key, noLimit, from, to, func(*segment, *segmentFiles, []uint32) (bool, error) {
			hasKey = true
			return false, nil
		})
		return !hasKey && err == nil // the search reports the error
	})
}
