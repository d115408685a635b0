package load

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/risknet/risknet/internal/sys/loop"
)

// A caller that waits for each answer sends nothing while the node hangs, so it misses most of the delay that other
// callers would see. Gil Tene calls this coordinated omission. A load with a rate avoids it, because the schedule
// does not depend on the node. For a load without a rate, see [LoadResult.Corrected].

// timerResolution is the delay that a sleep can have in an idle Go process, which waits in whole milliseconds. That
// is longer than a check takes. Spinning would be exact, but would take a core from a node on the same machine.
const timerResolution = time.Millisecond

// pace is the schedule of a load's messages. All callers share one. It is nil for a load without a rate.
type pace struct {
	begin time.Time
	every float64 // nanoseconds
	count int64   // scheduled messages
	sleep func(context.Context, time.Duration) bool

	taken atomic.Int64 // messages that have a caller
	given atomic.Int64 // messages whose caller has been told to send
	// wokeAfter is when a caller's sleep last ended, in nanoseconds since begin. It excludes any delay beyond
	// timerResolution.
	wokeAfter atomic.Int64
}

func newPace(begin time.Time, duration time.Duration, perSecond float64) *pace {
	if perSecond <= 0 {
		return nil
	}
	return &pace{begin: begin, every: float64(time.Second) / perSecond, count: int64(duration.Seconds() * perSecond), sleep: loop.Pause}
}

// dueAfter returns the scheduled time of a message, relative to p.begin.
func (p *pace) dueAfter(i int64) time.Duration { return time.Duration(float64(i) * p.every) }

// next waits until the next message is due, and returns the time from which its latency counts. It returns false
// when the load has ended.
//
// That time is the scheduled time, which is in the past if all callers were waiting for the node. The exception is a
// message that became due while a free caller was still asleep: it counts from the end of that sleep. The exception
// is limited to timerResolution, because a longer delay may mean that the node has occupied the cores.
func (p *pace) next(ctx context.Context) (time.Time, bool) {
	if p == nil {
		return time.Now(), ctx.Err() == nil
	}
	if ctx.Err() != nil {
		return time.Time{}, false
	}
	i := p.taken.Add(1) - 1
	if i >= p.count {
		return time.Time{}, false
	}
	due := p.dueAfter(i)
	latest := due + timerResolution
	woke := time.Duration(p.wokeAfter.Load())
	if wait := due - time.Since(p.begin); wait > 0 {
		if !p.sleep(ctx, wait) {
			return time.Time{}, false
		}
		woke = min(time.Since(p.begin), latest)
		p.wokeAfter.Store(int64(woke))
	}
	p.given.Add(1)
	return p.begin.Add(min(max(due, woke), latest)), true
}

// recordUnsent records the messages that found no free caller before the end, as having waited until now. They are
// the last ones, because callers take messages in order.
func (p *pace) recordUnsent(stats *loadStats, batchSize int) {
	if p == nil {
		return
	}
	for i := p.given.Load(); i < p.count; i++ {
		stats.recordLatency(p.begin.Add(p.dueAfter(i)), 0, 0)
		stats.unsent += int64(batchSize)
	}
}
