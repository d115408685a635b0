package counters

import (
	"sort"
	"sync"
	"time"
)

// Traffic counts live payments, once for each subject.
type Traffic struct {
	All int64
	// Listed leaves out busy subjects, whose payments take no further memory.
	Listed int64
}

func (t *Traffic) add(p *Payment, isBusy bool) {
	if !p.IsPast {
		t.All++
		t.Listed += int64(byteOf(!isBusy))
	}
}

// Forecast is the expected traffic of a window.
type Forecast struct {
	Likely Traffic
	// Cautious spreads a burst after a start over five minutes, so that it raises no alarm.
	Cautious Traffic
}

// ForecastTraffic also measures the rate, so call it every few seconds.
func (s *Store) ForecastTraffic(window time.Duration, now int64) Forecast {
	s.rate.mu.Lock()
	defer s.rate.mu.Unlock()
	sample := trafficSample{at: now}
	s.eachShard(func(sh *shard) {
		sample.All += sh.traffic.All
		sample.Listed += sh.traffic.Listed
	})
	s.rate.add(sample)
	return Forecast{Likely: s.rate.expect(window, sampleInterval), Cautious: s.rate.expect(window, currentRateSpan)}
}

const (
	sampleInterval  = 10 * time.Second
	currentRateSpan = 5 * time.Minute
	dailyRateSpan   = 24 * time.Hour
)

type trafficSample struct {
	at int64
	Traffic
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
func (r *trafficRate) expect(window, minSpan time.Duration) (total Traffic) {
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
