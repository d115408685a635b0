package fills

import (
	"cmp"
	"context"
	"errors"
	"math"
	"slices"
	"time"

	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/node/history/trials"
)

// start is how the new contents of a counter begin.
type start struct {
	*counter
	store *check.CounterStore
	note
	// lacksFrom is the time from which the contents lack payments that the log may not have.
	lacksFrom     int64
	source        source
	sibling       *sibling // with fromSibling
	lacksAttempts bool     // the payments of the day before cannot be recognized yet
}

type source int

const (
	fromNothing source = iota
	fromDisk
	fromSibling
	fromOldRelease
)

var errNotWanted = errors.New("the counters are no longer needed")

// fill gives some counters new contents, and puts their rules in force.
func (k *Keeper) fill(ctx context.Context, group []*counter) {
	refill := k.checker.NewRefill()
	starts, err := k.findStarts(ctx, refill, group)
	if err == nil {
		err = k.addDecisions(ctx, refill, starts)
	}
	if k.fitMemory(); err == nil {
		err = k.goLive(ctx, refill, starts)
	}
	if err != nil && ctx.Err() == nil && !errors.Is(err, errNotWanted) {
		k.env.Log.Warn("failed to fill velocity counters from the stored decisions; will retry", "error", err)
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	for _, c := range group {
		if c.isBusy, c.pending = false, nil; err != nil {
			c.retryAt = time.Now().Add(retryPause)
		}
	}
	k.wakeUp()
}

// isWanted needs k.mu.
func (k *Keeper) isWanted(c *counter) bool {
	return k.counters[c.ID] == c && c.Stage() != check.CounterTooLarge
}

// logSince returns the time from which the log has the records of all nodes, as far as they have been copied.
func (k *Keeper) logSince() int64 {
	k.mu.Lock()
	defer k.mu.Unlock()
	return min(k.now(), max(k.manifest.LogSince, k.log.Since()))
}

// findStarts leaves out the counters that must wait.
func (k *Keeper) findStarts(ctx context.Context, refill *check.Refill, group []*counter) (starts []*start, err error) {
	converted, err := k.convert(ctx, refill, group)
	for i := 0; i < len(group) && err == nil; i++ {
		c, s := group[i], converted[group[i].ID]
		if s == nil {
			s = k.findStart(ctx, c)
		}
		if s != nil {
			s.counter, starts = c, append(starts, s)
			s.store.TrustUntil(k.trustedNow())
			refill.Add(c.Counter.Counter, s.store)
			k.mu.Lock()
			c.pending = s.store
			k.mu.Unlock()
		}
	}
	if i := slices.IndexFunc(starts, func(s *start) bool { return s.sibling != nil }); i >= 0 && err == nil {
		err = k.copyPayments(ctx, starts[i].sibling)
	}
	return starts, err
}

// awaitSiblings waits until each sibling has answered or failed, and reports whether all have answered.
func (k *Keeper) awaitSiblings(ctx context.Context) bool {
	for k.test(k.lacksSiblings) && ctx.Err() == nil {
		env.Pause(ctx, startingInterval)
	}
	return !k.test(func() bool { return k.anySibling(func(s *sibling) bool { return !s.wasCurrent }) })
}

func (k *Keeper) findStart(ctx context.Context, c *counter) *start {
	own := k.load(c)
	if own != nil && own.SavedAt >= k.logSince() {
		return own
	}
	if own != nil { // a sibling may have a newer checkpoint
		k.awaitSiblings(ctx)
	}
	k.mu.Lock()
	offer, mustWait := k.offerFor(c), c.Store() != nil || c.Stage() == check.CounterBehind && k.mustWait(c)
	unloggedUntil := k.manifest.UnloggedUntil
	k.mu.Unlock()
	switch {
	case offer != nil:
		return k.copyFrom(ctx, offer, c)
	case own != nil || mustWait:
		return own
	}
	from := firstNeeded(c.Counter.Counter, k.now())
	return &start{store: check.NewCounterStore(c.CounterShape), note: note{UnloggedUntil: unloggedUntil}, lacksFrom: from}
}

// addDecisions replays the stored decisions up to the start of the log.
func (k *Keeper) addDecisions(ctx context.Context, refill *check.Refill, starts []*start) (err error) {
	job, until := trials.Replay{From: math.MaxInt64, OutcomesFrom: math.MaxInt64, Into: refill, To: k.logSince}, k.logSince()
	lacking := slices.DeleteFunc(slices.Clone(starts), func(s *start) bool { return s.lacksFrom >= until || !k.env.Config.Decisions.AreStored() })
	for _, s := range lacking {
		job.From, job.OutcomesFrom = min(job.From, s.lacksFrom), min(job.OutcomesFrom, firstNeeded(s.Counter.Counter, k.now()))
		if s.lacksAttempts {
			job.From = min(job.From, k.now()-day)
		}
		job.IsAwaited = job.IsAwaited || s.Stage() == check.CounterBehind
	}
	job.OnRecord = func(at int64) {
		for _, s := range starts {
			refill.Enable(s.ID, at >= s.lacksFrom && slices.Contains(lacking, s))
		}
	}
	job.OnProgress = func(percent uint32) error { return k.noteProgress(refill, starts, percent) }
	hasAllNodes := true
	if len(lacking) > 0 {
		hasAllNodes = k.awaitSiblings(ctx)
		until, err = k.Histories.Replay(ctx, job)
	}
	for _, s := range starts {
		from := s.lacksFrom
		if refill.Enable(s.ID, true); slices.Contains(lacking, s) {
			// The node may have lost decisions with its log, or have missed them meanwhile.
			from, s.IsIncomplete = until, s.IsIncomplete || !hasAllNodes && s.source != fromOldRelease && k.now()-until < day
		}
		if hasAllNodes && s.source == fromOldRelease && slices.Contains(lacking, s) && refill.CompleteSince() <= s.lacksFrom {
			s.UnloggedUntil = max(s.UnloggedUntil, from) // also what a crash has kept out of the old files
		}
		if s.source == fromNothing {
			s.store.Begin(k.log.Starts(from))
		}
		if s.source == fromNothing || s.source == fromDisk && from > s.lacksFrom {
			s.store.SkipBefore(from)
		}
	}
	return err
}

func (k *Keeper) noteProgress(refill *check.Refill, starts []*start, percent uint32) (err error) {
	k.mu.Lock()
	defer k.mu.Unlock()
	err = errNotWanted
	for _, s := range starts {
		if s.percent.Store(max(s.percent.Load(), percent)); k.isWanted(s.counter) {
			err = nil
		} else {
			refill.Remove(s.ID)
		}
	}
	return err
}

// goLive replaces the counters' contents. A new counter is saved before its rules take effect, because their former
// versions then lose their counters.
func (k *Keeper) goLive(ctx context.Context, refill *check.Refill, starts []*start) error {
	if err := k.noteProgress(refill, starts, 0); err != nil {
		return err
	}
	err := refill.GoLive(ctx, func(live *check.Counter, hasGap bool) bool {
		s := starts[slices.IndexFunc(starts, func(s *start) bool { return s.ID == live.ID })]
		isBetter := live.Store() == nil || !hasGap || s.UnloggedUntil > s.unloggedUntil
		if isBetter {
			live.HasGap.Store(hasGap && s.source == fromDisk || s.IsIncomplete)
		}
		return isBetter && live == s.Counter && live.Stage() != check.CounterTooLarge
	})
	k.fitMemory() // the log may have made a new counter too large
	hasChanged := false
	for i := 0; i < len(starts) && err == nil; i++ {
		s := starts[i]
		if k.noteLive(s) && s.source != fromDisk {
			k.save(s.counter)
		}
		k.mu.Lock()
		if k.isWanted(s.counter) && s.Store() != nil && s.Stage() == check.CounterFilling {
			s.SetStage(check.CounterReady)
			s.excess, hasChanged = nil, true
		}
		k.mu.Unlock()
	}
	if hasChanged {
		k.refreshRules()
	}
	k.saveManifest()
	return err
}

// noteLive reports whether a counter has taken its new contents.
func (k *Keeper) noteLive(s *start) bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	if s.Store() != s.store {
		k.giveUpGap(s.counter)
		return false
	}
	s.isOutdated = s.isOutdated || s.IsIncomplete
	s.hasFile, s.pending, s.unloggedUntil, s.positions = false, nil, s.UnloggedUntil, s.store.Positions()
	if s.source == fromSibling {
		k.manifest.EmptySince = 0
	}
	if s.Stage() == check.CounterFilling {
		s.Counter.FilledAt.Store(cmp.Or(s.FilledAt, k.now()))
	} else {
		s.Counter.FilledAt.CompareAndSwap(0, s.FilledAt)
	}
	return true
}

// giveUpGap needs k.mu.
func (k *Keeper) giveUpGap(c *counter) {
	if c.HasGap.Swap(false) {
		c.isOutdated = true
		k.env.Log.Warn("a velocity counter lacks some payments that none of your nodes can supply, so its rules may undercount until they leave its window", "counter", c.name)
	}
}
