package check

import (
	"fmt"
	"sync"
	"time"

	"github.com/risknet/risknet/check/internal/counters"
	"github.com/risknet/risknet/internal/i18n"
)

// MemoryShortage describes a situation in which the node evicts payment data that an active rule
// still needs. That rule then sees too few payments.
type MemoryShortage struct {
	Needed      time.Duration // how far the rule looks back
	Remembered  time.Duration // roughly how long an idle subject is remembered
	ReadsHabits bool          // the rule reads usual amounts (habits), not counts
}

// FindMemoryShortage compares how long payments are remembered with how far the active rules look
// back. It returns nil if they are remembered long enough. A shortage of counts takes precedence over one
// of habits.
func (c *Checker) FindMemoryShortage() *MemoryShortage {
	d := c.config.Dynamics // the payment counters
	if d == nil {
		return nil
	}
	now := c.config.Now().UnixMilli()
	window, readsHabits := c.neededHistory(now)
	for _, candidate := range []MemoryShortage{
		{Needed: window, Remembered: d.store.CountRetention(now)},
		{Needed: neededHabitRetention(readsHabits), Remembered: d.store.HabitRetention(now), ReadsHabits: true},
	} {
		if candidate.Remembered < candidate.Needed {
			return &candidate
		}
	}
	return nil
}

// neededHistory returns the longest window that an active rule reads, or zero.
func (c *Checker) neededHistory(now int64) (window time.Duration, readsHabits bool) {
	needed := c.Load().ownPeriodAt(now).neededFacts
	window = counters.LongestWindow(needed.Windows)
	if needed.Today {
		window = max(window, 24*time.Hour)
	}
	return window, needed.Habits
}

// habitRetention is how long a node should remember the usual amounts of a customer who pays once a month.
const habitRetention = 30 * 24 * time.Hour

func neededHabitRetention(readsHabits bool) time.Duration {
	if readsHabits {
		return habitRetention
	}
	return 0
}

// fullMemoryNote is added to each answer whose counts may be too low for lack of memory.
var fullMemoryNote = sync.OnceValue(func() *Note {
	return newCounterNote(i18n.Both("this node or another of the institution's nodes recently ran out of memory for velocity counters and dropped payments, so rules may count too few payments"))
})

// formatDuration formats d in a single unit, such as 30d, 5h, 12m or 40s.
func formatDuration(d time.Duration) string {
	for _, unit := range []struct {
		length time.Duration
		name   string
	}{{24 * time.Hour, "d"}, {time.Hour, "h"}, {time.Minute, "m"}} {
		if d >= 2*unit.length {
			return fmt.Sprintf("%d%s", d/unit.length, unit.name)
		}
	}
	return fmt.Sprintf("%ds", d/time.Second)
}

// String returns the actual and required retention, such as "5h instead of 30d".
func (m *MemoryShortage) String() string {
	return fmt.Sprintf("%s instead of %s", formatDuration(m.Remembered), formatDuration(m.Needed))
}
