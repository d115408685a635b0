package check

import (
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/risknet/risknet/rules"
)

// MemoryShortage describes a situation in which the node evicts payment data that an active rule
// still needs. That rule then sees too few payments.
type MemoryShortage struct {
	Needed      time.Duration // how far the rule looks back
	Remembered  time.Duration // roughly how long an idle subject is remembered
	ReadsHabits bool          // the rule reads usual amounts (habits), not counts
}

// maxRetention is the idle time after which a subject is forgotten even if there is enough memory.
const maxRetention = time.Duration(IdleMillis) * time.Millisecond

// minFullPercent is the percentage of full sets at which a table counts as full. The tables are
// set-associative, so evictions begin before all sets are full.
const minFullPercent = 20

// FindMemoryShortage compares how long payments are remembered with how far the active rules look
// back. It returns nil if they are remembered long enough. Otherwise answers include a warning
// until a later call finds no shortage.
func (c *Checker) FindMemoryShortage() *MemoryShortage {
	d := c.config.Dynamics // the payment counters
	if d == nil {
		return nil
	}
	now := c.config.Now()
	needed := c.view.Load().rules.periodAt(now.UnixMilli()).neededFacts
	var worst *MemoryShortage
	for _, candidate := range []MemoryShortage{
		{Needed: longestWindow(needed.Windows), Remembered: d.countRetention(now)},
		{Needed: neededHabitRetention(needed.Habits), Remembered: d.usualAmountRetention(now), ReadsHabits: true},
	} {
		// Windows are only accurate to one bucket, so allow that much slack.
		if candidate.Remembered < candidate.Needed-candidate.Needed/bucketsPerWindow && (worst == nil || candidate.Remembered < worst.Remembered) {
			worst = &candidate
		}
	}
	d.shortageWarning.Store(worst.note())
	return worst
}

func longestWindow(windows uint8) time.Duration {
	for w := rules.Windows - 1; w >= 0; w-- {
		if windows>>w&1 == 1 {
			return time.Duration(bucketWidths[w]*bucketsPerWindow) * time.Millisecond
		}
	}
	return 0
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
	return &Note{Subject: noSubject,
		Text:   fmt.Sprintf("this node's memory is full, so it forgets a subject about %s after the subject's last payment; a rule looks back %s and may see too few payments", remembered, needed),
		TextZH: fmt.Sprintf("本节点内存已满，主体在最后一笔交易约 %s 后即被遗忘，而规则需回看 %s：按交易计数的规则可能偏低", remembered, needed)}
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

// countRetention returns how long an idle subject's counters are remembered.
func (d *VelocityCounters) countRetention(now time.Time) time.Duration {
	fullSets, sampledSets := 0, 0
	for setIndex := uint64(0); setIndex < d.sets; setIndex += max(1, d.sets/numSampledSets) {
		usedSlots := 0
		for i := setIndex * slotsPerSet; i < (setIndex+1)*slotsPerSet; i++ {
			if atomic.LoadUint64(&d.slots[i].hash) != 0 {
				usedSlots++
			}
		}
		if sampledSets++; usedSlots == slotsPerSet {
			fullSets++
		}
	}
	if fullSets*100 < sampledSets*minFullPercent {
		return maxRetention
	}
	return d.Retention(now)
}

// usualAmountRetention returns how long an idle subject's usual amounts are remembered. It takes the
// median age of the entries that are next in line for eviction.
func (d *VelocityCounters) usualAmountRetention(now time.Time) time.Duration {
	table := d.habits.current.Load()
	if table == nil {
		return d.countRetention(now)
	}
	var ages []int64
	sampled := 0
	for setIndex := 0; setIndex < len(table.sets); setIndex += max(1, len(table.sets)/numSampledSets) {
		sampled++
		if nextEvicted, full := table.sets[setIndex].nextToEvict(now.UnixMilli()); full {
			ages = append(ages, now.UnixMilli()-nextEvicted.lastPaymentMillis())
		}
	}
	if len(table.sets) < d.habits.limit || len(ages)*100 < sampled*minFullPercent {
		return maxRetention
	}
	slices.Sort(ages)
	return time.Duration(ages[len(ages)/2]) * time.Millisecond
}

// nextToEvict returns the entry with the lowest rank, which is evicted next. full is false if the set
// has a free or expired entry.
func (s *habitSet) nextToEvict(now int64) (e habitEntry, full bool) {
	for i := range s.hashes {
		candidate := habitEntry{atomic.LoadUint64(&s.hashes[i]), atomic.LoadUint64(&s.states[i]), 0}
		if candidate.hash == 0 || now-candidate.lastPaymentMillis() > IdleMillis {
			return e, false
		}
		if i == 0 || candidate.rank() < e.rank() {
			e = candidate
		}
	}
	return e, true
}

// VelocityCounters returns the checker's payment counters, or nil if it has none.
func (c *Checker) VelocityCounters() *VelocityCounters { return c.config.Dynamics }
