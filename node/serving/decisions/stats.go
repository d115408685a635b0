package decisions

import (
	"time"

	"github.com/risknet/risknet/node/base/recordlog"
)

// Stats describes the size and age of the stored answers, and counts the missing ones.
type Stats struct {
	Bytes   int64
	Allowed StoredAge
	Advised StoredAge // answers stricter than "allow"
	LeftOut uint64    // "allow" answers that were not stored
	Lost    uint64    // stricter answers and outcomes that were not stored
}

// StoredAge describes how far back a log reaches.
type StoredAge struct {
	Current time.Duration // current age of the oldest answer
	// Expected is the age that the oldest answer will eventually have if the load stays the same.
	// It is limited by both the retention period and the disk quota.
	Expected time.Duration
}

// minTimeForEstimate is how old a log must be before its growth is extrapolated. A full day evens
// out busy and quiet hours.
const minTimeForEstimate = 24 * time.Hour

// Stats returns the current statistics. It may be called at any time.
func (r *Recorder) Stats(now time.Time) Stats {
	s := Stats{LeftOut: r.skippedTotal.Load()}
	if !r.IsEnabled() {
		return s
	}
	allowed, advised, outcomes := r.logs.Allowed.Stats(), r.logs.Advised.Stats(), r.logs.Outcomes.Stats()
	s.Bytes = allowed.Bytes + advised.Bytes + outcomes.Bytes + r.logs.Questions.Stats().Bytes + r.logs.Findings.Stats().Bytes
	s.Lost = advised.Lost + outcomes.Lost
	s.LeftOut += allowed.Lost
	s.Allowed, s.Advised = storedAge(&allowed, r.logs.keepAllowed, now), storedAge(&advised, r.logs.keep, now)
	return s
}

func storedAge(stats *recordlog.Stats, maxAge time.Duration, now time.Time) StoredAge {
	age := StoredAge{Expected: maxAge}
	if stats.Oldest == 0 {
		return age
	}
	age.Current = max(0, now.Sub(time.UnixMilli(stats.Oldest)))
	if stats.IsCapped && stats.HasRemoved {
		age.Expected = min(maxAge, age.Current)
		return age
	}
	if expectedSeconds := age.Current.Seconds() * float64(stats.FullBytes) / float64(stats.Bytes); age.Current >= minTimeForEstimate || stats.Bytes >= stats.FullBytes {
		age.Expected = min(maxAge, time.Duration(min(expectedSeconds, maxAge.Seconds())*float64(time.Second)))
	}
	return age
}
