package declared

import (
	"maps"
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

// Counter is a declared counter at one node. It is safe for concurrent use.
type Counter struct {
	ID uint64

	store         atomic.Pointer[Store]
	stage         atomic.Int32
	countingSince atomic.Int64
	filledAt      atomic.Int64
	lacksNode     atomic.Bool

	// These are only for a counter of [Registry.Borrow].

	// MayHaveCounted says that the store may have had the current record, although it no longer knows.
	MayHaveCounted bool
	// CompleteSince keeps a record from extending the history beyond a gap.
	CompleteSince int64
}

// Store returns the contents.
func (c *Counter) Store() *Store { return c.store.Load() }

// SetStore replaces the contents.
func (c *Counter) SetStore(s *Store) { c.store.Store(s) }

// Clear empties the counter, and stops it from counting.
func (c *Counter) Clear() {
	c.SetCountingSince(0)
	c.SetLacksNode(false)
	c.SetStore(NewStore(c.Store().shape))
}

// Stage returns the stage.
func (c *Counter) Stage() Stage { return Stage(c.stage.Load()) }

// SetStage sets the stage. The rules notice it at the next check.Checker.RefreshRules.
func (c *Counter) SetStage(s Stage) { c.stage.Store(int32(s)) }

// CountingSince returns the time from which checks read and change the counter, or 0 if they do not.
func (c *Counter) CountingSince() int64 { return c.countingSince.Load() }

// SetCountingSince starts or stops counting.
func (c *Counter) SetCountingSince(at int64) { c.countingSince.Store(at) }

// StartLead is how far ahead a fill sets [Counter.CountingSince], so that every check of that time sees it.
const StartLead = 10

// IsLeftToReplay reports whether an event precedes the start of live counting, and the replay of that gap is still
// to come. Counting it both ways would be wrong for a very busy subject, whose recent payments are soon displaced.
func IsLeftToReplay(seen, now, liveSince int64) bool {
	return seen < liveSince && liveSince-StartLead <= now && now < liveSince+3*second
}

// FilledAt returns when the rules stopped waiting for the counter, or 0.
func (c *Counter) FilledAt() int64 { return c.filledAt.Load() }

// SetFilledAt sets the result of FilledAt.
func (c *Counter) SetFilledAt(at int64) { c.filledAt.Store(at) }

// LacksNode reports whether the counter may lack payments of a sibling that is down.
func (c *Counter) LacksNode() bool { return c.lacksNode.Load() }

// SetLacksNode sets the result of LacksNode.
func (c *Counter) SetLacksNode(lacks bool) { c.lacksNode.Store(lacks) }

// Series says what a node has of some built-in counters; see [rules.History]. Nodes save it.
type Series struct {
	Since    int64 // the time from which it has all stored payments
	FilledAt int64
}

// Registry holds the declared counters of a node, and knows which built-in ones are filled. It is safe for concurrent
// use. Until [Registry.Manage] is called, all counters are filled from the start, as in a backtest.
type Registry struct {
	recentBytes int64

	mu       sync.Mutex // for changes
	counters atomic.Pointer[map[uint64]*Counter]
	series   atomic.Pointer[map[string]Series] // nil if all are filled
	stageOf  atomic.Pointer[func(id uint64) Stage]
	keys     atomic.Uint64
}

// NewRegistry returns a registry whose counters share recentBytes for recognizing recent payments.
func NewRegistry(recentBytes int64) *Registry {
	r := &Registry{recentBytes: recentBytes}
	r.counters.Store(&map[uint64]*Counter{})
	return r
}

// Manage makes new counters begin without counting, at the stage that stageOf returns.
func (r *Registry) Manage(stageOf func(id uint64) Stage) { r.stageOf.Store(&stageOf) }

// All returns the counters by ID. The caller must not change the map.
func (r *Registry) All() map[uint64]*Counter { return *r.counters.Load() }

// Bytes returns the sum of [Store.Bytes].
func (r *Registry) Bytes() (bytes int64) {
	for _, c := range r.All() {
		bytes += c.Store().Bytes()
	}
	return bytes
}

// Find returns a counter, or nil.
func (r *Registry) Find(id uint64) *Counter { return r.All()[id] }

// Get returns the counter of a definition, which it creates if necessary.
func (r *Registry) Get(definition *rules.Counter) *Counter {
	if c := r.Find(definition.ID); c != nil {
		return c
	}
	return r.Add(definition.ID, NewStore(definition.CounterShape))
}

// Add adds a counter with these contents, unless it exists.
func (r *Registry) Add(id uint64, s *Store) (c *Counter) {
	r.change(func(all map[uint64]*Counter) {
		if c = all[id]; c != nil {
			return
		}
		c = &Counter{ID: id}
		all[id] = c
		c.SetStore(s)
		if stageOf := r.stageOf.Load(); stageOf != nil {
			c.SetStage((*stageOf)(id))
		} else {
			c.SetCountingSince(1)
		}
	})
	return c
}

// Remove drops a counter.
func (r *Registry) Remove(id uint64) { r.change(func(all map[uint64]*Counter) { delete(all, id) }) }

func (r *Registry) change(edit func(map[uint64]*Counter)) {
	r.mu.Lock()
	defer r.mu.Unlock()
	all := maps.Clone(r.All())
	edit(all)
	r.counters.Store(&all)
	r.ShareMemory()
}

// ShareMemory gives each counter an equal part of the memory for recent payments.
func (r *Registry) ShareMemory() {
	all := r.All()
	for _, c := range all {
		c.Store().SetRecentBytes(r.recentBytes / int64(len(all)))
	}
}

// Borrow adds a counter that shares the store of another registry's counter, and has its own switches.
func (r *Registry) Borrow(c *Counter) *Counter {
	borrowed := &Counter{ID: c.ID}
	borrowed.SetStore(c.Store())
	all := maps.Clone(r.All())
	all[c.ID] = borrowed
	r.counters.Store(&all)
	return borrowed
}

// SetSeries says which built-in counters are filled. The caller must not change the map afterwards.
func (r *Registry) SetSeries(series map[string]Series) { r.series.Store(&series) }

// FilledAt reports whether a rule that reads a history can be in force, and since when. That time may be 0.
func (r *Registry) FilledAt(h rules.History, now int64) (at int64, isFilled bool) {
	if h.Counter == nil {
		all := r.series.Load()
		if all == nil {
			return 0, true
		}
		series, isCounted := (*all)[h.Series]
		return series.FilledAt, isCounted && series.Since <= now-h.Reach
	}
	stage := Ready
	if c := r.Find(h.Counter.ID); c != nil {
		at, stage = c.FilledAt(), c.Stage()
	} else if stageOf := r.stageOf.Load(); stageOf != nil {
		stage = (*stageOf)(h.Counter.ID)
	}
	return at, stage == Ready || stage == Behind
}

// UniquePayment returns an [Event.Payment] for a payment that has neither a transaction id nor a decision.
func (r *Registry) UniquePayment(now int64) uint64 { return Key(r.keys.Add(1), uint64(now)) }
