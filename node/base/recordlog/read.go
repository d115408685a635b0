package recordlog

import (
	"context"
	"errors"
	"math"
	"os"
	"slices"

	"github.com/risknet/risknet/internal/sys/cores"
)

// recordReadAhead is the read-ahead for a single record, in bytes. Most records are shorter.
const recordReadAhead = 1 << 10

const noLimit = math.MaxInt

// usualLanes is how many lanes a search has room for without allocating.
const usualLanes = 4

// segmentIndex is the index of a segment, either in memory or in a file.
type segmentIndex interface {
	// find returns the offsets of the records with a key, in ascending order. Once it has limit, it may leave out others.
	find(key uint64, limit int) ([]uint32, error)
	allBlocks() ([]block, error)
}

// Find calls yield for each record with the key, until yield returns false. The records of one node come most
// recently appended first, and those of several are merged by time. Find sees all records appended before it was
// called. If a file cannot be opened, Find continues with the other files and returns the error at
// the end.
func (l *Log) Find(ctx context.Context, key uint64, yield Yield) error {
	return l.FindBetween(ctx, key, math.MinInt64, math.MaxInt64, yield)
}

// FindBetween is like [Log.Find], but only for records with from <= timeMillis < to. It is faster,
// because it skips segments outside that range.
func (l *Log) FindBetween(ctx context.Context, key uint64, from, to int64, yield Yield) error {
	from = max(from, l.retentionCutoff())
	lanes, err := l.lanesFor(make([][]*segment, 0, usualLanes), key, false, from)
	if len(lanes) > 1 {
		lanes = l.lanesWith(ctx, lanes, key, from, to)
	}
	switch len(lanes) {
	case 0:
		return err
	case 1:
		return l.findInLane(ctx, lanes[0], key, from, to, yield)
	}
	return mergeLanes(slices.Clone(lanes), func(lane []*segment, yield Yield) error { return l.findInLane(ctx, lane, key, from, to, yield) }, yield)
}

func (l *Log) findInLane(ctx context.Context, lane []*segment, key uint64, from, to int64, yield Yield) error {
	return l.searchIndexes(ctx, lane, key, noLimit, from, to, func(s *segment, f *segmentFiles, starts []uint32) (bool, error) {
		for _, start := range slices.Backward(starts) {
			rec, ok, err := l.readRecord(s, f, key, start)
			if err != nil {
				return true, err
			}
			if ok && from <= rec.timeMillis && rec.timeMillis < to && !yield(s.origin, rec.timeMillis, rec.data) {
				return false, nil
			}
			if err := ctx.Err(); err != nil {
				return false, err
			}
		}
		return true, nil
	})
}

// AppendPositions appends the positions of the records with a second key, from a time on, and perhaps of a few
// others, until there are limit in all. It reads only indexes, but first passes those records to the operating system.
func (l *Log) AppendPositions(ctx context.Context, positions []Position, key uint64, from int64, limit int) ([]Position, error) {
	lanes, err := l.lanesFor(make([][]*segment, 0, usualLanes), key, true, from)
	for _, lane := range lanes {
		err = errors.Join(err, l.searchIndexes(ctx, lane, key, limit, from, math.MaxInt64, func(s *segment, _ *segmentFiles, starts []uint32) (bool, error) {
			for _, start := range starts[:min(len(starts), limit-len(positions))] {
				positions = append(positions, newPosition(s.number, int64(start)))
			}
			return len(positions) < limit, nil
		}))
	}
	return positions, err
}

// Scan is like [Log.Find], but selects records by time instead of by key: from <= timeMillis < to.
func (l *Log) Scan(ctx context.Context, from, to int64, yield Yield) error {
	return l.ScanWith(ctx, nil, from, to, yield)
}

// ScanWith is like [Log.Scan], but may skip records that have none of the shortcut's keys.
func (l *Log) ScanWith(ctx context.Context, shortcut *Shortcut, from, to int64, yield Yield) error {
	cores.BeginWork()
	defer cores.EndWork()
	if err := l.Flush(); errors.Is(err, os.ErrClosed) {
		return err // other errors have already been logged
	}
	from = max(from, l.retentionCutoff())
	scan := func(lane []*segment, yield Yield) error { return l.scanLane(ctx, lane, shortcut, from, to, yield) }
	return mergeLanes(l.appendLanesSince(nil, from), scan, yield)
}

func (l *Log) scanLane(ctx context.Context, lane []*segment, shortcut *Shortcut, from, to int64, yield Yield) error {
	return visitSegments(ctx, lane, from, to, func(s *segment) (bool, error) {
		var blocks []block
		err := l.withIndex(s, func(x segmentIndex) (err error) {
			blocks, err = x.allBlocks()
			return err
		})
		if err != nil {
			return true, err
		}
		r, err := l.openReader(s)
		if err != nil {
			return true, err
		}
		defer r.file.Close()
		read, err := l.blockReader(s, r, shortcut)
		if err != nil {
			return true, err
		}
		for _, b := range slices.Backward(blocks) {
			if b.newest < from || b.oldest >= to {
				continue
			}
			if err := ctx.Err(); err != nil {
				return false, err
			}
			for _, rec := range slices.Backward(read(b)) {
				if from <= rec.timeMillis && rec.timeMillis < to && !yield(s.origin, rec.timeMillis, rec.data) {
					return false, nil
				}
			}
		}
		return true, nil
	})
}

// readBlock returns the records of a block. They are valid until the next block is read.
func (l *Log) readBlock(s *segment, r *segmentReader, b block) []record {
	start, end := int64(b.start), int64(b.end)
	r.size = end
	r.bytes(start, int(end-start))
	r.found = r.found[:0]
	var lost int64
	for start < end {
		rec, ok := r.next(start)
		if !ok {
			lost += end - start
			break
		}
		lost += rec.start - start
		start = rec.end
		r.found = append(r.found, rec)
	}
	if lost > 0 {
		l.reportDamage(s, lostBytesError(lost))
	}
	return r.found
}

// visitSegments calls visit for each segment that overlaps the time range, newest first, until visit
// returns false. It ignores errors from segments that are removed concurrently.
func visitSegments(ctx context.Context, segments []*segment, from, to int64, visit func(*segment) (bool, error)) error {
	var visitErr error
	for _, s := range slices.Backward(segments) {
		if err := ctx.Err(); err != nil {
			return err
		}
		if s.records == 0 || s.newest < from || s.oldest >= to {
			continue
		}
		more, err := visit(s)
		if err != nil && !s.removed.Load() {
			visitErr = errors.Join(visitErr, err)
		}
		if !more {
			break
		}
	}
	return visitErr
}

// allSegments returns the log's own sealed segments, followed by the open segment. The caller must not change the slice.
func (l *Log) allSegments() []*segment {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.snapshot()
}

// snapshot is allSegments for a caller that holds l.mu. The searches between two writes share one.
func (l *Log) snapshot() []*segment {
	if last := len(l.lastSnapshot) - 1; last != len(l.sealed) || l.lastSnapshot[last].number != l.number || l.lastSnapshot[last].size != l.size {
		open := l.openSegment()
		open.index = l.index.snapshot()
		l.lastSnapshot = append(slices.Clip(l.sealed), open)
	}
	return l.lastSnapshot
}

// openSegment describes the segment that is being written. It requires l.mu or l.writeMu.
func (l *Log) openSegment() *segment {
	return &segment{
		summary: l.index.summary, id: l.openID, origin: l.opts.Node, number: l.number, size: l.size,
		indexBytes: l.index.fileBytes(), segmentFlags: l.segmentFlags,
	}
}

// withIndex calls fn with the index of a segment. It rebuilds a missing or damaged index first.
func (l *Log) withIndex(s *segment, fn func(segmentIndex) error) error {
	if s.index != nil {
		return fn(s.index)
	}
	callFn := func(x *indexFile) error { return fn(x) }
	if l.withIndexFile(s, callFn) == nil {
		return nil
	}
	l.reindexMu.Lock()
	defer l.reindexMu.Unlock()
	if l.withIndexFile(s, callFn) == nil {
		return nil // a concurrent read has rebuilt the index
	}
	if partial := s.partialIndex.Load(); partial != nil {
		return fn(partial)
	}
	content, err := l.reindex(s)
	if err != nil {
		return err
	}
	return fn(&content.index)
}

func (l *Log) withIndexFile(s *segment, fn func(*indexFile) error) error {
	file, err := os.Open(l.pathOf(s, indexSuffix))
	if err != nil {
		return err
	}
	defer file.Close()
	x, err := openIndex(file, s.size)
	if err != nil {
		return err
	}
	return fn(x)
}

type segmentReader struct {
	reader
	file  *os.File
	found []record
}

func (l *Log) openReader(s *segment) (*segmentReader, error) {
	file, err := os.Open(l.pathOf(s, recordsSuffix))
	if err != nil {
		return nil, err
	}
	return &segmentReader{reader: reader{from: file, number: s.number, size: s.size}, file: file}, nil
}
