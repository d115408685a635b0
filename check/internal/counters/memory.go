package counters

import (
	"cmp"
	"slices"
	"time"
)

// maxRetention is the idle time after which a subject is forgotten even if there is enough memory.
const maxRetention = time.Duration(IdleMillis) * time.Millisecond

// eachShard calls visit for each shard, with its lock held.
func (s *Store) eachShard(visit func(*shard)) {
	for i := range s.shards {
		sh := &s.shards[i]
		sh.mu.Lock()
		visit(sh)
		sh.mu.Unlock()
	}
}

func retentionSince(lostUntil, now int64) time.Duration {
	return time.Duration(min(IdleMillis, max(0, now-lostUntil))) * time.Millisecond
}

// CountRetention returns how far back no payment was dropped for lack of memory.
func (s *Store) CountRetention(now int64) time.Duration {
	retention := maxRetention
	s.eachShard(func(sh *shard) {
		if sh.lostUntil <= now+maxLead {
			retention = min(retention, retentionSince(sh.lostUntil, now))
		}
	})
	return retention
}

// HabitRetention returns roughly how long an idle customer's habit is remembered.
func (s *Store) HabitRetention(now int64) time.Duration {
	var times []int64
	s.eachShard(func(sh *shard) { times = append(times, sh.habits.lostUntil) })
	slices.Sort(times)
	return retentionSince(times[len(times)/2], now)
}

// Reach returns CountRetention, or the age of the oldest payment if that is less.
func (s *Store) Reach(now int64) time.Duration {
	oldest := now
	s.eachShard(func(sh *shard) {
		if sh.counts.blocks > 0 {
			oldest = min(oldest, cmp.Or(sh.firstAt, now))
		}
	})
	return min(s.CountRetention(now), retentionSince(max(oldest, now-maxAge), now))
}

// RepeatRetention returns how far back every payment is recognised if it is checked again.
func (s *Store) RepeatRetention(now int64) time.Duration {
	s.dropExpiredTables(now)
	lostUntil := s.payments.lostUntil.Load()
	if lostUntil > now+maxLead { // by a wrong clock
		s.payments.lostUntil.CompareAndSwap(lostUntil, 0)
	}
	return retentionSince(max(s.payments.lostUntil.Load(), now-day), now)
}

// Subjects returns about the number of subjects with counts. One with hundreds of listed payments counts more than once.
func (s *Store) Subjects() (count int) {
	s.eachShard(func(sh *shard) { count += sh.counts.blocks })
	return count
}

// SetClockBounds protects the counters from a clock that may be wrong. For a reading of the clock,
// bounds returns the earliest and the latest time that it may really be.
func (s *Store) SetClockBounds(bounds func(now int64) (earliest, latest int64)) {
	s.clockBounds = bounds
}

// timeBounds is the range in which the real time lies.
type timeBounds struct{ earliest, latest int64 }

// maxFutureMillis is how far a saved record may be ahead of this node's clock. Times can come from the
// network's shared clock, which may be up to 5 minutes ahead.
const maxFutureMillis = 5 * minute

func (s *Store) boundsAt(now int64) timeBounds {
	if s.clockBounds == nil {
		return timeBounds{now, now}
	}
	earliest, latest := s.clockBounds(now)
	return timeBounds{earliest, latest}
}

// isIdle reports whether a habit whose last payment was at last may be removed.
func (b timeBounds) isIdle(last int64) bool { return b.earliest-last > IdleMillis }

// isExpired reports whether a payment has left all windows.
func (b timeBounds) isExpired(at int64) bool { return b.earliest-at > maxAge }

// isFuture reports whether a payment was counted while the clock was ahead.
func (b timeBounds) isFuture(at int64) bool { return at > b.latest+maxFutureMillis }
