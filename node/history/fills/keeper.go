package fills

import (
	"context"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/check/countlog"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/node/history/trials"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
)

const (
	stepInterval = time.Second
	// startingInterval is short, because the node is not ready until its counters have caught up.
	startingInterval = 20 * time.Millisecond
	// retryPause follows a job that has failed.
	retryPause = 2 * time.Second
	// maxOfferWait is the time in which a sibling that has started begins to fill a counter.
	maxOfferWait = time.Minute

	day = int64(24 * time.Hour / time.Millisecond)
)

// Dependencies are the parts of a node that a running [Keeper] needs.
type Dependencies struct {
	Histories *trials.Service
	// HasRules reports whether a starting node has the hub's and the own rule set.
	HasRules func() bool
	// OnFilled is called after rules have taken effect.
	OnFilled func()
	// OnAllowed gets a query for each payment that a sibling has allowed.
	OnAllowed func(*check.Query)
	// WriteError returns an error while the disk is too full for saving.
	WriteError func() error
}

// Keeper keeps the counters of one node.
type Keeper struct {
	Dependencies
	env      *env.Env
	checker  *check.Checker
	velocity *check.VelocityCounters // nil if the node counts nothing
	log      *countlog.Log
	logBytes int64
	dir      string // empty if nothing is saved
	wake     chan struct{}
	jobs     sync.WaitGroup

	// isStarting is set until the node has its rules. Those were in force before, so they do not wait.
	isStarting  atomic.Bool
	wereFilled  []uint64      // the counters of these rules; nil if that is not known
	hasPayments chan struct{} // closed once the table of payments is loaded
	isRunning   atomic.Bool
	isFailing   atomic.Bool // see logSaveError
	saving      sync.Mutex
	fitting     sync.Mutex

	mu       sync.Mutex
	counters map[uint64]*counter
	payments saved
	manifest manifest
	written  []byte          // the manifest on disk
	oldFiles *check.OldFiles // nil unless they are still to be converted
	siblings map[risk.ID]*sibling

	isOwed, isOwedUnsaved bool // see owedPath
}

// counter is a counter that a rule set needs. Keeper.mu guards its fields.
type counter struct {
	*check.Counter
	name string // in the set in force
	rank rank
	saved
	// unloggedUntil is the time up to which it has the payments that earlier releases have checked.
	unloggedUntil int64

	hasFile      bool                // this process has yet to load it
	lacksOldFile bool                // no earlier release has left its contents
	pending      *check.CounterStore // the contents that a job is preparing
	isBusy       bool
	retryAt      time.Time
	percent      atomic.Uint32
	excess       *excess // nil unless it was too large, and has not been filled since
}

// Open opens the count log in dir. The checker must have no rules yet. The log takes about logBytes
// on disk.
func Open(e *env.Env, checker *check.Checker, dir string, logBytes int64) *Keeper {
	k := &Keeper{
		env: e, checker: checker, velocity: checker.VelocityCounters(), dir: dir, logBytes: logBytes,
		wake: make(chan struct{}, 1), hasPayments: make(chan struct{}), counters: map[uint64]*counter{},
	}
	if k.velocity == nil {
		k.removeUnused(logDir) // so that the next start knows that it lacks payments
		return k
	}
	if !e.Config.Dynamics.Persist {
		k.removeUnused("")
		k.dir = ""
	}
	k.isStarting.Store(true)
	k.openFiles()
	k.velocity.UseLog(k.log)
	k.velocity.Registry().Manage(k.firstStage)
	return k
}

// firstStage returns the stage of a counter that has no contents yet.
func (k *Keeper) firstStage(id uint64) check.CounterStage {
	if k.isStarting.Load() && (k.wereFilled == nil || slices.Contains(k.wereFilled, id)) {
		return check.CounterBehind
	}
	return check.CounterFilling
}

func (k *Keeper) now() int64 { return k.env.Now().UnixMilli() }

// trustedNow protects the counters from a clock that has jumped ahead.
func (k *Keeper) trustedNow() int64 {
	earliest, _ := k.env.TrustedTime.Bounds(k.now())
	return earliest
}

func (k *Keeper) wakeUp() {
	select {
	case k.wake <- struct{}{}:
	default:
	}
}

// Run works until ctx is done.
func (k *Keeper) Run(ctx context.Context) error {
	if k.velocity == nil {
		return nil
	}
	k.isRunning.Store(true)
	defer k.jobs.Wait()
	k.jobs.Go(func() { k.flushLog(ctx) })
	k.jobs.Go(func() { k.repeat(ctx, k.trimLog) })
	k.jobs.Go(func() {
		k.loadPayments()
		k.repeat(ctx, k.maintain)
	})
	for ctx.Err() == nil {
		hasRules := !k.isStarting.Load() || k.HasRules()
		view := k.checker.Load()
		k.step(ctx, view, hasRules)
		k.awaitChange(ctx, view)
	}
	return nil
}

func (k *Keeper) repeat(ctx context.Context, work func(context.Context)) {
	for env.Pause(ctx, stepInterval) {
		work(ctx)
	}
}

func (k *Keeper) awaitChange(ctx context.Context, old *check.View) {
	interval := stepInterval
	if k.isStarting.Load() {
		interval = startingInterval
	}
	timer := time.NewTimer(interval)
	defer timer.Stop()
	for view := old; view.HasSameRules(old); view = k.checker.Load() {
		select {
		case <-view.Changed():
			continue
		case <-k.wake:
		case <-timer.C:
		case <-ctx.Done():
		}
		return
	}
}

// step follows the siblings and the rules of a view, and starts the jobs that are due.
func (k *Keeper) step(ctx context.Context, view *check.View, hasRules bool) {
	nodes, err := k.env.Nodes()
	if err != nil {
		return // an unreadable state raises an alarm elsewhere
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	k.followSiblings(ctx, nodes)
	k.followRules(view.RulePrograms(k.now()), hasRules)
	if hasRules {
		k.isStarting.Store(false)
	}
	k.endConversion()
	k.updateOwed()
	k.startRecount(ctx)
	groups := map[int][]*counter{}
	for _, c := range k.counters {
		if store := c.Store(); store != nil {
			store.TrustUntil(k.trustedNow())
		}
		c.LacksNode.Store(!c.IsBuiltIn && k.anySibling(func(s *sibling) bool { return !s.wasCurrent }))
		if !c.isBusy && !time.Now().Before(c.retryAt) && k.needsJob(c) {
			c.isBusy = true
			groups[k.groupOf(c)] = append(groups[k.groupOf(c)], c)
		}
	}
	for _, group := range groups {
		k.jobs.Go(func() { k.fill(ctx, group) })
	}
}

// needsJob reports whether a counter can get better contents now. It also puts one in force that has caught up. The
// caller holds k.mu.
func (k *Keeper) needsJob(c *counter) bool {
	switch stage := c.Stage(); {
	case stage == check.CounterTooLarge, k.oldFiles != nil && k.isStarting.Load(): // one pass converts all
		return false
	case c.Store() == nil:
		return c.hasFile || k.isConvertible(c) || stage == check.CounterFilling || !k.mustWait(c)
	case k.offerFor(c) != nil && (c.HasGap.Load() || k.offerFor(c).counters[c.ID] > c.unloggedUntil):
		return true
	case c.HasGap.Load() && !k.anySibling(func(s *sibling) bool { return !s.isUp || time.Since(s.busyAt) < maxOfferWait }):
		k.giveUpGap(c)
	case stage == check.CounterBehind && k.isCaughtUp() && !k.anySibling((*sibling).hasUnloggedPayments):
		c.SetStage(check.CounterReady)
	}
	return false
}

// groupOf keeps a short window from waiting for a long one, and a checkpoint from waiting for any.
func (k *Keeper) groupOf(c *counter) int {
	if c.hasFile || k.isConvertible(c) || k.offerFor(c) != nil {
		return -1
	}
	class, _ := slices.BinarySearch([]int64{day / 8, 3 * day, 35 * day}, k.now()-firstNeeded(c.Counter.Counter, k.now()))
	return class
}

// firstNeeded returns the time of the oldest check that matters to a counter. An earlier phase of a payment may precede
// its window.
func firstNeeded(c *rules.Counter, now int64) int64 {
	return max(c.Window.Start(now), now-c.Reach()) - min(c.Window.Millis, day)
}

// followRules adds the counters that the programs need. If these are complete, it drops all others.
func (k *Keeper) followRules(programs check.RulePrograms, areComplete bool) {
	registry := k.velocity.Registry()
	for _, c := range k.counters {
		c.rank = unwanted
	}
	for _, program := range programs.All() {
		for _, definition := range program.NeededFacts().Counters {
			c := k.counters[definition.ID]
			if c == nil {
				c = &counter{Counter: registry.Get(definition), hasFile: k.isSaved(definition.ID)}
				c.sweptAt, k.counters[c.ID] = time.Now(), c
				delete(k.manifest.Dropped, c.ID)
			}
			if c.rank == unwanted { // the first name is that of the set in force
				c.name, c.rank = definition.Name, rankOf(programs, c.ID)
				c.Redeclare(definition)
			}
		}
	}
	if !areComplete {
		return
	}
	count := len(k.counters)
	k.keepDropped()
	maps.DeleteFunc(k.counters, func(_ uint64, c *counter) bool { return c.rank == unwanted })
	for _, c := range registry.All() {
		if k.counters[c.ID] == nil {
			registry.Remove(c)
		}
	}
	for _, c := range k.counters {
		if len(k.counters) < count && c.Stage() == check.CounterTooLarge { // there may be room now
			c.SetStage(check.CounterFilling)
			c.excess = nil
		}
	}
}

func (k *Keeper) list() []*counter {
	k.mu.Lock()
	defer k.mu.Unlock()
	return slices.Collect(maps.Values(k.counters))
}

// refreshRules must be called without k.mu.
func (k *Keeper) refreshRules() {
	k.checker.RefreshRules()
	k.OnFilled()
	k.wakeUp()
}

// test calls a condition that needs k.mu.
func (k *Keeper) test(condition func() bool) bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	return condition()
}

// isCaughtUp reports whether the node has the recent payments, and the records of the siblings that answer. The caller
// holds k.mu.
func (k *Keeper) isCaughtUp() bool {
	select {
	case <-k.hasPayments:
		return k.oldFiles == nil && !k.lacksSiblings()
	default:
		return false
	}
}

// IsCatchingUp reports whether a starting node still lacks payments that it can get. A rolling restart must wait for that,
// or both nodes would be stale. A sibling that is down does not count.
func (k *Keeper) IsCatchingUp() bool {
	if k.velocity == nil {
		return false
	}
	isBehind := func(c *check.Counter) bool { return c.Stage() == check.CounterBehind }
	k.mu.Lock()
	defer k.mu.Unlock()
	return !k.isCaughtUp() || !k.awaitsSibling() && slices.ContainsFunc(k.velocity.Registry().All(), isBehind)
}

// AwaitPayments must precede a correction of the counters, which needs to know how its payment has counted.
func (k *Keeper) AwaitPayments(ctx context.Context) error {
	isRemoved := func() bool { return k.siblings == nil && !k.isStarting.Load() }
	for k.velocity != nil && !k.test(k.isCaughtUp) && !k.test(isRemoved) && ctx.Err() == nil {
		env.Pause(ctx, startingInterval)
	}
	return ctx.Err()
}
