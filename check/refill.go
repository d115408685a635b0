package check

import (
	"context"
	"math"
	"time"

	"github.com/risknet/risknet/check/countlog"
	"github.com/risknet/risknet/check/internal/attempts"
	"github.com/risknet/risknet/check/internal/counters"
	"github.com/risknet/risknet/check/internal/legacy"
	"github.com/risknet/risknet/internal/sys/prefetch"
	"github.com/risknet/risknet/rules"
)

// Refill prepares new contents for some counters of a node, while that node goes on answering. They begin as a
// checkpoint, or empty. Pass its Checker any stored decisions that precede the log, as for [Checker.NewRecounter].
type Refill struct {
	*Checker
	// Now is the time that the replay of decisions has reached.
	Now int64

	live           *Checker
	skipped        map[uint64]bool
	convertedUntil int64
}

// NewRefill returns a refill without counters.
func (c *Checker) NewRefill() *Refill {
	live, r := c.config.Dynamics, &Refill{live: c, skipped: map[uint64]bool{}}
	empty := NewVelocityCounters(0, 0, min(live.bytes, maxRecountBytes))
	empty.refilled, empty.registry = r, counters.NewRegistry(math.MaxInt64)
	empty.registry.Manage(func(uint64) CounterStage { return CounterReady })
	r.Checker = c.newRecounter(empty, func() time.Time { return time.UnixMilli(r.Now) }, &rules.NeededFacts{}, 0)
	return r
}

// NewLiveRefill returns a refill that adds decisions to the node's own contents, and so needs no [Refill.GoLive]. These
// were converted from old files, which end at a time.
func (c *Checker) NewLiveRefill(convertedUntil int64) *Refill {
	r := c.NewRefill()
	r.config.Dynamics.payments, r.convertedUntil = c.config.Dynamics.payments, convertedUntil
	return r
}

// Add adds a counter with the contents that it begins with.
func (r *Refill) Add(definition *rules.Counter, s *CounterStore) {
	registry := r.config.Dynamics.registry
	registry.SetStore(registry.Get(definition), s)
	r.Needed().Merge(&rules.NeededFacts{Counters: []*rules.Counter{definition}})
	for _, c := range registry.All() {
		c.Store().SetRecentBytes(r.live.config.Dynamics.registry.RecentBytes())
	}
}

// Enable lets a counter get the next decisions, or not.
func (r *Refill) Enable(id uint64, isEnabled bool) { r.skipped[id] = !isEnabled }

// Remove stops filling a counter.
func (r *Refill) Remove(id uint64) {
	if registry := r.config.Dynamics.registry; registry.Find(id) != nil {
		registry.SetStore(registry.Find(id), nil)
	}
}

// Needed returns the facts that the refill counts.
func (r *Refill) Needed() *rules.NeededFacts { return &r.Load().rules.periods[0].neededFacts }

// SetCompleteSince sets the end of the last period whose decisions were deleted, or not stored.
func (r *Refill) SetCompleteSince(at int64) { r.config.Dynamics.completeSince = at }

// CompleteSince returns that time.
func (r *Refill) CompleteSince() int64 { return r.config.Dynamics.completeSince }

// keepAttempt tells the node of a payment that it may have forgotten, so that its next check counts once.
func (r *Refill) keepAttempt(order uint64, a *attempts.Attempt) {
	if now := r.live.config.Now().UnixMilli(); a.IsAliveAt(now) {
		r.live.config.Dynamics.payments.Put(order, a, now)
	}
}

// OldFiles are the files in which releases up to v0.10.0 have saved the built-in counters.
type OldFiles = legacy.Files

// FindOldFiles lists them.
var FindOldFiles = legacy.Find

// Convert returns the contents of some built-in counters, by ID, and takes the payments of the last day. The present is
// between two times.
func (r *Refill) Convert(ctx context.Context, files *OldFiles, definitions []*rules.Counter, earliest, latest int64) (map[uint64]*CounterStore, error) {
	r.convertedUntil = files.Until
	return files.Convert(ctx, definitions, earliest, latest, func(order uint64, a *attempts.Attempt) {
		r.config.Dynamics.payments.Put(order, a, a.FirstAt())
		r.keepAttempt(order, a)
	})
}

// isConverted reports whether the old files have a stored check already, with what has followed it.
func (r *Refill) isConverted(c attempts.Check, lines *prefetch.List) bool {
	if r == nil || c.Now > r.convertedUntil {
		return false
	}
	c.IsLater = true
	a := r.config.Dynamics.payments.Identify(&c, lines)
	return a.Has(attempts.Converted) && a.FirstAt() <= c.Now
}

// maxPausedBytes of the log are replayed in about a millisecond.
const maxPausedBytes = 64 << 10

// GoLive replays the log into the contents, and gives them to the node's counters. Only the last records are replayed
// while checks wait. accept is called for each counter at that moment, so it must be quick.
func (r *Refill) GoLive(ctx context.Context, accept func(c *Counter, hasGap bool) bool) error {
	live, all := r.live.config.Dynamics, r.config.Dynamics.registry
	w, q, from := r.borrowWorkspace(), new(Query), live.log.Ends()
	defer w.giveBack()
	r.SetCompleteSince(0)
	starts := map[*Counter]countlog.Positions{}
	for _, c := range all.All() {
		if c.Store() != nil {
			starts[c] = c.Store().Positions()
			for run := range from {
				from[run] = min(from[run], starts[c][run])
			}
		}
	}
	onGap := func(end countlog.Position) {
		for c, start := range starts {
			c.HasGap.Store(c.HasGap.Load() || start[end.Run] < end.Offset)
		}
	}
	replay := func() {
		now := max(r.live.config.Now().UnixMilli(), r.live.Load().Time)
		live.log.Replay(from, onGap, func(at countlog.Position, frame countlog.Frame) bool {
			if w.decodeRecord(q, at, frame, now) {
				w.applyDecoded(q)
			}
			return ctx.Err() == nil
		})
	}
	for passes := 0; passes < 100 && live.log.Ends().BytesAfter(from) > maxPausedBytes; passes++ {
		replay()
	}
	live.registry.Gate.Lock()
	defer live.registry.Gate.Unlock()
	if replay(); ctx.Err() != nil {
		return ctx.Err()
	}
	for c := range starts {
		if target := live.registry.Find(c.ID); target != nil && accept(target, c.HasGap.Load()) {
			c.Store().KeepHistory(target.Store())
			live.registry.SetStore(target, c.Store())
		}
	}
	return nil
}
