package recordlog

import (
	"cmp"
	"errors"
	"io/fs"
	"slices"
)

// Cursor is the place of a reader who follows a log. The zero value is before the oldest record. The log knows
// nothing of its readers, so none of them can delay a write or a removal.
type Cursor struct {
	Run  uint64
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

// Follow visits about maxBytes of the synced records after a cursor, in the order in which they were appended.
// Like other reads, it gives no expired record. After a restore, it may give records again.
func (l *Log) Follow(c Cursor, maxBytes int, visit Visit) (Page, error) {
	f := &follower{log: l, Page: Page{Cursor: c}, synced: l.lastSync(), bytesLeft: maxBytes, visit: visit}
	if f.synced.end == 0 {
		return f.Page, nil
	}
	f.cutoff = l.retentionCutoff()
	f.place()
	for _, s := range l.allSegments() {
		if err := f.readSegment(s); err != nil {
			return Page{}, err
		}
		if f.bytesLeft <= 0 || f.Cursor.Next >= f.synced.end {
			break
		}
	}
	f.HasMore = f.Cursor.Next < f.synced.end
	if !f.HasMore {
		f.advanceTime(f.synced.at)
	}
	return f.Page, nil
}

// follower reads one page.
type follower struct {
	Page
	log       *Log
	synced    syncPoint
	cutoff    int64
	bytesLeft int
	visit     Visit
	skipping  Cause // why the records since Cursor.Time were skipped, or ""
}

// place makes the cursor valid for this run, and adds the gaps of the history that its reader has not seen.
func (f *follower) place() {
	c, runs := &f.Cursor, f.log.history.Runs
	switch later, isKnown := f.log.history.runsAfter(*c); {
	case c.Run == 0:
		c.Next = f.seek(f.cutoff)
		f.addGapsOf(runs, f.log.CompleteSince())
	case isKnown && c.Next <= f.log.end():
		f.addGapsOf(later, c.Time-marginMillis)
	default:
		f.placeByTime()
	}
	c.Run = runs[len(runs)-1].ID
}

// placeByTime places a cursor whose position has lost its meaning.
func (f *follower) placeByTime() {
	c, h, now := &f.Cursor, f.log.history, f.synced.at
	if c.Lacking != 0 && h.recordedSince(c.Lacking, now) == c.Lacking {
		c.Time, c.Lacking = c.Lacking, 0
	}
	if since := h.recordedSince(c.Time, now); since > c.Time {
		f.addGap(Gap{c.Time, since, SetBack})
		c.Lacking = cmp.Or(c.Lacking, c.Time)
	}
	if since := f.log.CompleteSince(); since > c.Time {
		f.addGap(Gap{c.Time, since, Deleted})
	}
	f.addGapsOf(h.Runs, c.Time)
	c.Next = f.seek(max(c.Time-marginMillis, f.cutoff))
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

func (f *follower) addGap(gap Gap) { f.Gaps = appendGap(f.Gaps, gap) }

// seek returns a position shortly before the first record from a time on.
func (f *follower) seek(from int64) Position {
	segments := f.log.allSegments()
	i := slices.IndexFunc(segments, func(s *segment) bool { return s.records > 0 && s.newest >= from })
	if i < 0 {
		return f.synced.end
	}
	offset := int64(segmentHeaderBytes)
	_ = f.log.withIndex(segments[i], func(x segmentIndex) error { // without an index, the whole segment is read
		blocks, err := x.allBlocks()
		if j := slices.IndexFunc(blocks, func(b block) bool { return b.newest >= from }); j > 0 {
			offset = int64(blocks[j-1].end)
		}
		return err
	})
	return min(newPosition(segments[i].number, offset), f.synced.end)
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
