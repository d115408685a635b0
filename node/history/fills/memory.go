package fills

import (
	"cmp"
	"slices"

	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/rules"
)

// rank orders counters by how much their loss would cost.
type rank int

const (
	unwanted   rank = iota // no rule set needs it
	unenforced             // no rule that reads it changes the advice
	ofHub
	ofOwn
)

func rankOf(programs check.RulePrograms, id uint64) rank {
	isEnforced := func(program *rules.Program) bool {
		readsIt := func(c *rules.Counter) bool { return c.ID == id }
		return program != nil && slices.ContainsFunc(program.RulesReading(readsIt), func(r *rules.Rule) bool { return r.Mode == rules.On })
	}
	switch {
	case slices.ContainsFunc(programs.Own, isEnforced):
		return ofOwn
	case slices.ContainsFunc(programs.Network, isEnforced):
		return ofHub
	}
	return unenforced
}

// excess describes a counter that was dropped.
type excess struct {
	bytes       int64 // its estimated size
	neededBytes int64 // the dynamics.bytes for all counters
	droppedAt   int64
}

// A dropped counter may fit once other payments are in its window. Only a fill can tell, so that is tried after an
// eighth of the window, within these limits.
const minRefillPause, maxRefillPause = day / 144, day

// measured is a counter with its size.
type measured struct {
	*counter
	store     *check.CounterStore
	bytes     int64
	rank      rank
	isFilling bool
}

// measure returns the counters in the order in which they must give way.
func (k *Keeper) measure() (list []measured, total int64) {
	for _, c := range k.list() {
		k.mu.Lock()
		m := measured{counter: c, store: cmp.Or(c.Store(), c.pending), rank: c.rank, isFilling: c.Stage() == check.CounterFilling}
		k.mu.Unlock()
		if m.store != nil {
			m.bytes = m.store.Bytes()
			list, total = append(list, m), total+m.bytes
		}
	}
	isInUse := func(m measured) int {
		if m.isFilling {
			return 0
		}
		return 1
	}
	slices.SortFunc(list, func(a, b measured) int {
		return cmp.Or(cmp.Compare(isInUse(a), isInUse(b)), cmp.Compare(a.rank, b.rank), cmp.Compare(b.bytes, a.bytes))
	})
	return list, total
}

// fitMemory makes the counters fit. Habits give up what exceeds their own memory. Then declared counters are dropped,
// and a new one never displaces one in use. Built-in counters and those of own rules shrink instead, and keep an upper
// bound of what they lose.
func (k *Keeper) fitMemory() {
	k.fitting.Lock()
	defer k.fitting.Unlock()
	list, total := k.measure()
	room, habitRoom := k.velocity.Room()
	_, habitBytes := storesOf(list, isHabit)
	// Leave some room, or the next payments would cause another sweep.
	target := room - room/16
	if counts := total - habitBytes; k.isStarting.Load() {
		return
	} else if counts <= room && total <= room+habitRoom {
		k.retryDropped(target - counts)
		return
	}
	for _, m := range list {
		if m.Store() != nil {
			m.store.Sweep(k.now())
		}
	}
	list, total = k.measure()
	habits, habitBytes := storesOf(list, isHabit)
	total = k.dropDeclared(slices.DeleteFunc(list, isHabit), total-habitBytes, room, target)
	check.Shrink(habits, (habitRoom+max(0, room-total))*15/16, k.now())
	if total <= target {
		return
	}
	list, _ = k.measure()
	if slices.ContainsFunc(list, func(m measured) bool { return !m.IsBuiltIn && m.rank == ofOwn }) {
		k.env.Log.Warn("the counters of own rules have outgrown their memory, so payments near a limit get step_up; raise dynamics.bytes in node.yaml", "needed", check.BytesFor(2*total))
	}
	shrinking, bytes := storesOf(list, func(m measured) bool { return !isHabit(m) && (m.IsBuiltIn || m.rank == ofOwn) })
	check.Shrink(shrinking, max(room/4, room*3/4-(total-bytes)), k.now())
}

func isHabit(m measured) bool { return m.Only.IsAboutHabit() }

func storesOf(list []measured, test func(measured) bool) (stores []*check.CounterStore, bytes int64) {
	for _, m := range list {
		if test(m) {
			stores, bytes = append(stores, m.store), bytes+m.bytes
		}
	}
	return stores, bytes
}

// dropDeclared returns the bytes that are left. The hub's counters keep half of the room, however the built-in ones grow.
func (k *Keeper) dropDeclared(list []measured, total, room, target int64) int64 {
	_, builtIn := storesOf(list, func(m measured) bool { return m.IsBuiltIn })
	if total <= room {
		return min(total, target)
	}
	for _, m := range list {
		mayGo := m.isFilling || m.rank < ofHub || m.rank == ofHub && total-builtIn > room/2
		if total <= target || m.IsBuiltIn || m.bytes == 0 || !mayGo {
			continue
		}
		k.drop(m, total)
		if total -= m.bytes; m.isFilling && total <= room {
			return min(total, target)
		}
	}
	return total
}

func (k *Keeper) drop(m measured, total int64) {
	k.mu.Lock()
	whole := 2 * m.bytes // a counter in use may go on growing
	if m.isFilling {
		whole = m.bytes * 125 / int64(max(10, m.percent.Load()))
	}
	needed := check.BytesFor(total - m.bytes + whole)
	m.pending, m.hasFile, m.excess = nil, false, &excess{bytes: whole, neededBytes: needed, droppedAt: k.now()}
	m.SetStage(check.CounterTooLarge)
	m.FilledAt.Store(0)
	m.HasGap.Store(false)
	k.velocity.Registry().SetStore(m.Counter, nil)
	m.percent.Store(0)
	name := m.name
	k.mu.Unlock()
	// The alarm itself has no figure, because other institutions can read it.
	k.env.Log.Warn("a declared counter does not fit into memory, so its rules are not in force; raise dynamics.bytes in node.yaml", "counter", name, "needed", needed)
	k.refreshRules()
}

// retryDropped fills the most important dropped counter that may fit by now. Two fills could displace each other.
func (k *Keeper) retryDropped(freeBytes int64) {
	k.mu.Lock()
	defer k.mu.Unlock()
	var best *counter
	for _, c := range k.counters {
		if c.Stage() == check.CounterFilling {
			return
		}
		if c.Stage() != check.CounterTooLarge || c.rank == unwanted || c.isBusy || freeBytes <= 0 {
			continue
		}
		pause := min(max(c.Window.Millis/8, minRefillPause), maxRefillPause)
		mayFit := c.excess.bytes <= freeBytes || k.now()-c.excess.droppedAt >= pause
		if mayFit && (best == nil || c.rank > best.rank) {
			best = c
		}
	}
	if best != nil {
		best.SetStage(check.CounterFilling)
	}
}
