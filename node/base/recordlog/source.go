package recordlog

import (
	"cmp"
	"errors"
	"io/fs"
	"os"
	"slices"

	apiv1 "github.com/risknet/risknet/api/v1"
)

// This file has both sides of the exchange by which a log gets the segments of another.

const (
	// partBytes is about how much one response carries.
	partBytes = 1 << 20
	maxWanted = 64
)

// Serve answers the request of a [Source]. The response includes records that are not synced yet.
func (l *Log) Serve(req *apiv1.LogRequest) (*apiv1.LogResponse, error) {
	if err := l.Flush(); errors.Is(err, os.ErrClosed) {
		return nil, err // other errors have already been logged
	}
	l.mu.Lock()
	resp := &apiv1.LogResponse{Run: l.history.current().ID, Version: l.version, RemovedUntilMs: l.removedUntil}
	lanes := l.lanes()
	l.mu.Unlock()
	resp.Lost = l.LostPeriods()
	wanted := map[uint64]*segment{}
	for _, part := range req.Wanted {
		wanted[part.Id] = nil
	}
	own := lanes[len(lanes)-1]
	for s := range eachOf(lanes) {
		if s.id == 0 || s.records == 0 {
			continue
		}
		if _, isWanted := wanted[s.id]; isWanted {
			wanted[s.id] = s
		}
		if isOpen := s == own[len(own)-1]; isOpen || req.Run != resp.Run || s.version > req.Version {
			resp.Segments = append(resp.Segments, &apiv1.LogSegment{
				Id: s.id, Origin: s.origin, Number: s.number, Size: s.size, NewestMs: s.newest, Open: isOpen, Sealed: s.index == nil,
			})
		}
	}
	bytesLeft := partBytes
	for _, want := range req.Wanted {
		part, err := l.readPart(wanted[want.Id], want, bytesLeft)
		if err != nil {
			return nil, err
		}
		resp.Parts = append(resp.Parts, part)
		if bytesLeft -= len(part.Data); bytesLeft == 0 {
			break
		}
	}
	return resp, nil
}

// readPart reads unreadable bytes as zeros, like every read, so that one bad sector does not stop the copy.
func (l *Log) readPart(s *segment, want *apiv1.SegmentPart, maxBytes int) (*apiv1.SegmentPart, error) {
	part := &apiv1.SegmentPart{Id: want.Id, Offset: want.Offset, Gone: s == nil}
	if s == nil || want.Offset < 0 || want.Offset >= s.size {
		return part, nil
	}
	r, err := l.openReader(s)
	if errors.Is(err, fs.ErrNotExist) {
		part.Gone = true
		return part, nil
	}
	if err != nil {
		return nil, err
	}
	defer r.file.Close()
	part.Data = r.bytes(want.Offset, int(min(s.size-want.Offset, int64(maxBytes))))
	return part, nil
}

// Source fetches the segments that another log has and this one lacks, whichever node wrote them. Send its
// [Source.Request] to the other log's [Log.Serve], and pass the response to [Source.Apply]. Messages may be lost,
// late or repeated. It is not safe for concurrent use.
type Source struct {
	log    *Log
	run    uint64              // of the last response
	offers map[uint64]offer    // by run, because a late response may list only the changes in an earlier one
	wanted []*apiv1.LogSegment // the most urgent first
}

// offer lists the segments that a source has at a version, and the log may lack.
type offer struct {
	version  uint64
	segments map[uint64]*apiv1.LogSegment
}

// Backlog is what a log is known to lack of a source's records.
//
// Old history precedes the time at which the log began to copy. It comes last, newest first, and only if it displaces
// nothing. All other segments come oldest first, so that they leave no holes.
type Backlog struct {
	Bytes, OldBytes int64
	OldUntil        int64 // the time of the newest record in OldBytes
	NeededBytes     int64 // of the old history that does not fit

	lacksUntil int64    // the newest old record that is missing for any reason
	awaited    []string // the origins that a new follower must wait for
}

// NewSource returns a Source, which the caller must close.
func (l *Log) NewSource() *Source { return &Source{log: l, offers: map[uint64]offer{}} }

// Close makes the log forget what it lacks of the source.
func (s *Source) Close() {
	s.log.mu.Lock()
	defer s.log.mu.Unlock()
	delete(s.log.backlogs, s)
}

// Request returns the next request.
func (s *Source) Request() *apiv1.LogRequest {
	s.log.writeMu.Lock()
	defer s.log.writeMu.Unlock()
	req := &apiv1.LogRequest{Run: s.run, Version: s.offers[s.run].version}
	for _, info := range s.wanted[:min(len(s.wanted), maxWanted)] {
		req.Wanted = append(req.Wanted, &apiv1.SegmentPart{Id: info.Id, Offset: s.log.receivedBytes(info.Id)})
	}
	return req
}

// Apply stores the parts of a response.
func (s *Source) Apply(resp *apiv1.LogResponse) (Backlog, error) {
	s.run = resp.Run
	offered := s.offers[s.run].segments
	if offered == nil {
		offered = map[uint64]*apiv1.LogSegment{}
	}
	if resp.Version >= s.offers[s.run].version {
		s.offers[s.run] = offer{resp.Version, offered}
		for _, info := range resp.Segments {
			offered[info.Id] = info
		}
	}
	var err error
	for _, part := range resp.Parts {
		if part.Gone {
			delete(offered, part.Id)
		} else if info := offered[part.Id]; info != nil && len(part.Data) > 0 && err == nil {
			err = s.log.receive(info, part.Offset, part.Data)
		}
	}
	backlog := s.plan(offered, resp.RemovedUntilMs)
	s.log.mu.Lock()
	defer s.log.mu.Unlock()
	s.log.backlogs[s] = backlog
	return backlog, err
}

// plan chooses the segments to fetch.
func (s *Source) plan(offered map[uint64]*apiv1.LogSegment, removedUntil int64) Backlog {
	l := s.log
	l.writeMu.Lock()
	defer l.writeMu.Unlock()
	var b Backlog
	unwantedUntil := max(l.removalCutoff(), l.removedUntil)
	if removedUntil > unwantedUntil && !l.hasSegmentEndingAt(removedUntil) {
		b.lacksUntil = removedUntil
	}
	var old []*apiv1.LogSegment
	s.wanted = s.wanted[:0]
	for id, info := range offered {
		missing := s.missingBytes(info)
		if l.growing[id] != nil && l.byID[id] != nil && info.Sealed && l.growing[id].received == info.Size {
			l.sealCopy(*l.byID[id])
		}
		switch {
		case missing == 0 && !info.Open || info.NewestMs <= unwantedUntil:
			delete(offered, id)
		case l.isOldHistory(info):
			old = append(old, info)
		default:
			s.wanted, b.Bytes = append(s.wanted, info), b.Bytes+missing
			if info.Origin == l.opts.Node {
				b.await(info.Origin)
			}
		}
	}
	byTime := func(a, b *apiv1.LogSegment) int { return cmp.Compare(a.NewestMs, b.NewestMs) }
	slices.SortFunc(s.wanted, byTime)
	slices.SortFunc(old, byTime)
	s.planOld(old, &b)
	return b
}

func (s *Source) planOld(old []*apiv1.LogSegment, b *Backlog) {
	if len(old) == 0 {
		return
	}
	newest := old[len(old)-1].NewestMs
	b.lacksUntil = max(b.lacksUntil, newest)
	room := s.log.roomForOld(newest)
	for _, info := range slices.Backward(old) {
		missing := s.missingBytes(info)
		onDisk := withIndexBytes(missing)
		if b.NeededBytes > 0 || onDisk > room {
			b.NeededBytes += onDisk
			continue
		}
		room -= onDisk
		s.wanted, b.OldBytes, b.OldUntil = append(s.wanted, info), b.OldBytes+missing, newest
		b.await(info.Origin)
	}
}

func (l *Log) isOldHistory(info *apiv1.LogSegment) bool {
	return info.NewestMs < l.history.CopyingSince && !info.Open
}

// withIndexBytes adds the largest size that the index of so many bytes of records usually has.
func withIndexBytes(n int64) int64 { return n + n/2 }

func (s *Source) missingBytes(info *apiv1.LogSegment) int64 {
	return max(0, info.Size-s.log.receivedBytes(info.Id))
}

func (b *Backlog) await(origin string) {
	if !slices.Contains(b.awaited, origin) {
		b.awaited = append(b.awaited, origin)
	}
}

func (l *Log) hasSegmentEndingAt(newest int64) bool {
	for _, s := range l.byID {
		if s.newest == newest {
			return true
		}
	}
	return false
}

// roomForOld returns how many bytes of records from a time fit without displacing any, here or in the donor.
func (l *Log) roomForOld(newest int64) int64 {
	limit := l.maxBytes()
	if limit == 0 {
		return l.spareBytes()
	}
	if l.opts.MaxBytesWithLoan > limit && l.donorLendsFor(newest) {
		limit = l.opts.MaxBytesWithLoan
	}
	room := min(limit-l.bytesOnDisk(), l.spareBytes())
	if donor := l.donor(); donor != nil {
		room = min(room, donor.roomForOld(newest))
	}
	return room
}

// lacksUntil returns the time of the newest old record that the log is known to lack, or zero. It requires l.mu.
func (l *Log) lacksUntil() (until int64) {
	for _, b := range l.backlogs {
		until = max(until, b.lacksUntil)
	}
	return until
}

// awaits reports whether earlier segments of an origin are still to come. It requires l.mu.
func (l *Log) awaits(origin string) bool {
	for _, b := range l.backlogs {
		if slices.Contains(b.awaited, origin) {
			return true
		}
	}
	return false
}
