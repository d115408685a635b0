package check

import "time"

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
	traffic := d.store.ForecastTraffic(f.Window, now)
	f.NeededBytes = traffic.Likely.All * bytesPerCount
	if f.NeededBytes > d.bytes && d.declaredBytes > d.bytes { // setting dynamics.bytes also limits declared counters
		f.NeededBytes = max(f.NeededBytes, BytesForDeclared(2*d.declared.Bytes()))
	}
	f.WillRunOut = traffic.Cautious.Listed*bytesPerCount*7/8 > d.bytes // the formula has some slack
	const day = 24 * time.Hour
	if daily, held := d.store.ForecastTraffic(day, now).Cautious.All, d.store.MaxPayments()*3/4; daily > int64(held) {
		f.Repeats = min(f.Repeats, time.Duration(float64(day)*float64(held)/float64(daily)))
	}
	return f
}
