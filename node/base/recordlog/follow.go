package recordlog

import (
	"cmp"
	"errors"
	"io/fs"
	"math"
	"slices"
)

// Cursor is the place of a reader who follows a log. The zero value is before the oldest record. The log knows
// nothing of its readers, so none of them can delay a write or a removal.
type Cursor struct {
	Run  uint64   // in a copy, the id of the segment
	Next Position // of the first unread record
	// Time is that of the last record that was read. At the end of the log, it is that of the last sync.
	Time int64
	// Lacking, if not zero, is the time at which the log was lost. A later restore may bring those records back.
	Lacking int64
}

// Page is the result of [Log.Follow].
type Page struct {
	Cursor  Cursor
	Gaps    []Gap
	HasMore bool
}

// Follow visits about maxBytes of one node's records after a cursor, in the order in which they were appended. Of the
// log's own records, it gives only the synced ones. Like other reads, it gives no expired record. After a restore, it
// may give records again. A cursor is valid in the origin's log and in all its copies.
func (l *Log) Follow(origin string, c Cursor, maxBytes int, visit Visit) (Page, error) {
	f := &follower{log: l, Page: Page{Cursor: c}, synced: l.lastSync(), cutoff: l.retentionCutoff(), bytesLeft: maxBytes, visit: visit}
	f.history, _ = l.currentHistory()
	l.mu.Lock()
	copies, isAwaited := l.laneOf(origin), l.awaits(origin)
	l.mu.Unlock()
	var err error
	switch {
	case origin == l.opts.Node:
		err = f.followOwn(copies, isAwaited)
	case !isAwaited || len(copies) > 0 && c.Time >= copies[0].oldest:
		err = f.readCopies(f.placeIn(copies))
	}
	return f.Page, err
}

// followOwn reads the copies of this node's earlier segments, and then the log's own.
func (f *follower) followOwn(earlier []*segment, isAwaited bool) error {
	if f.synced.end == 0 {
		return nil
	}
	c := &f.Cursor
	if c.Lacking != 0 && !isAwaited && f.history.recordedSince(c.Lacking, f.synced.at) == c.Lacking {
		*c = Cursor{Run: math.MaxUint64, Time: c.Lacking}
	}
	if !f.resume() {
		if isAwaited {
			return nil
		}
		from, unread := c.Time, f.placeIn(earlier)
		err := f.readCopies(unread)
		f.addPassedGaps(from)
		if err != nil || f.HasMore {
			return err
		}
		f.place(len(unread) > 0)
	}
	c.Run = f.history.current().ID
	for _, s := range f.log.allSegments() {
		if err := f.readSegment(s); err != nil {
			return err
		}
		if f.bytesLeft <= 0 || c.Next >= f.synced.end {
			break
		}
	}
	f.HasMore = c.Next < f.synced.end
	if c.Next == f.synced.end { // a cursor from a copy may be further
		f.advanceTime(f.synced.at)
	}
	return nil
}

// follower reads one page.
type follower struct {
	Page
	log       *Log
	history   history
	synced    syncPoint
	cutoff    int64
	bytesLeft int
	visit     Visit
	skipping  Cause // why the records since Cursor.Time were skipped, or ""
}

// resume reports whether the cursor's position is one in the log's own segments. If so, it adds the gaps of the history
// that its reader has not seen.
func (f *follower) resume() bool {
	c := &f.Cursor
	if c.Run == 0 {
		return false
	}
	if later, isKnown := f.history.runsAfter(*c); isKnown && c.Next <= f.log.end() {
		f.addGapsOf(later, c.Time-marginMillis)
		return true
	}
	if slices.ContainsFunc(f.log.allSegments(), func(s *segment) bool { return s.id == c.Run }) { // it comes from a copy
		f.addGapsOf(f.history.Runs, c.Time)
		return true
	}
	return false
}

// place puts a new cursor, or one whose position has lost its meaning, into the log's own segments.
func (f *follower) place(isAfterCopies bool) {
	c, h, from := &f.Cursor, f.history, f.cutoff
	if c.Run == 0 {
		f.addGapsOf(h.Runs, f.log.CompleteSince())
	} else {
		if since := h.recordedSince(c.Time, f.synced.at); since > c.Time {
			f.addGap(Gap{c.Time, since, SetBack})
			c.Lacking = cmp.Or(c.Lacking, c.Time)
		}
		f.addGapsOf(h.Runs, c.Time)
		if !isAfterCopies {
			from = max(from, c.Time-marginMillis)
		}
	}
	own := f.log.allSegments()
	c.Next = f.synced.end
	if i := firstSince(own, from); i < len(own) {
		c.Next = min(c.Next, f.seek(own[i], from))
	}
}

// placeIn puts the cursor into a lane of copies, and returns the segments from there on.
func (f *follower) placeIn(lane []*segment) []*segment {
	c := &f.Cursor
	if i := slices.IndexFunc(lane, func(s *segment) bool { return s.id == c.Run }); i >= 0 {
		return lane[i:]
	}
	// The cursor is the origin's. Segment numbers start again with each new disk, so the time must fit too.
	from := max(c.Time-marginMillis, f.cutoff)
	first := firstSince(lane, from)
	for i := len(lane) - 1; i >= max(0, first-1); i-- {
		s := lane[i]
		if c.Next == newPosition(s.number+1, segmentHeaderBytes) && s.oldest <= c.Time {
			c.Next = newPosition(s.number, math.MaxUint32) // the copy may still grow
		}
		if c.Next.segment() == s.number && s.oldest <= c.Time {
			c.Run = s.id
			return lane[i:]
		}
	}
	if last := len(lane) - 1; last >= 0 && lane[last].number < c.Next.segment() && lane[last].newest <= c.Time {
		return nil // the copies have not reached the cursor yet
	}
	if since := f.log.CompleteSince(); c.Run != 0 && since > c.Time {
		f.addGap(Gap{c.Time, since, Deleted})
	}
	if first < len(lane) {
		c.Run, c.Next = lane[first].id, f.seek(lane[first], from)
	}
	return lane[first:]
}

// readCopies visits the records from the cursor's place in the first segment on.
func (f *follower) readCopies(unread []*segment) error {
	c := &f.Cursor
	for i, s := range unread {
		if i > 0 {
			if s.number > c.Next.segment()+1 {
				f.skipping = cmp.Or(f.skipping, Deleted)
			}
			c.Run, c.Next = s.id, newPosition(s.number, segmentHeaderBytes)
		}
		if err := f.readRecords(s, newPosition(s.number, s.size)); err != nil {
			return err
		}
		if f.HasMore = f.bytesLeft <= 0; f.HasMore {
			break
		}
	}
	return nil
}

// addGapsOf adds the parts of the runs' gaps that lie after a time.
func (f *follower) addGapsOf(runs []run, from int64) {
	for _, r := range runs {
		for _, gap := range r.Gaps {
			if gap.From = max(gap.From, from); gap.From <= gap.To {
				f.addGap(gap)
			}
		}
	}
}

// addPassedGaps adds the gaps of the history that end between a time and the cursor.
func (f *follower) addPassedGaps(from int64) {
	for _, gap := range f.log.Gaps() {
		if from <= gap.To && gap.To < f.Cursor.Time {
			f.addGap(gap)
		}
	}
}

func (f *follower) addGap(gap Gap) { f.Gaps = appendGap(f.Gaps, gap) }

// firstSince returns the index of the first segment with a record from a time on, or len(segments).
func firstSince(segments []*segment, from int64) int {
	if i := slices.IndexFunc(segments, func(s *segment) bool { return s.records > 0 && s.newest >= from }); i >= 0 {
		return i
	}
	return len(segments)
}

// seek returns a position shortly before a segment's first record from a time on.
func (f *follower) seek(s *segment, from int64) Position {
	offset := int64(segmentHeaderBytes)
	_ = f.log.withIndex(s, func(x segmentIndex) error { // without an index, the whole segment is read
		blocks, err := x.allBlocks()
		if j := slices.IndexFunc(blocks, func(b block) bool { return b.newest >= from }); j > 0 {
			offset = int64(blocks[j-1].end)
		}
		return err
	})
	return newPosition(s.number, offset)
}

// readSegment visits the unread records of a segment, until the page is full.
func (f *follower) readSegment(s *segment) error {
	c := &f.Cursor
	if s.number < c.Next.segment() {
		return nil
	}
	if s.number > c.Next.segment() && c.Next == f.log.lastRemovedEnd() {
		// The reader had finished its segment before the removal, so it has missed nothing there.
		c.Next = min(newPosition(c.Next.segment()+1, segmentHeaderBytes), f.synced.end)
	}
	f.skipTo(min(newPosition(s.number, segmentHeaderBytes), f.synced.end), Deleted)
	if c.Next >= f.synced.end {
		return nil
	}
	end := min(newPosition(s.number, s.size), f.synced.end)
	isSealed := s.number < f.synced.end.segment()
	switch {
	case isSealed && s.records == 0:
		f.skipping = cmp.Or(f.skipping, Damaged) // only a segment with records is sealed
		c.Next = end
	case s.newest < f.cutoff:
		f.skipTo(end, Deleted)
	case c.Next < end:
		if err := f.readRecords(s, end); err != nil {
			return err
		}
	}
	if isSealed && c.Next >= end {
		c.Next = newPosition(s.number+1, segmentHeaderBytes)
	}
	return nil
}

func (f *follower) readRecords(s *segment, end Position) error {
	r, err := f.log.openReader(s)
	if errors.Is(err, fs.ErrNotExist) {
		f.skipTo(end, Deleted)
		return nil
	}
	if err != nil {
		return err
	}
	defer r.file.Close()
	r.size, r.readAhead = end.offset(), 2*blockBytes
	for f.bytesLeft > 0 {
		rec, ok := r.next(f.Cursor.Next.offset())
		if !ok {
			f.skipTo(end, Damaged)
			return nil
		}
		f.skipTo(newPosition(s.number, rec.start), Damaged)
		if rec.timeMillis < f.cutoff {
			f.skipTo(newPosition(s.number, rec.end), Deleted)
			continue
		}
		f.Cursor.Next = newPosition(s.number, rec.end)
		f.bytesLeft -= int(rec.end - rec.start)
		f.advanceTime(rec.timeMillis)
		if err := f.visit(rec.timeMillis, rec.data); err != nil {
			return err
		}
	}
	return nil
}

// skipTo moves the cursor past records that cannot be given, if there are any before the position.
func (f *follower) skipTo(p Position, cause Cause) {
	if p <= f.Cursor.Next {
		return
	}
	f.Cursor.Next = p
	isBeforeFirstRecord := f.Cursor.Time == 0
	if cause != Deleted || !isBeforeFirstRecord {
		f.skipping = cmp.Or(f.skipping, cause)
	}
}

// advanceTime sets the cursor's time, and ends the gap of the records that were skipped before it.
func (f *follower) advanceTime(now int64) {
	if from := f.Cursor.Time; f.skipping != "" {
		f.addGap(Gap{min(from, now), max(from, now), f.skipping})
	}
	f.Cursor.Time, f.skipping = now, ""
}
