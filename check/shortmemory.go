package check

import (
	"sync"
	"time"

	"github.com/risknet/risknet/check/internal/counters"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/rules"
)

// MemoryShortage says what the node has evicted, although an active rule still needs it.
type MemoryShortage struct {
	LacksCounts bool
	// Habits is roughly how long an idle customer's habit is remembered. It is zero if that is long enough.
	Habits time.Duration
}

// FindMemoryShortage describes the built-in counters. A declared one has its own alarm.
func (c *Checker) FindMemoryShortage() (shortage MemoryShortage) {
	now := c.config.Now().UnixMilli()
	for counter, store := range c.config.Dynamics.builtIns() {
		switch lostUntil := store.LostUntil(); {
		case lostUntil < max(counter.Window.Start(now), now-counter.Reach()):
		case counter.Only == rules.Usual:
			shortage.Habits = time.Duration(max(1, now-lostUntil)) * time.Millisecond
		default:
			shortage.LacksCounts = true
		}
	}
	return shortage
}

// Shrink evicts subjects from some counters, until they take about the given bytes together.
func Shrink(stores []*counters.Store, bytes, now int64) {
	total := int64(0)
	for _, s := range stores {
		total += s.Bytes()
	}
	for i := 0; i < len(stores) && total > bytes; i++ {
		stores[i].Shrink(int64(float64(stores[i].Bytes())/float64(total)*float64(bytes)), now)
	}
}

// FitMemory keeps the counters of a recounter within their memory. A node has more to weigh, and does that itself.
func (c *Checker) FitMemory() {
	d := c.config.Dynamics
	var stores []*counters.Store
	total := int64(0)
	for _, counter := range d.registry.All() {
		stores, total = append(stores, counter.Store()), total+counter.Store().Bytes()
	}
	if total > d.room {
		Shrink(stores, d.room*3/4, c.config.Now().UnixMilli())
	}
}

// fullMemoryNote is added to each answer whose counts may be too low for lack of memory.
var fullMemoryNote = sync.OnceValue(func() *Note {
	return newCounterNote(i18n.Both("this node or another of the institution's nodes recently ran out of memory for velocity counters and dropped payments, so rules may count too few payments"))
})
