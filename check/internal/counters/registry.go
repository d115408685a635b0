package counters

import (
	"cmp"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/risknet/risknet/rules"
)

// Stage says what a counter means for the rules that read it.
type Stage int32

// The stages.
const (
	Ready    Stage = iota
	Filling        // its rules wait
	Behind         // its rules are in force, but it lacks payments, so a check that reads a limit is stale
	TooLarge       // it is empty, and its rules wait
)

// Counter is a counter at one node. It is safe for concurrent use.
type Counter struct {
	*rules.Counter

	// FilledAt is when the rules stopped waiting for the counter, or 0.
	FilledAt atomic.Int64
	// LacksNode says that the counter may lack payments of a sibling that is down.
	LacksNode atomic.Bool
	// HasGap says that the log has lacked records that the store needed.
	HasGap atomic.Bool

	declared atomic.Pointer[rules.Counter]
	store    atomic.Pointer[Store]
	stage    atomic.Int32
}

// Store returns the contents, or nil while the counter does not count.
func (c *Counter) Store() *Store { return c.store.Load() }

// Declared returns the definition in the newest set. Its own facts may have other words than at first.
func (c *Counter) Declared() *rules.Counter { return cmp.Or(c.declared.Load(), c.Counter) }

// Redeclare sets that definition.
func (c *Counter) Redeclare(definition *rules.Counter) { c.declared.Store(definition) }

// Stage returns the stage.
func (c *Counter) Stage() Stage { return Stage(c.stage.Load()) }

// SetStage sets the stage. The rules notice it at the next check.Checker.RefreshRules.
func (c *Counter) SetStage(s Stage) { c.stage.Store(int32(s)) }

// Registry holds the counters of a node. It is safe for concurrent use. Until [Registry.Manage] is called, all counters
// count and are filled from the start, as in a backtest.
type Registry struct {
	// Gate is read-locked from before a record enters the log until it is applied. So whoever locks it finds exactly the
	// log's records in all counters that have a store.
	Gate sync.RWMutex
	// Receiving is locked while a sibling's records are applied, so that each run keeps its order.
	Receiving sync.Mutex

	recentBytes int64

	mu       sync.Mutex // for changes
	counters atomic.Pointer[[]*Counter]
	stageOf  atomic.Pointer[func(id uint64) Stage]
}

// NewRegistry returns a registry whose counters share recentBytes for recognizing recent payments.
func NewRegistry(recentBytes int64) *Registry {
	r := &Registry{recentBytes: recentBytes}
	r.counters.Store(&[]*Counter{})
	return r
}

// Manage makes new counters begin without a store, at the stage that stageOf returns.
func (r *Registry) Manage(stageOf func(id uint64) Stage) { r.stageOf.Store(&stageOf) }

// Version returns the counters, sorted by ID. The pointer changes with any counter's store.
func (r *Registry) Version() *[]*Counter { return r.counters.Load() }

// All returns the counters, sorted by ID. The caller must not change the list.
func (r *Registry) All() []*Counter { return *r.Version() }

func search(all []*Counter, id uint64) (int, bool) {
	return slices.BinarySearchFunc(all, id, func(c *Counter, id uint64) int { return cmp.Compare(c.ID, id) })
}

// Find returns a counter, or nil.
func (r *Registry) Find(id uint64) *Counter {
	all := r.All()
	if i, isFound := search(all, id); isFound {
		return all[i]
	}
	return nil
}

// BytesOf returns the memory of a counter's contents, or 0 if it has none.
func (r *Registry) BytesOf(id uint64) int64 {
	if c := r.Find(id); c != nil {
		if s := c.Store(); s != nil {
			return s.Bytes()
		}
	}
	return 0
}

// Get returns the counter of a definition, which it creates if necessary.
func (r *Registry) Get(definition *rules.Counter) (c *Counter) {
	if c = r.Find(definition.ID); c != nil {
		return c
	}
	r.change(func(all []*Counter) []*Counter {
		i, isFound := search(all, definition.ID)
		if isFound {
			c = all[i]
			return all
		}
		c = &Counter{Counter: definition}
		if stageOf := r.stageOf.Load(); stageOf != nil {
			c.SetStage((*stageOf)(c.ID))
		} else {
			c.store.Store(NewStore(c.CounterShape))
		}
		return slices.Insert(all, i, c)
	})
	return c
}

// SetStore replaces the contents of a counter. With nil, it stops counting.
func (r *Registry) SetStore(c *Counter, s *Store) {
	r.change(func(all []*Counter) []*Counter {
		c.store.Store(s)
		return all
	})
}

// Remove drops a counter.
func (r *Registry) Remove(c *Counter) {
	r.change(func(all []*Counter) []*Counter {
		return slices.DeleteFunc(all, func(other *Counter) bool { return other == c })
	})
}

func (r *Registry) change(edit func([]*Counter) []*Counter) {
	r.mu.Lock()
	defer r.mu.Unlock()
	all := edit(slices.Clone(r.All()))
	r.counters.Store(&all)
	for _, c := range all {
		if s := c.Store(); s != nil {
			s.SetRecentBytes(r.RecentBytes())
		}
	}
}

// RecentBytes returns each counter's part of the memory for recent payments. Signs and setbacks need little.
func (r *Registry) RecentBytes() int64 {
	shares := int64(0)
	for _, c := range r.All() {
		if c.Only <= rules.Usual {
			shares++
		}
	}
	return r.recentBytes / max(1, shares)
}

// FilledAt reports whether a rule that reads a counter can be in force, and since when. That time may be 0.
func (r *Registry) FilledAt(id uint64) (at int64, isFilled bool) {
	stage := Ready
	if c := r.Find(id); c != nil {
		at, stage = c.FilledAt.Load(), c.Stage()
	} else if stageOf := r.stageOf.Load(); stageOf != nil {
		stage = (*stageOf)(id)
	}
	return at, stage == Ready || stage == Behind
}
