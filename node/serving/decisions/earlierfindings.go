package decisions

import (
	"context"
	"errors"
	"math"
	"time"

	"github.com/risknet/risknet/internal/sys/loop"
	"github.com/risknet/risknet/risk/outcome"
)

// keepEarlierFindings copies the findings that only the Outcomes log has. They come from a release up to v0.6.0 or
// its backup, or from just before a crash. Searches read both logs meanwhile.
func (l *Logs) keepEarlierFindings(ctx context.Context) {
	schedule := loop.Schedule{Every: 10 * time.Minute}
	for range schedule.Rounds(ctx) {
		err := errors.Join(l.keepAll(ctx, outcome.ConfirmedFraud), l.keepAll(ctx, outcome.ChargedBack))
		if err == nil {
			l.hasAllFrauds.Store(true)
			err = l.keepAll(ctx, outcome.ConfirmedGood)
		}
		if err == nil || ctx.Err() != nil {
			return
		}
		l.logger.Warn("cannot copy the earlier findings yet, so other outcomes may displace them", "error", err)
	}
}

// keepAll starts with the oldest outcomes, which are displaced first.
func (l *Logs) keepAll(ctx context.Context, result outcome.Result) error {
	segments, err := l.Outcomes.Segments(l.Outcomes.Stats().Oldest, math.MaxInt64)
	isWanted := func(uint64) bool { return result.IsFraud() || l.hasSpaceForRoutineFindings() }
	for _, s := range segments {
		err = errors.Join(err, s.Find([]uint64{resultKey(result.String())}, isWanted, func(at int64, record []byte) error {
			if id, err := ParseID(readOutcome(record).GetDecisionId()); err == nil {
				return l.keepEarlier(ctx, id, at)
			}
			return nil
		}))
	}
	return err
}

func (l *Logs) keepEarlier(ctx context.Context, id ID, at int64) error {
	records, err := l.readRecords(ctx, id)
	if err != nil || len(records.uncopied()) == 0 && records.decisionCopiedAt >= at {
		return err
	}
	d, err := (&Archive{logs: l}).findOfAnyInstitution(ctx, id)
	if err != nil {
		return err
	}
	return l.copyRecords(ctx, id, d, at, true)
}
