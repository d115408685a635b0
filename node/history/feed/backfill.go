package feed

import (
	"context"
	"math"

	"github.com/risknet/risknet/node/base/recordlog"
	"github.com/risknet/risknet/node/serving/checklog"
)

// backfill is a span in which a reader has missed outcomes. The log of findings has copies of those that matter most.
type backfill struct {
	From, To int64 // Unix ms; both belong to the span
	Next     recordlog.Cursor
}

func (b *backfill) isActive() bool { return b.To != 0 }

// backfillAfter returns the span that a page of the log of outcomes has skipped, or the zero value.
func (s *Service) backfillAfter(before recordlog.Cursor, read *recordlog.Page) backfill {
	b := backfill{From: math.MaxInt64}
	if isFirstPage := before.Run == 0 && read.Cursor.Run != 0; isFirstPage {
		if since := s.archive.OutcomesSince(); since != 0 {
			b.From, b.To = 0, since-1
		}
	}
	for _, gap := range read.Gaps {
		if gap.Cause == recordlog.Deleted || gap.Cause == recordlog.Damaged {
			b.From, b.To = min(b.From, gap.From), max(b.To, gap.To)
		}
	}
	if !b.isActive() || s.findings.Stats().Records == 0 {
		return backfill{}
	}
	// A cursor from an unknown run is placed by its time.
	b.Next = recordlog.Cursor{Run: math.MaxUint64, Time: b.From}
	return b
}

// readBackfill adds a page of the findings in b, and resets b after the last.
func (s *Service) readBackfill(ctx context.Context, p *page, b *backfill) error {
	_ = s.findings.Sync() // the log raises an alarm, and its older records can still be read
	read, err := s.findings.Follow(p.response.Node, b.Next, pageBytes, func(timeMillis int64, record []byte) error {
		o, institution := checklog.ReadOutcome(record)
		if o == nil || timeMillis < b.From || timeMillis > b.To {
			return nil
		}
		return p.addOutcome(ctx, timeMillis, o, institution)
	})
	if b.Next = read.Cursor; !read.HasMore {
		*b = backfill{}
	}
	p.response.More = true // the other logs have waited
	return err
}
