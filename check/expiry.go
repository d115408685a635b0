package check

import "sync/atomic"

// SetClockBounds protects the counters from a clock that may be wrong. For a reading of the clock,
// bounds returns the earliest and the latest time that it may really be, all in Unix milliseconds. A
// subject is removed only if it is idle at the earliest time, and a saved subject is restored unless it
// is dated after the latest time. Answers still follow the clock.
//
// Call SetClockBounds before Restore and before the first check. bounds must neither block nor allocate.
func (d *VelocityCounters) SetClockBounds(bounds func(now int64) (earliest, latest int64)) {
	d.clockBounds = bounds
}

// timeBounds is the range in which the real time lies, in Unix milliseconds.
type timeBounds struct{ earliest, latest int64 }

func (d *VelocityCounters) boundsAt(now int64) timeBounds {
	if d.clockBounds == nil {
		return timeBounds{now, now}
	}
	earliest, latest := d.clockBounds(now)
	return timeBounds{earliest, latest}
}

// isIdle reports whether a subject whose last payment was at last may be removed.
func (b timeBounds) isIdle(last int64) bool { return b.earliest-last > IdleMillis }

// isFuture reports whether a payment at last was counted while the clock was ahead.
func (b timeBounds) isFuture(last int64) bool { return last > b.latest+maxFutureMillis }

// resetIdleHabit forgets the usual amounts of a subject that pays again after IdleMillis. The caller
// must have locked the slot.
func (d *VelocityCounters) resetIdleHabit(sl *slot, now int64) {
	// The first two tests spare nearly all payments the call of clockBounds.
	if now-sl.last > IdleMillis && sl.usualCount != 0 && d.boundsAt(now).isIdle(sl.last) {
		atomic.StoreUint64(&sl.usualCount, 0)
	}
}

// redate sets the time of a subject's last payment. A subject that is dated in the future would never
// be evicted, and the next start would not restore it.
func (sl *slot) redate(last int64) {
	sequence := atomic.LoadUint32(&sl.sequence)
	if sequence%2 != 0 || !atomic.CompareAndSwapUint32(&sl.sequence, sequence, sequence+1) {
		return // a check is writing to it
	}
	atomic.StoreInt64(&sl.last, min(sl.last, last))
	atomic.StoreUint32(&sl.sequence, sequence+2)
}
