package fills

import (
	"context"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/node/controls/countersync"
	"github.com/risknet/risknet/node/history/trials"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
)

const (
	stepInterval = time.Second
	// startingInterval is short, because the node is not ready until its counters have caught up.
	startingInterval = 50 * time.Millisecond
	// retryPause lies between two jobs for one counter.
	retryPause = 2 * time.Second

	day = int64(24 * time.Hour / time.Millisecond)
)

// Dependencies are the parts of a node that a running [Keeper] needs.
type Dependencies struct {
	Histories *trials.Service
	Sync      *countersync.Keeper
	// HasRules reports whether a starting node has the hub's and the own rule set.
	HasRules func() bool
	// OnFilled is called after rules have taken effect.
	OnFilled func()
	// WriteError returns an error while the disk is too full for saving.
	WriteError func() error
	// SavedUntil returns the time before which this process has saved all built-in counts, or 0.
	SavedUntil func() int64
}

// Keeper fills the counters of one node.
type Keeper struct {
	Dependencies
	env      *env.Env
	checker  *check.Checker
	registry *check.CounterRegistry // nil if the node counts nothing
	budget   int64
	dir      string // empty if nothing is saved
	wake     chan struct{}
	jobs     sync.WaitGroup

	// isStarting is set until the node has its rules. Those were in force before, so they do not wait.
	isStarting atomic.Bool
	wasEmpty   bool      // the node started without built-in counters
	saved      *manifest // as found at the start; nil if there was none
	saving     sync.Mutex
	fitting    sync.Mutex

	mu       sync.Mutex
	counters map[uint64]*counter
	series   map[string]*series // nil until a node without a manifest has started
	siblings map[risk.ID]siblingCounters
	nodes    []risk.ID          // this one first
	names    map[risk.ID]string // of the siblings
	written  []byte             // the manifest on disk
	recount  recount

	isRestored bool // see restoredName
}

// counter is a declared counter. Keeper.mu guards its fields.
type counter struct {
	*check.DeclaredCounter
	definition *rules.Counter // nil while no rule set declares it
	rank       rank
	until      map[risk.ID]int64 // the counter has each node's checks up to this time; nil while it is empty
	followed   []risk.ID         // the nodes whose gap this process has closed
	backupAt   int64             // 0 unless it was restored, and awaits a sibling's copy
	task

	excess    *excess // nil unless it was too large, and has not been filled since
	isUnsaved bool    // its last save has failed
	saveAt    time.Time
	sweptAt   time.Time
}

// task is the state of the job for a counter.
type task struct {
	isBusy  bool
	retryAt time.Time
	percent atomic.Uint32
}

func (t *task) isDue() bool { return !t.isBusy && !time.Now().Before(t.retryAt) }

func (t *task) wasTried() bool { return !t.retryAt.IsZero() }

func (t *task) end() { t.isBusy, t.retryAt = false, time.Now().Add(retryPause) }

// Open loads the saved counters from dir, which may be empty. The checker must have no rules yet, and its built-in
// counters must not be loaded.
func Open(e *env.Env, checker *check.Checker, dir string) *Keeper {
	k := &Keeper{env: e, checker: checker, dir: dir, wake: make(chan struct{}, 1), counters: map[uint64]*counter{}}
	velocity := checker.VelocityCounters()
	if velocity == nil {
		return k
	}
	k.registry, k.budget = velocity.Declared()
	k.wasEmpty = !velocity.IsRestoring()
	k.isStarting.Store(true)
	k.recount.from = k.now()
	k.load()
	k.publishLoss()
	return k
}

// firstStage returns the stage of a counter that has no contents yet.
func (k *Keeper) firstStage(id uint64) check.CounterStage {
	if k.isStarting.Load() && (k.saved == nil || slices.Contains(k.saved.Filled, id)) {
		return check.CounterBehind
	}
	return check.CounterFilling
}

func (k *Keeper) now() int64 { return k.env.Now().UnixMilli() }

func (k *Keeper) wakeUp() {
	select {
	case k.wake <- struct{}{}:
	default:
	}
}

// Run works until ctx is done.
func (k *Keeper) Run(ctx context.Context) error {
	if k.registry == nil {
		return nil
	}
	defer k.jobs.Wait()
	k.jobs.Go(func() { k.repeat(ctx, k.pollSiblings) })
	k.jobs.Go(func() { k.repeat(ctx, k.maintain) })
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
	if k.isStarting.Load() || k.checker.VelocityCounters().IsRecounting() {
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

// step follows the rules of a view, and starts the jobs that are due.
func (k *Keeper) step(ctx context.Context, view *check.View, hasRules bool) {
	records, err := k.env.Siblings()
	if err != nil {
		return // an unreadable state raises an alarm elsewhere
	}
	programs := view.RulePrograms(k.now())
	k.mu.Lock()
	defer k.mu.Unlock()
	k.nodes, k.names = []risk.ID{k.env.ID}, map[risk.ID]string{}
	for _, record := range records {
		k.nodes, k.names[record.Node] = append(k.nodes, record.Node), record.Name
	}
	k.followDeclared(programs, hasRules)
	if hasRules {
		k.followBuiltIns(programs.All())
		k.isStarting.Store(false)
		k.startBuiltInJobs(ctx, programs.All())
		k.publishLoss()
	}
	groups := map[int][]*counter{}
	for _, c := range k.counters {
		awaitsSiblings := c.backupAt != 0 && !hasRules // a restored node learns of them from the shared state
		if from, hasGap := k.advance(c); hasGap && c.isDue() && !awaitsSiblings {
			c.isBusy = true
			group := lengthClass(k.now() - from)
			groups[group] = append(groups[group], c)
		}
	}
	for _, group := range groups {
		k.jobs.Go(func() { k.fill(ctx, group) })
	}
}

// lengthClass keeps a short window from waiting for a long one.
func lengthClass(millis int64) int {
	class, _ := slices.BinarySearch([]int64{day / 8, 3 * day, 35 * day}, millis)
	return class
}

// followDeclared adds the counters that the programs declare. If these are complete, it drops all others.
func (k *Keeper) followDeclared(programs check.RulePrograms, areComplete bool) {
	for _, c := range k.counters {
		c.rank = unwanted
	}
	for _, program := range programs.All() {
		for _, definition := range program.NeededFacts().Counters {
			c := k.counters[definition.ID]
			if c == nil {
				c = &counter{DeclaredCounter: k.registry.Get(definition), sweptAt: time.Now()}
				k.counters[c.ID] = c
			}
			if c.rank == unwanted { // the first name is that of the set in force
				c.definition, c.rank = definition, rankOf(programs, c.ID)
			}
		}
	}
	if !areComplete {
		return
	}
	count := len(k.counters)
	maps.DeleteFunc(k.counters, func(_ uint64, c *counter) bool { return c.rank == unwanted })
	for id := range k.registry.All() {
		if k.counters[id] == nil {
			k.registry.Remove(id)
		}
	}
	for _, c := range k.counters {
		if len(k.counters) < count && c.Stage() == check.CounterTooLarge { // there may be room now
			c.SetStage(check.CounterFilling)
			c.excess = nil
		}
	}
}

// refreshRules must be called without k.mu.
func (k *Keeper) refreshRules() {
	k.checker.RefreshRules()
	k.OnFilled()
	k.wakeUp()
}

// IsCatchingUp reports whether a starting node still lacks payments that it can get. A rolling restart must wait for that.
func (k *Keeper) IsCatchingUp() bool {
	if k.registry == nil {
		return false
	}
	for _, c := range k.registry.All() {
		if c.Stage() == check.CounterBehind && !k.Sync.OwesCopy() {
			return true
		}
	}
	return k.checker.VelocityCounters().IsRecounting()
}
