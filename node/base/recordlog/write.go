package recordlog

import (
	"errors"
	"fmt"
	"io/fs"
	"math"
	"os"
	"slices"
	"strings"
	"time"
	"unicode"
)

// The methods in this file that change files require l.writeMu, except for maintain and writeIndex.

// flush writes the queued records. If writing a chunk fails, its records are lost and flush
// continues with the next chunk.
func (l *Log) flush() error {
	l.chunks = l.queue.takeChunks(l.chunks[:0])
	if len(l.chunks) == 0 {
		return nil
	}
	var diskSpaceErr, firstErr error
	if l.opts.CheckDiskSpace != nil {
		diskSpaceErr = l.opts.CheckDiskSpace()
	}
	if diskSpaceErr == nil && l.index.records > 0 && l.isOld() {
		// The clock may have jumped. A record from the future would keep the whole segment on disk.
		l.seal()
	}
	for _, chunk := range l.chunks {
		err := diskSpaceErr
		if err == nil {
			err = l.write(chunk)
		} else {
			l.queue.countLost(chunk)
		}
		if firstErr == nil {
			firstErr = err
		}
		l.queue.returnChunk(chunk)
	}
	l.isDropping = firstErr != nil
	l.raiseAlarmIfDue(firstErr)
	return firstErr
}

// write appends records to the open segment, starting new segments as needed.
// A frame is one record, encoded with its header.
func (l *Log) write(frames []byte) error {
	for len(frames) > 0 {
		n := l.bytesThatFit(frames)
		if n == 0 {
			l.seal()
			continue
		}
		if err := l.writeRecords(frames[:n]); err != nil {
			l.queue.countLost(frames)
			return err
		}
		frames = frames[n:]
	}
	return nil
}

// segmentSizeLimit returns the maximum size of a segment and its index.
func (l *Log) segmentSizeLimit() int64 { return min(l.largestSegmentBytes(), l.segmentBytesForDisk()) }

// largestSegmentBytes is like segmentSizeLimit, but ignores the free space.
func (l *Log) largestSegmentBytes() int64 {
	if l.opts.MaxBytes == 0 {
		return maxSegmentBytes
	}
	return min(maxSegmentBytes, l.opts.MaxBytes/minSegments)
}

// bytesThatFit returns the total size of the leading frames that fit into the open segment, and puts their keys
// into l.keys. An empty segment accepts at least one frame.
func (l *Log) bytesThatFit(frames []byte) (n int) {
	available := l.segmentSizeLimit() - l.size - l.index.fileBytes()
	l.keys, l.keyEnds = l.keys[:0], l.keyEnds[:0]
	for n < len(frames) {
		frame := frames[n:][:frameBytes(frames[n:])]
		keys := l.opts.appendKeys(l.keys, readHeader(frame).keys, frame[headerBytes:])
		available -= int64(len(frame) + (len(keys)-len(l.keys))*entryBytes)
		if available < 0 && (n > 0 || l.index.records > 0) {
			break
		}
		l.keys = keys
		l.keyEnds = append(l.keyEnds, len(keys))
		n += len(frame)
	}
	return n
}

// appendKeys appends all keys of a record.
func (o *Options) appendKeys(keys []uint64, inHeader [2]uint64, data []byte) []uint64 {
	if inHeader[1] == inHeader[0] {
		inHeader[1] = 0
	}
	keys = append(keys, inHeader[0], inHeader[1])
	if o.MoreKeys != nil {
		keys = o.MoreKeys(keys, data)
	}
	return keys
}

// writeRecords writes the frames that bytesThatFit has chosen.
func (l *Log) writeRecords(frames []byte) error {
	if err := l.prepareFile(); err != nil {
		return err
	}
	for n, frameLength := 0, 0; n < len(frames); n += frameLength {
		frameLength = frameBytes(frames[n:])
		setChecksums(frames[n:n+frameLength], newPosition(l.number, l.size+int64(n)))
	}
	if err := l.removeSegmentsToFit(int64(len(frames)) + indexFileBytes(len(l.keys), 1+len(frames)/blockBytes)); err != nil {
		return err
	}
	if err := l.replaceOldest(int64(len(frames) + len(l.keys)*entryBytes)); err != nil {
		return err
	}
	if l.index.records == 0 {
		l.firstRecordAt = l.opts.Now().Round(0) // a monotonic reading would hide a jump
	}
	if _, err := l.file.WriteAt(frames, l.size); err != nil {
		l.needsTruncate = true
		return err
	}
	for n := 0; l.opts.OnWrite != nil && n < len(frames); n += frameBytes(frames[n:]) {
		frame := frames[n:][:frameBytes(frames[n:])]
		l.opts.OnWrite(newPosition(l.number, l.size+int64(n)), readHeader(frame).keys, frame[headerBytes:])
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.index.records == 0 {
		l.openID = segmentID(frames, l.number)
	}
	l.written += int64(len(frames) + len(l.keys)*entryBytes)
	keysStart := 0
	for _, keysEnd := range l.keyEnds {
		frameLength := frameBytes(frames)
		l.index.add(l.size, l.size+int64(frameLength), readHeader(frames).timeMillis, l.keys[keysStart:keysEnd])
		l.size += int64(frameLength)
		frames = frames[frameLength:]
		keysStart = keysEnd
	}
	return nil
}

// prepareFile creates the open segment's file if needed, and truncates the remains of a failed
// write. Otherwise those remains could be read as records after a restart.
func (l *Log) prepareFile() error {
	if l.file == nil {
		file, err := createSegment(l.path(l.number, recordsSuffix))
		if err != nil {
			return err
		}
		l.file = file
		l.mu.Lock()
		l.size = segmentHeaderBytes
		l.mu.Unlock()
	}
	if l.needsTruncate {
		if err := l.file.Truncate(l.size); err != nil {
			return err
		}
		l.needsTruncate = false
	}
	return nil
}

func createSegment(path string) (*os.File, error) {
	file, err := os.OpenFile(path, os.O_CREATE|os.O_TRUNC|os.O_WRONLY, 0o600)
	if err != nil {
		return nil, err
	}
	if _, err := file.Write(segmentHeader()); err != nil {
		return nil, errors.Join(err, file.Close(), os.Remove(path))
	}
	return file, nil
}

// seal writes the index of the open segment and starts the next segment. If writing the index fails
// or is interrupted, the index is rebuilt later.
func (l *Log) seal() {
	sealedSegment := l.openSegment()
	if err := l.writeIndex(sealedSegment, &l.index); err != nil {
		l.saveError(err)
	}
	if err := l.file.Close(); err != nil {
		l.saveError(err)
	}
	l.file = nil
	next := index{keyList: l.index.emptied(), secondKeys: l.index.secondKeys.emptied()}
	if l.opts.MoreKeys != nil {
		l.keepSecondKeys(sealedSegment)
	}
	l.mu.Lock()
	l.sealed = append(slices.Clip(l.sealed), sealedSegment)
	l.version++
	sealedSegment.version, l.byID[l.openID] = l.version, sealedSegment
	l.openID, l.number, l.size, l.segmentFlags = 0, l.number+1, 0, &segmentFlags{}
	l.index = next
	l.mu.Unlock()
	if err := l.prepareFile(); err != nil {
		l.saveError(err) // the next write tries again
	}
}

// writeIndex atomically replaces an index file. It does not sync the file, because a damaged index
// can be rebuilt.
func (l *Log) writeIndex(s *segment, x *index) error {
	path := l.pathOf(s, indexSuffix)
	if err := os.WriteFile(path+tempSuffix, x.encode(s.size), 0o600); err != nil {
		return errors.Join(err, os.Remove(path+tempSuffix))
	}
	return os.Rename(path+tempSuffix, path)
}

// maintain seals the open segment if it is full or old, and removes segments that exceed the limits.
func (l *Log) maintain() {
	l.writeMu.Lock()
	defer l.writeMu.Unlock()
	if l.closed {
		return
	}
	if l.index.records > 0 && (l.size+l.index.fileBytes() >= l.segmentSizeLimit() || l.isOld()) {
		l.seal()
	}
	l.sealIdleCopies()
	sealed := slices.Concat(append(slices.Clip(l.copies), l.sealed)...)
	recentSince := l.opts.Now().Add(-recentPeriod).UnixMilli()
	for _, s := range sealed {
		s.digests.freeIfIdle()
		if s.newest < recentSince {
			s.secondKeys.Store(nil)
		}
	}
	l.closeIdleFiles()
	cutoff := l.removalCutoff()
	for _, s := range sealed {
		if s.newest < cutoff && l.canRemove(s) {
			if err := l.removeUnwanted(s); err != nil {
				l.saveError(err)
				break
			}
		}
	}
	l.raiseAlarmIfDue(l.removeSegmentsToFit(0))
}

// isOld reports whether the open segment should be sealed because of its age. Segments are removed
// whole, so a long-lived segment would keep its first records too long. isOld also returns true if
// the clock was set back.
func (l *Log) isOld() bool {
	age := l.opts.Now().Sub(l.firstRecordAt)
	return l.opts.Retention > 0 && (age < 0 || age > l.segmentSpan())
}

// retentionCutoff returns the time before which records have expired, in Unix milliseconds.
func (l *Log) retentionCutoff() int64 { return l.cutoffAt(l.opts.Now().UnixMilli()) }

// removalCutoff returns the time before which records leave the disk.
func (l *Log) removalCutoff() int64 {
	now := l.opts.TrustedTime.DeletionTime(l.opts.Now().UnixMilli())
	return min(l.cutoffAt(now), now-l.opts.KeepOnDisk.Milliseconds())
}

// segmentSpan returns the longest time that a segment covers.
func (l *Log) segmentSpan() time.Duration {
	return max(l.opts.Retention, l.opts.KeepOnDisk) / minSegments
}

// cutoffAt is like retentionCutoff, but for the time now, in Unix milliseconds.
func (l *Log) cutoffAt(now int64) int64 {
	if l.opts.Retention == 0 {
		return math.MinInt64
	}
	return now - l.opts.Retention.Milliseconds()
}

// maxBytes returns how many bytes the log may use now. Zero means no limit.
func (l *Log) maxBytes() int64 {
	if l.opts.MaxBytes == 0 || l.opts.ExtraBytes == nil {
		return l.opts.MaxBytes
	}
	return max(l.leastMaxBytes(), l.opts.MaxBytes+l.opts.ExtraBytes())
}

func (l *Log) leastMaxBytes() int64 { return l.opts.MaxBytes / 4 }

// removeSegmentsToFit removes the oldest segments until n more bytes fit into the limit.
func (l *Log) removeSegmentsToFit(n int64) error {
	limit := l.maxBytes()
	if limit == 0 {
		return nil
	}
	for oldest := l.oldestRemovable(); oldest != nil; oldest = l.oldestRemovable() {
		if bytes := l.bytesOnDisk() + n; bytes <= limit || bytes <= l.opts.MaxBytesWithLoan && l.donorLendsFor(oldest.newest) {
			break
		}
		if err := l.removeUnwanted(oldest); err != nil {
			return err
		}
	}
	return nil
}

// donorLendsFor reports whether the donor has records as old as a time, and has space left to give up.
func (l *Log) donorLendsFor(newest int64) bool {
	donor := l.donor()
	if donor == nil {
		return true // it is opened last, and a restart must not end the loan
	}
	oldest := donor.Stats().Oldest
	return oldest != 0 && oldest <= newest && donor.maxBytes() > donor.leastMaxBytes()
}

// oldestRemovable returns the segment that is displaced next, or nil.
func (l *Log) oldestRemovable() (oldest *segment) {
	for _, lane := range append(slices.Clip(l.copies), l.sealed) {
		if len(lane) > 0 && l.canRemove(lane[0]) && (oldest == nil || lane[0].newest < oldest.newest) {
			oldest = lane[0]
		}
	}
	return oldest
}

// canRemove reports whether a segment may be removed. While the open segment has no file, the
// newest sealed segment must stay. Otherwise the next Open would restart the segment numbers at 1,
// and positions would decrease.
func (l *Log) canRemove(s *segment) bool {
	return s.index == nil && (s.isCopy || l.file != nil || s != l.sealed[len(l.sealed)-1])
}

// remove deletes a segment. Reads that have the file open can continue.
func (l *Log) remove(s *segment) error {
	s.removed.Store(true)
	if err := l.removeFiles(s); err != nil {
		s.removed.Store(false)
		return err
	}
	l.closeIdleFiles()                               // an open file would keep its space
	until := min(s.newest, l.opts.Now().UnixMilli()) // a wrong clock must not keep later segments from being copied
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.byID, s.id)
	l.removedUntil = max(l.removedUntil, until)
	l.historyChanges++
	if s.isCopy {
		l.setLane(s.origin, without(l.laneOf(s.origin), s))
		return nil
	}
	l.sealed, l.removedEnd, l.newestSoFar = without(l.sealed, s), newPosition(s.number, s.size), nil
	return nil
}

// removeFiles deletes the index first. After a crash in between, Open rebuilds it.
func (l *Log) removeFiles(s *segment) error {
	for _, suffix := range []string{indexSuffix, recordsSuffix} {
		if err := os.Remove(l.pathOf(s, suffix)); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return nil
}

func removeDigits(text string) string {
	return strings.Map(func(c rune) rune {
		if unicode.IsDigit(c) {
			return -1
		}
		return c
	}, text)
}

// saveError saves an error for the next call to raiseAlarmIfDue.
func (l *Log) saveError(err error) { l.pendingError = err }

// raiseAlarmIfDue logs an alarm about lost records and file errors, at most once a minute. While the
// cause stays the same, the alarms become less frequent.
func (l *Log) raiseAlarmIfDue(err error) {
	if err != nil {
		l.saveError(err)
	}
	lost, now := l.queue.lostRecords(), l.opts.Now()
	sinceAlarm := now.Sub(l.lastAlarmAt)
	if lost == l.reportedLost && l.pendingError == nil || sinceAlarm >= 0 && sinceAlarm < minAlarmInterval {
		return
	}
	cause := l.pendingError
	if cause == nil {
		cause = errors.New("records arrived faster than the disk could write them, or were too large")
	}
	reason := removeDigits(cause.Error())
	switch isSameReason := reason == l.lastAlarm && sinceAlarm >= 0; {
	case isSameReason && sinceAlarm < l.alarmInterval:
		return
	case isSameReason && sinceAlarm < 2*l.alarmInterval:
		l.alarmInterval = min(2*l.alarmInterval, maxAlarmInterval)
	default:
		l.alarmInterval = minAlarmInterval
	}
	l.lastAlarm = reason
	if lost > l.reportedLost {
		cause = fmt.Errorf("%d records were lost: %w", lost-l.reportedLost, cause)
	}
	l.opts.Logger.Error("alarm", "error", fmt.Errorf("the log in %s: %w", l.dir, cause))
	l.reportedLost, l.lastAlarmAt, l.pendingError = lost, now, nil
}
