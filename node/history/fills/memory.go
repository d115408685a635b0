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
	unwanted   rank = iota // no rule set declares it
	unenforced             // no rule that reads it changes the advice
	ofHub
	ofOwn
)

func rankOf(programs check.RulePrograms, id uint64) rank {
	isEnforced := func(program *rules.Program) bool {
		readsIt := func(h rules.History) bool { return h.Counter != nil && h.Counter.ID == id }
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
	bytes     int64
	rank      rank
	isFilling bool
}

// measure returns the counters in the order in which they must give way.
func (k *Keeper) measure() (list []measured, total int64) {
	for _, c := range k.list() {
		m := measured{counter: c, bytes: c.Store().Bytes(), isFilling: c.Stage() == check.CounterFilling}
		k.mu.Lock()
		m.rank = c.rank
		k.mu.Unlock()
		if m.bytes > 0 {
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

// fitMemory drops counters until the rest fit. A new counter never displaces one in use. The counters of own rules
// shrink instead, and keep an upper bound of what they lose.
func (k *Keeper) fitMemory() {
	k.fitting.Lock()
	defer k.fitting.Unlock()
	list, total := k.measure()
	if k.isStarting.Load() {
		return
	}
	// Leave some room, or the next payments would cause another sweep.
	target := k.budget - k.budget/16
	if total <= k.budget {
		k.retryDropped(target - total)
		return
	}
	for _, m := range list {
		if !m.isFilling {
			m.Store().Sweep(k.now())
		}
	}
	list, total = k.measure()
	for ; total > target && len(list) > 0 && (list[0].isFilling || list[0].rank < ofOwn); list = list[1:] {
		k.drop(list[0], total)
		if total -= list[0].bytes; list[0].isFilling && total <= k.budget {
			return
		}
	}
	if total <= target {
		return
	}
	k.env.Log.Warn("the counters of own rules have outgrown their memory, so payments near a limit get step_up; raise dynamics.bytes in node.yaml", "needed", check.BytesForDeclared(2*total))
	for _, m := range list {
		m.Store().Shrink(int64(float64(m.bytes)/float64(total)*float64(k.budget)*3/4), k.now())
	}
}

func (k *Keeper) drop(m measured, total int64) {
	k.mu.Lock()
	whole := 2 * m.bytes // a counter in use may go on growing
	if m.isFilling {
		whole = m.bytes * 125 / int64(max(10, m.percent.Load()))
	}
	needed := check.BytesForDeclared(total - m.bytes + whole)
	m.until, m.followed, m.excess = nil, nil, &excess{bytes: whole, neededBytes: needed, droppedAt: k.now()}
	m.SetStage(check.CounterTooLarge)
	m.SetFilledAt(0)
	m.Clear()
	m.percent.Store(0)
	k.registry.ShareMemory()
	name := m.name()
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
		if c.Stage() != check.CounterTooLarge || c.rank == unwanted || !c.isDue() || freeBytes <= 0 {
			continue
		}
		pause := min(max(c.definition.Window.Millis/8, minRefillPause), maxRefillPause)
		mayFit := c.excess.bytes <= freeBytes || k.now()-c.excess.droppedAt >= pause
		if mayFit && (best == nil || c.rank > best.rank) {
			best = c
		}
	}
	if best != nil {
		best.SetStage(check.CounterFilling)
	}
}
