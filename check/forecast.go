package check

import (
	"sort"
	"sync"
	"time"

	"github.com/risknet/risknet/check/internal/counters"
)

// bytesPerCount is the memory in the sizing formula for one payment of one subject.
const bytesPerCount = 60

// MemoryForecast says whether the velocity counters can keep up with the current rate of payments.
type MemoryForecast struct {
	Bytes int64 // the memory for counts
	// Window is the longest that an active rule reads, and NeededBytes is what the sizing formula gives for it.
	Window      time.Duration
	NeededBytes int64
	// WillRunOut is set if payments within Window are going to be dropped.
	WillRunOut bool
	// Repeats is how long a payment is recognised if it is checked again. It is at most a day.
	Repeats time.Duration
}

// ForecastMemory returns nil if the checker has no counters. Call it every few seconds, because it also measures
// the rate.
func (c *Checker) ForecastMemory() *MemoryForecast {
	d := c.config.Dynamics
	if d == nil {
		return nil
	}
	now := c.config.Now().UnixMilli()
	f := &MemoryForecast{Bytes: d.bytes, Repeats: d.store.RepeatRetention(now)}
	f.Window, _ = c.neededHistory(now)
	d.rate.mu.Lock()
	defer d.rate.mu.Unlock()
	d.rate.add(trafficSample{now, d.store.Traffic()})
	f.NeededBytes = d.rate.expect(f.Window, sampleInterval).All * bytesPerCount
	// A short burst after a start is no reason for an alarm. The formula also has some slack.
	f.WillRunOut = d.rate.expect(f.Window, currentRateSpan).Listed*bytesPerCount*7/8 > d.bytes
	if daily, held := d.rate.expect(dailyRateSpan, currentRateSpan).All, d.store.MaxPayments()*3/4; daily > int64(held) {
		f.Repeats = min(f.Repeats, time.Duration(float64(dailyRateSpan)*float64(held)/float64(daily)))
	}
	return f
}

const (
	sampleInterval  = 10 * time.Second
	currentRateSpan = 5 * time.Minute
	dailyRateSpan   = 24 * time.Hour
)

type trafficSample struct {
	at int64
	counters.Traffic
}

// trafficRate holds the samples of the last day, from just before its first payment.
type trafficRate struct {
	mu      sync.Mutex
	samples []trafficSample
	newest  trafficSample
}

func (r *trafficRate) add(s trafficSample) {
	switch {
	case len(r.samples) == 0 || s.at < r.newest.at-sampleInterval.Milliseconds() || s.Traffic == r.samples[0].Traffic:
		r.samples = append(r.samples[:0], s)
	case s.at-r.samples[len(r.samples)-1].at >= sampleInterval.Milliseconds():
		r.samples = append(r.samples[r.indexAt(s.at-dailyRateSpan.Milliseconds()):], s)
	}
	r.newest = s
}

// indexAt returns the index of the last sample at or before a time, or else 0.
func (r *trafficRate) indexAt(at int64) int {
	return max(0, sort.Search(len(r.samples), func(i int) bool { return r.samples[i].at > at })-1)
}

// expect returns the traffic of a window. The current rate applies to one hour of it, and the last day's mean to the
// rest. So a surge shows within minutes, but the daily peak is not taken for a month's rate. A rate that was observed
// for less than minSpan is spread over that time.
func (r *trafficRate) expect(window, minSpan time.Duration) (total counters.Traffic) {
	add := func(span, length time.Duration) {
		from := r.samples[r.indexAt(r.newest.at-span.Milliseconds())]
		factor := float64(length.Milliseconds()) / float64(max(r.newest.at-from.at, min(minSpan, window).Milliseconds(), 1))
		total.All += int64(float64(r.newest.All-from.All) * factor)
		total.Listed += int64(float64(r.newest.Listed-from.Listed) * factor)
	}
	add(currentRateSpan, min(window, time.Hour))
	add(dailyRateSpan, window-min(window, time.Hour))
	return total
}
