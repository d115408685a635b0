package decisions

import (
	"context"
	"math"
	"time"

	"github.com/risknet/risknet/internal/sys/loop"
	"github.com/risknet/risknet/node/base/recordlog"
)

// A gap is a log record that counts the answers that could not be stored during a period.

// gapInterval is the usual length of a gap's period.
const gapInterval = 10 * time.Second

// gapRecorder writes the gaps of one log.
type gapRecorder struct {
	log               *recordlog.Log
	from              int64  // start of the next gap, in Unix ms
	unrecorded        uint64 // missing answers not yet covered by a gap
	previousLostCount uint64 // lost records that are already accounted for
}

// record writes a gap for the period up to end, if any answers are missing. The skipped argument is
// the number of answers that were deliberately skipped since the last call. If the gap cannot be
// written, a later call retries.
func (r *gapRecorder) record(end int64, skipped uint64) {
	lost := r.log.Stats().Lost
	r.unrecorded += skipped + lost - r.previousLostCount
	if r.previousLostCount = lost; r.unrecorded > 0 {
		written := r.log.Append(end, [2]uint64{gapKey}, RecordingGap{r.from, end, r.unrecorded}.append(nil))
		_ = r.log.Flush() // if this fails, the log counts a lost record
		if !written || r.log.Stats().Lost > lost {
			r.log.UncountLost() // the lost record was the gap itself, not an answer
			return
		}
		r.unrecorded = 0
	}
	r.from = end
}

// RecordGaps periodically writes gaps and samples the rate until ctx is done. Above a rate limit, "allow" answers are
// skipped. Otherwise answers are lost only if the disk is full or too slow.
func (r *Recorder) RecordGaps(ctx context.Context, now func() time.Time) error {
	if r.logs == nil {
		return nil
	}
	r.sampleRate(now())
	start := now().UnixMilli()
	allowed, stricter := &gapRecorder{log: r.logs.Allowed, from: start}, &gapRecorder{log: r.logs.Advised, from: start} // Advised holds the answers stricter than "allow"
	record := func() {
		to := now().UnixMilli()
		allowed.record(to, r.skippedSinceGap.Swap(0))
		stricter.record(to, 0)
	}
	schedule := loop.Schedule{Every: gapInterval, WaitFirst: true}
	for range schedule.Rounds(ctx) {
		record()
		r.sampleRate(now())
	}
	record() // the time since the last round
	return nil
}

// gapReader caches the gaps of each log, as far back as they were needed.
type gapReader map[*recordlog.Log]gapsSince

type gapsSince struct {
	since int64
	gaps  []RecordingGap
}

// countMissing returns the number of answers missing from a log in the interval [from, to). A gap
// that only partly overlaps the interval counts in full.
func (r gapReader) countMissing(ctx context.Context, log *recordlog.Log, from, to int64) (count uint64, err error) {
	cached, isCached := r[log]
	if !isCached {
		cached.since = math.MaxInt64
	}
	gaps := cached.gaps
	if from < cached.since {
		err = log.FindBetween(ctx, gapKey, from, cached.since, func(_ string, _ int64, record []byte) bool {
			if gap, isGap, err := ReadGap(record); isGap && err == nil {
				gaps = append(gaps, gap)
			}
			return true
		})
		if err == nil {
			r[log] = gapsSince{from, gaps}
		}
	}
	for _, gap := range gaps {
		if gap.From < to && from <= gap.To {
			count += gap.Count
		}
	}
	return count, err
}
