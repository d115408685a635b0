package check

import (
	"slices"
	"sync/atomic"
	"time"
)

// numSampledSets is the number of slot sets that [VelocityCounters.Retention] samples, at even
// intervals.
const numSampledSets = 1024

// VelocityRetention returns [VelocityCounters.Retention] for the current time, or zero if the checker has no VelocityCounters.
func (c *Checker) VelocityRetention() time.Duration {
	if c.config.Dynamics == nil { // the checker's VelocityCounters
		return 0
	}
	return c.config.Dynamics.Retention(c.config.Now())
}

// Retention estimates how long an idle subject's counters survive before they are evicted. The counters
// are stored in small sets of slots, and each set evicts its longest-idle subject. Retention finds the
// longest idle time in each set, and returns the median of these times. While slots are still free, this
// is roughly the time since counting began.
func (d *VelocityCounters) Retention(now time.Time) time.Duration {
	var ages []int64
	for setIndex := uint64(0); setIndex < d.sets; setIndex += max(1, d.sets/numSampledSets) {
		oldest := int64(0)
		for i := range d.slots[setIndex*slotsPerSet : (setIndex+1)*slotsPerSet] {
			slot := &d.slots[setIndex*slotsPerSet+uint64(i)]
			if last := atomic.LoadInt64(&slot.last); atomic.LoadUint64(&slot.hash) != 0 && (oldest == 0 || last < oldest) {
				oldest = last
			}
		}
		if oldest != 0 {
			ages = append(ages, max(0, now.UnixMilli()-oldest))
		}
	}
	if len(ages) == 0 {
		return 0
	}
	slices.Sort(ages)
	return time.Duration(ages[len(ages)/2]) * time.Millisecond
}
