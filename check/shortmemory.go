package check

import (
	"fmt"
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
// back. It returns nil if they are remembered long enough. Otherwise answers include a warning
// until a later call finds no shortage.
func (c *Checker) FindMemoryShortage() *MemoryShortage {
	d := c.config.Dynamics // the payment counters
	if d == nil {
		return nil
	}
	now := c.config.Now()
	view := c.Load()
	needed := view.own.extend(view.rules.periodAt(now.UnixMilli())).neededFacts
	neededCounts := counters.LongestWindow(needed.Windows)
	if needed.Today {
		neededCounts = max(neededCounts, 24*time.Hour)
	}
	var worst *MemoryShortage
	for _, candidate := range []MemoryShortage{
		{Needed: neededCounts, Remembered: d.store.CountRetention(now.UnixMilli())},
		{Needed: neededHabitRetention(needed.Habits), Remembered: d.store.HabitRetention(now.UnixMilli()), ReadsHabits: true},
	} {
		if candidate.Remembered < candidate.Needed && (worst == nil || candidate.Remembered < worst.Remembered) {
			worst = &candidate
		}
	}
	d.shortageWarning.Store(worst.note())
	return worst
}

// habitRetention is how long a node should remember the usual amounts of a customer who pays once a month.
const habitRetention = 30 * 24 * time.Hour

func neededHabitRetention(readsHabits bool) time.Duration {
	if readsHabits {
		return habitRetention
	}
	return 0
}

func (m *MemoryShortage) note() *Note {
	if m == nil {
		return nil
	}
	needed, remembered := formatDuration(m.Needed), formatDuration(m.Remembered)
	text := i18n.Textf("this node's memory is full, so it forgets a subject about %s after the subject's last payment; a rule looks back %s and may see too few payments", remembered, needed)
	return newCounterNote(text.String(), text.Chinese())
}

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
