package checklog

import (
	"cmp"
	"context"
	"errors"
	"math"
	"slices"
	"sync/atomic"
	"time"

	"github.com/risknet/risknet/node/base/recordlog"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
)

// Log is the journal's view of the recorded checks.
type Log struct {
	// Institution runs the node. The journal wants only its checks.
	Institution string
	// Keep and Bytes are the journal's settings.
	Keep  time.Duration
	Bytes int64
	// NoteBytes is the part of Bytes that the journal's own notes take.
	NoteBytes atomic.Int64
	// Logs is set by decisions.Open.
	Logs []*recordlog.Log
	// OnCopy, if not nil, receives the time and the ledger size of each check that is copied in.
	OnCopy func(at int64, ledgerSize uint64)
}

// NoteCopy passes a copied record to OnCopy, if the journal wants it. l may be nil.
func (l *Log) NoteCopy(_ string, at int64, record []byte) {
	if l != nil && l.OnCopy != nil && IsFor(Journal, record) {
		l.OnCopy(at, ledgerSizeOf(record))
	}
}

// MayHaveUnseenCopies reports whether a crash may have come between a copy and the search that it needed.
func (l *Log) MayHaveUnseenCopies() bool {
	return slices.ContainsFunc(l.Logs, func(log *recordlog.Log) bool { return log.WasInterrupted() && len(log.Origins()) > 0 })
}

// A Visit receives a check, which is valid until it returns. An error ends the search.
type Visit func(*store.PaymentNote) error

// Search selects the checks with From <= time < To, in Unix milliseconds.
type Search struct {
	From, To int64
	// Keys are from [TokenKey] or [PaymentKey]. They can collide. If Keys is nil, all checks are selected.
	Keys []uint64
	// AfterFile, if not nil, is called after each file. An error ends the search.
	AfterFile func() error
}

// Each visits the selected checks, roughly oldest first. It sorts s.Keys.
func (l *Log) Each(ctx context.Context, s Search, visit Visit) error {
	segments, err := l.segments(s.From, s.To)
	if err != nil {
		return err
	}
	slices.Sort(s.Keys)
	visitRecord := decoding(visit)
	for _, segment := range segments {
		if s.Keys == nil {
			err = segment.Each(visitRecord)
		} else {
			err = segment.Find(s.Keys, nil, visitRecord)
		}
		if err == nil && s.AfterFile != nil {
			err = s.AfterFile()
		}
		if err := cmp.Or(err, ctx.Err()); err != nil {
			return err
		}
	}
	return nil
}

func decoding(visit Visit) recordlog.Visit {
	note := &store.PaymentNote{}
	return func(timeMillis int64, record []byte) error {
		if !decodeNote(note, timeMillis, record) {
			return nil
		}
		return visit(note)
	}
}

// segments returns the segments of all logs, sorted by the time of their newest record.
func (l *Log) segments(from, to int64) (all []recordlog.Segment, err error) {
	for _, log := range l.Logs {
		segments, logErr := log.Segments(from, to)
		all = append(all, segments...)
		err = errors.Join(err, logErr)
	}
	slices.SortStableFunc(all, func(a, b recordlog.Segment) int { return cmp.Compare(a.Newest(), b.Newest()) })
	return all, err
}

// Newest returns the time of the newest record, or zero if there is none.
func (l *Log) Newest() (int64, error) {
	segments, err := l.segments(0, math.MaxInt64)
	if len(segments) == 0 {
		return 0, err
	}
	return segments[len(segments)-1].Newest(), err
}

// FindPaid returns the indexes of the tokens that are in a payment which was let through. It searches backwards
// until it has reached from, or until ctx ends. since is the time that it has reached, or zero without records.
func (l *Log) FindPaid(ctx context.Context, from int64, tokens []risk.Token) (indexes []uint32, since int64, err error) {
	keys := make([]uint64, len(tokens))
	unpaid := make(map[uint64]bool, len(tokens))
	for i := range tokens {
		keys[i] = TokenKey(tokens[i])
		unpaid[keys[i]] = true
	}
	slices.Sort(keys)
	isUnpaid := func(key uint64) bool { return unpaid[key] }
	markPaid := decoding(func(note *store.PaymentNote) error {
		if note.WasLetThrough() {
			for i := range note.Asked {
				delete(unpaid, TokenKey(note.Asked[i].Token))
			}
		}
		return nil
	})
	segments, err := l.segments(from, math.MaxInt64)
	for _, segment := range slices.Backward(segments) {
		if ctx.Err() != nil {
			since = segment.Newest()
			break
		}
		if err := segment.Find(keys, isUnpaid, markPaid); err != nil {
			return nil, 0, err
		}
		keys = slices.DeleteFunc(keys, func(key uint64) bool { return !unpaid[key] })
		since = min(segment.Oldest(), cmp.Or(since, math.MaxInt64))
	}
	for i := range tokens {
		if !unpaid[TokenKey(tokens[i])] {
			indexes = append(indexes, uint32(i))
		}
	}
	return indexes, since, err
}

// Stats describes the records from a time on. It includes the records that the journal does not want.
type Stats struct {
	Records uint64
	Bytes   int64 // the used part of Log.Bytes; all of it once a log is full
	Oldest  int64 // no later record was removed; 0 if there is no record
	Lost    uint64
}

// Stats describes the records from a time on.
func (l *Log) Stats(from int64) (total Stats) {
	var removedUntil int64
	for _, log := range l.Logs {
		s := log.StatsSince(from)
		total.Records += uint64(s.Records)
		total.Lost += s.Lost
		fullness := min(1, float64(s.Bytes)/float64(max(1, s.FullBytes)))
		total.Bytes = max(total.Bytes, int64(fullness*float64(l.Bytes)))
		if s.Oldest != 0 {
			total.Oldest = min(s.Oldest, cmp.Or(total.Oldest, math.MaxInt64))
		}
		if s.HasRemoved && (s.Bytes >= s.FullBytes || s.IsCapped) {
			removedUntil = max(removedUntil, s.Oldest)
		}
	}
	total.Oldest = max(total.Oldest, removedUntil)
	return total
}
