package check

import (
	"sort"
	"sync"
	"time"
)

// MemoryForecast says whether the built-in counters can keep up with the current rate of payments.
type MemoryForecast struct {
	Bytes int64 // the memory for counts
	// Window is the longest that an active rule reads, and NeededBytes is the memory for counts that the rules will need.
	Window      time.Duration
	NeededBytes int64
	// WillRunOut is set if payments within Window are going to be dropped.
	WillRunOut bool
	// Repeats is how long a payment is recognized if it is checked again. It is at most a day.
	Repeats time.Duration
}

// bytesPerTile is the memory for a payment in one table, if its subject is new.
const bytesPerTile = 42

// ForecastMemory returns nil if the checker has no counters. Call it every few seconds, because it also measures
// the rate.
func (c *Checker) ForecastMemory() *MemoryForecast {
	d := c.config.Dynamics
	if d == nil {
		return nil
	}
	now, likely, cautious, others := c.config.Now().UnixMilli(), int64(0), int64(0), int64(0)
	f := &MemoryForecast{Bytes: max(d.bytes, BytesFor(d.room)), Repeats: time.Duration(d.payments.Retention(now)) * time.Millisecond}
	d.rates.mu.Lock()
	defer d.rates.mu.Unlock()
	rates := map[*CounterStore]*rate{}
	for _, counter := range d.registry.All() {
		s, window := counter.Store(), time.Duration(counter.Window.Millis)*time.Millisecond
		switch {
		case s == nil || counter.Only.IsAboutHabit():
		case !counter.IsBuiltIn:
			others += s.Bytes()
		default:
			if rates[s] = d.rates.byStore[s]; rates[s] == nil {
				rates[s] = &rate{}
			}
			rates[s].add(sample{now, s.Added()})
			bytes := int64(bytesPerTile)
			if counter.HasDistinct {
				bytes *= 2
			}
			// The cautious rate spreads a burst after a start over five minutes, so that it raises no alarm.
			likely, cautious = likely+bytes*rates[s].expect(window, sampleInterval), cautious+bytes*rates[s].expect(window, currentRateSpan)
			f.Window = max(f.Window, window)
		}
	}
	d.rates.byStore = rates
	f.NeededBytes, f.WillRunOut = BytesFor(likely+others)*4/3, cautious > 0 && cautious+others > d.room
	return f
}

const (
	sampleInterval  = 10 * time.Second
	currentRateSpan = 5 * time.Minute
	dailyRateSpan   = 24 * time.Hour
)

type rates struct {
	mu      sync.Mutex
	byStore map[*CounterStore]*rate
}

type sample struct{ at, payments int64 }

// rate holds the samples of the last day, from just before its first payment.
type rate struct {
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
