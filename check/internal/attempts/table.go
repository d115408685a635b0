package attempts

import (
	"cmp"
	"io"
	"slices"
	"sync"

	"github.com/risknet/risknet/check/countlog"
	"github.com/risknet/risknet/check/internal/checkpoint"
	"github.com/risknet/risknet/check/internal/lists"
	"github.com/risknet/risknet/internal/sys/prefetch"
)

const (
	// BytesPerPayment is about the memory of an attempt in a [Table].
	BytesPerPayment = 100
	// maxPerOrder bounds the work for a transaction id that many shops use.
	maxPerOrder = 64
)

// Table holds the attempts that can be repeated, by order. If it is full, it drops the oldest. It is safe for concurrent use.
type Table struct {
	shards    [checkpoint.Shards]shard
	maxOrders int // of a shard
	turns     [turnLocks]sync.Mutex
}

type shard struct {
	mu        sync.Mutex
	lostUntil int64 // the attempts up to this time were dropped for lack of memory
	orders    lists.Table[Attempt]
}

// NewTable returns a table that can grow to about this many payments.
func NewTable(payments int) *Table {
	t, memory := &Table{maxOrders: max(16, payments/checkpoint.Shards*4/3)}, new(lists.Memory)
	for i := range t.shards {
		t.shards[i].orders.Memory = memory
	}
	return t
}

func (t *Table) lock(order uint64) *shard {
	sh := &t.shards[order%checkpoint.Shards]
	sh.mu.Lock()
	return sh
}

// Warm adds the memory that the search for an order will read.
func (t *Table) Warm(order uint64, lines *prefetch.List) {
	sh := t.lock(order)
	sh.orders.WarmHead(order, lines)
	prefetch.Add(lines, &t.turns[turnLockOf(order)])
	sh.mu.Unlock()
}

// Identify replaces c.Hash by the hash of the check's attempt, and returns that attempt if it is known.
func (t *Table) Identify(c *Check, lines *prefetch.List) Attempt {
	sh := t.lock(c.Order)
	defer sh.mu.Unlock()
	sh.orders.WarmList(c.Order, lines)
	m := matchAll(sh.orders.Get(c.Order), c, c.Now)
	return m.identify(c)
}

// Recall is like Identify for a stored answer, whose time is c.Now.
func (t *Table) Recall(c *Check, hasFailed bool, now int64) Attempt {
	sh := t.lock(c.Order)
	defer sh.mu.Unlock()
	m := matchStored(sh.orders.Get(c.Order), *c, hasFailed, now)
	return m.identify(c)
}

// Put adds a version of an attempt. Repeating that changes nothing.
func (t *Table) Put(order uint64, a *Attempt, now int64) {
	sh := t.lock(order)
	defer sh.mu.Unlock()
	list := sh.orders.Get(order)
	for i := range list {
		if list[i].Hash == a.Hash && list[i].IsAliveAt(a.FirstAt()) {
			list[i].join(*a)
			return
		}
	}
	if len(list) >= maxPerOrder {
		slices.SortFunc(list, func(a, b Attempt) int { return cmp.Compare(a.Stamp, b.Stamp) })
		list[0] = *a
		return
	}
	if list == nil && sh.orders.Keys() >= t.maxOrders {
		sh.dropQuarter(now)
	}
	list = sh.orders.Extend(order, 1, pruneAt(now))
	list[len(list)-1] = *a
}

func pruneAt(now int64) lists.Pruner[Attempt] {
	return func(_ uint64, list []Attempt) []Attempt {
		return slices.DeleteFunc(list, func(a Attempt) bool { return now-a.FirstAt() > a.life() })
	}
}

// dropQuarter drops the oldest orders, and those that a wrong clock has dated.
func (sh *shard) dropQuarter(now int64) {
	const samples = 64
	times := make([]int64, 0, samples)
	for _, list := range sh.orders.All() {
		if times = append(times, list[len(list)-1].FirstAt()); len(times) == samples {
			break
		}
	}
	slices.Sort(times)
	if len(times) > 0 {
		sh.lostUntil = min(now, times[len(times)/4])
	}
	sh.orders.Prune(func(_ uint64, list []Attempt) []Attempt {
		return slices.DeleteFunc(list, func(a Attempt) bool { return a.FirstAt() <= sh.lostUntil || !a.IsAliveAt(now) })
	})
}

// Sweep deletes the attempts that can no longer be repeated.
func (t *Table) Sweep(now int64) {
	for i := range t.shards {
		sh := t.lock(uint64(i))
		sh.orders.Prune(pruneAt(now))
		sh.mu.Unlock()
	}
}

// Retention returns for how many milliseconds back the table has all attempts. It is at most a day.
func (t *Table) Retention(now int64) int64 {
	retention := day
	for i := range t.shards {
		sh := t.lock(uint64(i))
		retention = min(retention, max(0, now-sh.lostUntil))
		sh.mu.Unlock()
	}
	return retention
}

// Write writes a checkpoint while checks go on. The table must have the records before the positions.
func (t *Table) Write(w io.Writer, positions countlog.Positions) error {
	return checkpoint.Write(w, positions, func(data []byte, i int) ([]byte, error) {
		sh := t.lock(uint64(i))
		defer sh.mu.Unlock()
		return sh.orders.Append(data), nil
	})
}

// Load adds the attempts of a checkpoint, and returns its positions.
func (t *Table) Load(r io.Reader, now int64) (positions countlog.Positions, err error) {
	err = checkpoint.Read(r, &positions, func(data []byte, i int, _ byte) bool {
		var saved lists.Table[Attempt]
		if !saved.Read(&data) {
			return false
		}
		sh := t.lock(uint64(i))
		saved.Memory = sh.orders.Memory
		saved, sh.orders = sh.orders, saved
		sh.mu.Unlock()
		for order, list := range saved.All() { // those that have arrived since the start
			for j := range list {
				t.Put(order, &list[j], now)
			}
		}
		return true
	})
	return positions, err
}
