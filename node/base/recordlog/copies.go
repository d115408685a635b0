package recordlog

import (
	"cmp"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/sys/durable"
	"github.com/risknet/risknet/internal/sys/fault"
)

// This file stores the segments that other logs have written.

const (
	copiesDir  = "copies"
	nameSuffix = ".name"
	// idleCopyAge is how long the index of a copy stays in memory after its last part.
	idleCopyAge = time.Hour
)

// segmentID identifies a segment by the two checksums in its first record's header. They cover the record's
// position, time and data. The id is zero if that header is damaged.
func segmentID(header []byte, number uint32) uint64 {
	if !isValidHeader(header, newPosition(number, segmentHeaderBytes)) {
		return 0
	}
	return uint64(byteOrder.Uint32(header))<<32 | uint64(readHeader(header).dataChecksum)
}

func readSegmentID(file io.ReaderAt, number uint32) uint64 {
	header := make([]byte, headerBytes)
	_, _ = file.ReadAt(header, segmentHeaderBytes) // an unreadable header is invalid
	return segmentID(header, number)
}

// originTag stands for a node's name in file names, which cannot have every letter.
func originTag(origin string) string { return fmt.Sprintf("%.8x", sha256.Sum256([]byte(origin))) }

// pathOf returns the path of a segment's file, whether it is a copy or not.
func (l *Log) pathOf(s *segment, suffix string) string {
	if !s.isCopy {
		return l.path(s.number, suffix)
	}
	return filepath.Join(l.dir, copiesDir, fmt.Sprintf("%s-%016x-%010d%s", originTag(s.origin), s.id, s.number, suffix))
}

func (l *Log) namePath(origin string) string {
	return filepath.Join(l.dir, copiesDir, originTag(origin)+nameSuffix)
}

// parseCopyName returns the segment that a file in dir has, or nil if it is another kind of file.
func parseCopyName(dir, name string) *segment {
	s := &segment{isCopy: true, segmentFlags: &segmentFlags{}}
	var tag string
	if _, err := fmt.Sscanf(name, "%16s-%16x-%10d", &tag, &s.id, &s.number); err != nil || !strings.HasSuffix(name, recordsSuffix) {
		return nil
	}
	origin, _ := os.ReadFile(filepath.Join(dir, tag+nameSuffix)) // written before the first copy
	s.origin = string(origin)
	if originTag(s.origin) != tag {
		return nil
	}
	return s
}

// noteOrigin must precede the first copy from an origin.
func (l *Log) noteOrigin(origin string) error {
	if isPresent(l.namePath(origin)) {
		return nil
	}
	if err := os.MkdirAll(filepath.Join(l.dir, copiesDir), 0o700); err != nil {
		return err
	}
	return errors.Join(durable.ReplaceFile(l.namePath(origin), []byte(origin)), durable.SyncDir(l.dir))
}

func (l *Log) loadCopies() error {
	dir := filepath.Join(l.dir, copiesDir)
	files, err := os.ReadDir(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	byOrigin := map[string][]*segment{}
	for _, file := range files {
		s := parseCopyName(dir, file.Name())
		if s == nil {
			continue
		}
		if err := l.loadCopy(s); err != nil {
			l.loadErr = err
			l.reportUnreadable(s, err)
		} else if s.records > 0 && l.byID[s.id] == nil {
			byOrigin[s.origin] = append(byOrigin[s.origin], s)
			l.byID[s.id] = s
		} else {
			_ = l.removeFiles(s) // if they stay, the next start tries again
		}
	}
	for origin, lane := range byOrigin {
		l.setLane(origin, lane)
	}
	return err
}

// loadCopy indexes a copy that was still growing, and cuts off a record that had not arrived in full.
func (l *Log) loadCopy(s *segment) error {
	file, err := os.OpenFile(l.pathOf(s, recordsSuffix), os.O_RDWR, 0)
	if err != nil {
		return err
	}
	defer file.Close()
	info, err := file.Stat()
	if err != nil {
		return err
	}
	s.size = info.Size()
	if l.readSummary(s) == nil {
		return nil
	}
	content := l.opts.readSegment(file, s.number, s.size)
	if content.readErr != nil {
		return content.readErr
	}
	s.size, s.summary, s.indexBytes = content.end, content.summary, content.fileBytes()
	if err := file.Truncate(s.size); err != nil {
		return err
	}
	_ = l.writeIndex(s, &content.index) // if this fails, the next read rebuilds the index
	return nil
}

// setLane replaces the copies from an origin. It requires l.mu.
func (l *Log) setLane(origin string, lane []*segment) {
	slices.SortFunc(lane, func(a, b *segment) int {
		return cmp.Or(cmp.Compare(a.newest, b.newest), cmp.Compare(a.number, b.number))
	})
	l.copies = slices.DeleteFunc(slices.Clone(l.copies), func(other []*segment) bool { return other[0].origin == origin })
	if len(lane) > 0 {
		l.copies = append(l.copies, lane)
	}
	slices.SortFunc(l.copies, func(a, b []*segment) int { return strings.Compare(a[0].origin, b[0].origin) })
}

// laneOf returns the copies from an origin, oldest first. It requires l.mu.
func (l *Log) laneOf(origin string) []*segment {
	for _, lane := range l.copies {
		if lane[0].origin == origin {
			return lane
		}
	}
	return nil
}

// Origins returns the names of the other nodes whose records the log has.
func (l *Log) Origins() (names []string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, lane := range l.copies {
		if lane[0].origin != l.opts.Node {
			names = append(names, lane[0].origin)
		}
	}
	return names
}

// HasWrittenSince reports whether the open segment has a record from a time on.
func (l *Log) HasWrittenSince(timeMillis int64) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.index.records > 0 && l.index.newest >= timeMillis
}

// NewestOf returns the time of the newest copied record from an origin, or zero.
func (l *Log) NewestOf(origin string) int64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	if lane := l.laneOf(origin); len(lane) > 0 {
		return lane[len(lane)-1].newest
	}
	return 0
}

// publish makes a new state of a segment visible. It requires l.writeMu.
func (l *Log) publish(s *segment) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.version++
	s.version = l.version
	old := l.byID[s.id]
	l.byID[s.id] = s
	if old != nil {
		l.written -= old.bytesOnDisk()
	}
	l.written += s.bytesOnDisk()
	if s.isCopy {
		l.setLane(s.origin, append(without(l.laneOf(s.origin), old), s))
		return
	}
	l.sealed = slices.Clone(l.sealed)
	l.sealed[slices.Index(l.sealed, old)] = s
	l.newestSoFar, l.lastSnapshot = nil, nil
}

func without(segments []*segment, s *segment) []*segment {
	return slices.DeleteFunc(slices.Clone(segments), func(other *segment) bool { return other == s })
}

// growingCopy is a segment that is being received. Its file may end in a part of a record.
type growingCopy struct {
	segmentContent
	received int64
	grewAt   time.Time
}

// receivedBytes returns how much of a segment the log has. It requires l.writeMu.
func (l *Log) receivedBytes(id uint64) int64 {
	switch {
	case id == l.openID:
		return math.MaxInt64
	case l.growing[id] != nil:
		return l.growing[id].received
	case l.byID[id] != nil:
		return l.byID[id].size
	}
	return 0
}

// receive adds a part to a segment. That may be one of the log's own, which has lost its end in a power failure.
// A part changes nothing if it is repeated, comes too early, or is old history that no longer fits.
func (l *Log) receive(info *apiv1.LogSegment, offset int64, data []byte) error {
	l.writeMu.Lock()
	defer l.writeMu.Unlock()
	received := l.receivedBytes(info.Id)
	if offset < 0 || offset > received || offset+int64(len(data)) <= received {
		return nil
	}
	data = data[received-offset:]
	if l.isOldHistory(info) && withIndexBytes(int64(len(data))) > l.roomForOld(info.NewestMs) {
		return nil
	}
	if err := l.makeRoom(int64(len(data))); err != nil || l.receivedBytes(info.Id) != received {
		return err // nil if this segment itself was displaced
	}
	s := segment{id: info.Id, origin: info.Origin, number: info.Number, isCopy: true}
	if old := l.byID[s.id]; old != nil {
		s = *old
	} else if err := l.noteOrigin(s.origin); err != nil {
		return err
	}
	if err := l.extend(&s, received, data); err != nil {
		return err
	}
	fault.Point("recordlog: copy written, not searchable") // the next start indexes it
	if info.Sealed && l.growing[s.id].received >= info.Size {
		l.sealCopy(s)
	} else if s.records > 0 {
		l.publish(&s)
	}
	return nil
}

func (l *Log) makeRoom(n int64) error {
	if l.closed {
		return os.ErrClosed
	}
	if l.opts.CheckDiskSpace != nil {
		if err := l.opts.CheckDiskSpace(); err != nil {
			return err
		}
	}
	return errors.Join(l.removeSegmentsToFit(n), l.replaceOldest(n))
}

// extend writes to a segment's file, and indexes the records that are complete now.
func (l *Log) extend(s *segment, offset int64, data []byte) error {
	path := l.pathOf(s, recordsSuffix)
	file, err := os.OpenFile(path, os.O_CREATE|os.O_RDWR, 0o600)
	if err != nil {
		return err
	}
	defer file.Close()
	if _, err := file.WriteAt(data, offset); err != nil {
		return err
	}
	l.unsynced[path] = true
	g := l.growing[s.id]
	if g == nil {
		g = &growingCopy{segmentContent: l.opts.readSegment(file, s.number, offset)}
		l.growing[s.id] = g
	}
	if s.index == nil { // the old flags describe the old index
		s.segmentFlags, s.hasOldKeys = &segmentFlags{}, false
	}
	g.received, g.grewAt = offset+int64(len(data)), l.opts.Now()
	g.readUpTo(&l.opts, file, s.number, g.received, func(rec record) {
		if l.opts.OnCopy != nil {
			l.opts.OnCopy(s.origin, rec.timeMillis, rec.data)
		}
	})
	s.summary, s.size, s.indexBytes, s.index = g.summary, g.end, g.fileBytes(), g.snapshot()
	return nil
}

// sealCopy moves the index of a growing copy to its file. It requires l.writeMu.
func (l *Log) sealCopy(s segment) {
	g := l.growing[s.id]
	delete(l.growing, s.id)
	s.size, s.index = g.received, nil
	if err := l.writeIndex(&s, &g.index); err != nil {
		l.saveError(err) // the next read rebuilds it
	}
	if l.opts.MoreKeys != nil && s.newest >= l.opts.Now().Add(-recentPeriod).UnixMilli() {
		s.secondKeys.Store(&sealedKeys{filter: filterOf(g.secondKeys.keys)})
	}
	l.publish(&s)
}

func (l *Log) sealIdleCopies() {
	for id, g := range l.growing {
		if s := l.byID[id]; s != nil && l.opts.Now().Sub(g.grewAt).Abs() > idleCopyAge {
			g.received = g.end // a follower would skip an incomplete record as damaged
			l.sealCopy(*s)
		}
	}
}

// syncCopies syncs the files that have received parts. It requires l.syncMu.
func (l *Log) syncCopies() (err error) {
	l.writeMu.Lock()
	paths := l.unsynced
	l.unsynced = map[string]bool{}
	l.writeMu.Unlock()
	for path := range paths {
		if syncErr := syncFile(path); !errors.Is(syncErr, fs.ErrNotExist) {
			err = errors.Join(err, syncErr, durable.SyncDir(filepath.Dir(path)))
		}
	}
	return err
}
