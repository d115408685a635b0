package counters

import (
	"sort"
	"sync"
	"time"
)

const (
	sampleInterval  = 10 * time.Second
	currentRateSpan = 5 * time.Minute
	dailyRateSpan   = 24 * time.Hour
)

// ExpectPayments returns how many payments will take memory in a window. Call it every few seconds, because it also measures
// their rate. The cautious result spreads a burst after a start over five minutes, so that it raises no alarm.
func (s *Store) ExpectPayments(now int64) (likely, cautious int64) {
	r, window, added := &s.rate, time.Duration(s.shape.Window.Millis)*time.Millisecond, int64(0)
	s.eachShard(func(sh *shard) { added += sh.added })
	r.mu.Lock()
	defer r.mu.Unlock()
	r.add(sample{now, added})
	return r.expect(window, sampleInterval), r.expect(window, currentRateSpan)
}

type sample struct{ at, payments int64 }

// rate holds the samples of the last day, from just before its first payment.
type rate struct {
	mu      sync.Mutex
	samples []sample
	newest  sample
}

func (r *rate) add(s sample) {
	switch {
	case len(r.samples) == 0 || s.at < r.newest.at-sampleInterval.Milliseconds() || s.payments == r.samples[0].payments:
		r.samples = append(r.samples[:0], s)
	case s.at-r.samples[len(r.samples)-1].at >= sampleInterval.Milliseconds():
		r.samples = append(r.samples[r.indexAt(s.at-dailyRateSpan.Milliseconds()):], s)
	}
	r.newest = s
}

// indexAt returns the index of the last sample at or before a time, or else 0.
func (r *rate) indexAt(at int64) int {
	return max(0, sort.Search(len(r.samples), func(i int) bool { return r.samples[i].at > at })-1)
}

// expect returns the payments of a window. The current rate applies to one hour of it, and the last day's mean to the
// rest. So a surge shows within minutes, but the daily peak is not taken for a month's rate. A rate that was observed
// for less than minSpan is spread over that time.
func (r *rate) expect(window, minSpan time.Duration) int64 {
	payments := func(span, length time.Duration) int64 {
		from := r.samples[r.indexAt(r.newest.at-span.Milliseconds())]
		factor := float64(length.Milliseconds()) / float64(max(r.newest.at-from.at, min(minSpan, window).Milliseconds(), 1))
		return int64(float64(r.newest.payments-from.payments) * factor)
	}
	return payments(currentRateSpan, min(window, time.Hour)) + payments(dailyRateSpan, window-min(window, time.Hour))
}
