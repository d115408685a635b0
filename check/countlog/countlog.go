// Package countlog is the log from which a node's counters are fed. It has a short record for each counted check and
// for each correction, from all nodes of the institution.
//
// A run is what one process has written. A [Position] is a run and an offset in it, and is never used again. So the
// ends of the runs say exactly which records a log or a counter has.
//
// The newest records are in memory. Unlike the logs of decisions, this one therefore loses nothing when the disk is
// full or slow, and works without a directory. A run consists of segments, and each is a file RUN-OFFSET-TIME.counts,
// with the time of its creation. An empty file marks where deleted records have ended. A segment is a series of frames:
//
//	4  CRC-32C of the rest of the frame, little-endian like all numbers
//	4  length of the record
//	8  time, in Unix milliseconds
//	   the record, in the format of package check
package countlog

import (
	"cmp"
	"encoding/binary"
	"hash/crc32"
	"maps"
	"math"
	"math/rand/v2"
	"os"
	"slices"
	"sync"
)

const (
	headerBytes  = 16
	segmentBytes = 1 << 20
	// segmentMillis is the longest time for which a segment takes records.
	segmentMillis = 60 * 60 * 1000
	// KeepMillis is how long records are kept, as far as the space allows.
	KeepMillis = 48 * segmentMillis
)

var (
	byteOrder  = binary.LittleEndian
	castagnoli = crc32.MakeTable(crc32.Castagnoli)
)

// Position is the place of a record.
type Position struct {
	Run    uint64 // never 0
	Offset int64
}

// Positions has an offset for each run. A missing run is at 0.
type Positions map[uint64]int64

// Advance raises p to other, and returns it.
func (p Positions) Advance(other Positions) Positions {
	for run, offset := range other {
		p[run] = max(p[run], offset)
	}
	return p
}

// BytesAfter returns the size of the records that p has, and other lacks.
func (p Positions) BytesAfter(other Positions) (bytes int64) {
	for run, offset := range p {
		bytes += max(0, offset-other[run])
	}
	return bytes
}

// Log is safe for concurrent use.
type Log struct {
	Own uint64 // the run of this process

	dir      string // empty if nothing is written
	maxBytes int64  // in memory

	writing sync.Mutex // held while files change, and taken before mu

	mu       sync.Mutex
	runs     map[uint64][]*segment // oldest first; never empty
	inMemory []*segment            // those with data, oldest first
	changed  chan struct{}         // closed by the next record; nil if nobody waits
}

type segment struct {
	Position
	createdAt, length int64
	data              []byte // only grows; nil if the records are only on disk, or are gone

	// Log.writing guards these.
	written, synced int64
	file            *os.File
}

func (s *segment) end() int64 { return s.Offset + s.length }

// New returns an empty log without files, which keeps about this many bytes.
func New(memoryBytes int64) *Log {
	return &Log{Own: rand.Uint64() | 1, maxBytes: memoryBytes, runs: map[uint64][]*segment{}}
}

func (l *Log) end(run uint64) int64 {
	if list := l.runs[run]; len(list) > 0 {
		return list[len(list)-1].end()
	}
	return 0
}

// Ends returns the position after the last record of each run.
func (l *Log) Ends() Positions {
	l.mu.Lock()
	defer l.mu.Unlock()
	ends := make(Positions, len(l.runs))
	for run := range l.runs {
		ends[run] = l.end(run)
	}
	return ends
}

// Changed returns a channel that is closed by the next record.
func (l *Log) Changed() <-chan struct{} {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.changed == nil {
		l.changed = make(chan struct{})
	}
	return l.changed
}

// Append adds a record to the own run. It never waits for the disk.
func (l *Log) Append(now int64, record []byte) {
	l.mu.Lock()
	defer l.mu.Unlock()
	frame := l.extend(l.Own, headerBytes+len(record), now)
	byteOrder.PutUint32(frame[4:], uint32(len(record)))
	byteOrder.PutUint64(frame[8:], uint64(now))
	copy(frame[headerBytes:], record)
	byteOrder.PutUint32(frame, crc32.Checksum(frame[4:], castagnoli))
}

// Receive adds another log's frame, and reports whether it was the next one of its run.
func (l *Log) Receive(p Position, frame Frame, now int64) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if p.Offset != l.end(p.Run) || p.Run == l.Own {
		return false
	}
	copy(l.extend(p.Run, len(frame), now), frame)
	return true
}

// SkipTo gives up the records of a run before a position, and reports whether the log lacks any of them.
func (l *Log) SkipTo(p Position, now int64) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if p.Offset <= l.end(p.Run) {
		return false
	}
	l.addSegment(p, now, 0)
	return true
}

// extend returns the memory for the next frame of a run.
func (l *Log) extend(run uint64, bytes int, now int64) []byte {
	var s *segment
	if list := l.runs[run]; len(list) > 0 {
		s = list[len(list)-1]
	}
	if s == nil || len(s.data)+bytes > cap(s.data) || now-s.createdAt >= segmentMillis {
		size := segmentBytes / 64 // most segments of a quiet node stay small
		if s != nil {
			size = min(segmentBytes, max(size, 4*int(s.length)))
		}
		s = l.addSegment(Position{run, l.end(run)}, now, max(size, bytes))
	}
	if l.changed != nil {
		close(l.changed)
		l.changed = nil
	}
	s.data, s.length = s.data[:len(s.data)+bytes], s.length+int64(bytes)
	return s.data[len(s.data)-bytes:]
}

func (l *Log) addSegment(p Position, now int64, capacity int) *segment {
	s := &segment{Position: p, createdAt: now, data: make([]byte, 0, capacity)}
	l.runs[p.Run], l.inMemory = append(l.runs[p.Run], s), append(l.inMemory, s)
	return s
}

// Frame is a record with its header.
type Frame []byte

// NextFrame returns the first frame of some data, or nil if that is incomplete or damaged.
func NextFrame(data []byte) Frame {
	if len(data) < headerBytes {
		return nil
	}
	length := headerBytes + int(byteOrder.Uint32(data[4:]))
	if length > len(data) || crc32.Checksum(data[4:length], castagnoli) != byteOrder.Uint32(data) {
		return nil
	}
	return data[:length]
}

// Time returns when the record was written, by the clock of its node.
func (f Frame) Time() int64 { return int64(byteOrder.Uint64(f[8:])) }

// Record returns what was passed to [Log.Append].
func (f Frame) Record() []byte { return f[headerBytes:] }

// Part returns the first frames from a position on, at most one segment. They begin later if some records are gone.
// At the end of the run there are none. The caller must not change them.
func (l *Log) Part(p Position) (offset int64, frames []byte) {
	for {
		l.mu.Lock()
		list := l.runs[p.Run]
		i, _ := slices.BinarySearchFunc(list, p.Offset+1, func(s *segment, offset int64) int { return cmp.Compare(s.end(), offset) })
		if i == len(list) {
			defer l.mu.Unlock()
			return max(p.Offset, l.end(p.Run)), nil
		}
		s, data, end := list[i], list[i].data, list[i].end()
		l.mu.Unlock()
		if data == nil {
			data = l.readFile(s)
		}
		if offset = max(p.Offset, s.Offset); offset-s.Offset < int64(len(data)) {
			return offset, data[offset-s.Offset:]
		}
		p.Offset = end
	}
}

// Next returns the oldest frames after some positions, so that a follower gets all runs about in the order of time. They
// are of one run. If there are none, the position is the end of some that are gone, or else zero.
func (l *Log) Next(known Positions) (at Position, frames []byte) {
	oldest, second := int64(math.MaxInt64), int64(math.MaxInt64)
	for run, end := range l.Ends() {
		if end <= known[run] {
			continue
		}
		offset, part := l.Part(Position{run, known[run]})
		if len(part) == 0 {
			return Position{run, offset}, nil
		}
		first := Frame(part).Time()
		if second = min(second, max(oldest, first)); first < oldest {
			oldest, at, frames = first, Position{run, offset}, part
		}
	}
	const maxDisorder = 60_000
	rest := frames
	for len(rest) > 0 && Frame(rest).Time()-maxDisorder <= second {
		rest = rest[headerBytes+byteOrder.Uint32(rest[4:]):]
	}
	return at, frames[:len(frames)-len(rest)]
}

// Replay visits the records from some positions on, roughly in the order of time, and advances the positions. It stops
// at the ends that the runs had at the call, or when visit returns false. onGap gets the end of any missing records.
func (l *Log) Replay(from Positions, onGap func(Position), visit func(Position, Frame) bool) {
	type reader struct {
		Position
		frames []byte
		next   Frame
	}
	ends := l.Ends()
	advance := func(r *reader) {
		if r.Offset, r.frames = r.Offset+int64(len(r.next)), r.frames[len(r.next):]; len(r.frames) == 0 && r.Offset < ends[r.Run] {
			wanted := r.Offset
			if r.Offset, r.frames = l.Part(r.Position); r.Offset > wanted {
				onGap(r.Position)
			}
		}
		r.next, from[r.Run] = NextFrame(r.frames), r.Offset
	}
	var readers []*reader
	for _, run := range slices.Sorted(maps.Keys(ends)) {
		readers = append(readers, &reader{Position: Position{run, from[run]}})
		advance(readers[len(readers)-1])
	}
	for {
		if readers = slices.DeleteFunc(readers, func(r *reader) bool { return r.next == nil }); len(readers) == 0 {
			return
		}
		oldest := slices.MinFunc(readers, func(a, b *reader) int { return cmp.Compare(a.next.Time(), b.next.Time()) })
		if !visit(oldest.Position, oldest.next) {
			return
		}
		advance(oldest)
	}
}

// Since returns a time from which no record is missing between the others.
func (l *Log) Since() (since int64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, list := range l.runs {
		end := int64(0)
		for _, s := range list {
			if s.Offset != end {
				since = max(since, s.createdAt)
			}
			end = s.end()
		}
	}
	return since
}

// Starts returns positions that precede all records from a time on.
func (l *Log) Starts(from int64) Positions {
	l.mu.Lock()
	defer l.mu.Unlock()
	starts := Positions{}
	for run, list := range l.runs {
		starts[run] = l.end(run)
		if i := slices.IndexFunc(list, func(s *segment) bool { return s.createdAt+2*segmentMillis >= from }); i >= 0 {
			starts[run] = list[i].Offset
		}
	}
	return starts
}
