package check

import "time"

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
	for _, counter := range d.registry.All() {
		s, window := counter.Store(), time.Duration(counter.Window.Millis)*time.Millisecond
		switch {
		case s == nil || counter.Only.IsAboutHabit():
		case !counter.IsBuiltIn:
			others += s.Bytes()
		default:
			bytes := int64(bytesPerTile)
			if counter.HasDistinct {
				bytes *= 2
			}
			payments, fewerPayments := s.ExpectPayments(now)
			likely, cautious = likely+bytes*payments, cautious+bytes*fewerPayments
			f.Window = max(f.Window, window)
		}
	}
	f.NeededBytes, f.WillRunOut = BytesFor(likely+others)*4/3, cautious > 0 && cautious+others > d.room
	return f
}
