package fills

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/node/history/trials"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
)

// A new counter first follows the history until it is close to the present, and only then counts live checks. So it gets
// nearly all payments in the order of time, and needs to recognize only a few seconds of them twice.
const (
	// maxOverlap is how far a replay goes on after live counting has begun.
	maxOverlap = int64(60_000)
	// contextMillis before an old gap are read for the first checks of its payments.
	contextMillis = day / 24
)

// fill closes the gaps of some counters, and puts their rules in force.
func (k *Keeper) fill(ctx context.Context, group []*counter) {
	all := group
	defer func() {
		k.mu.Lock()
		defer k.mu.Unlock()
		for _, c := range all {
			c.end()
		}
	}()
	k.askSiblings(ctx)
	group = slices.DeleteFunc(slices.Clone(group), func(c *counter) bool { return !k.begin(ctx, c) })
	isStopped := func(c *counter) bool { return c.CountingSince() == 0 }
	// A starting node gets its siblings' events only after a while, and must replay their payments until then.
	isEarly := func(c *counter) bool { return isStopped(c) || c.Stage() == check.CounterBehind && k.Sync.IsStarting() }
	for passes := 1; len(group) > 0; passes++ {
		started, isLast := time.Now(), !slices.ContainsFunc(group, isEarly)
		if err := k.replayGaps(ctx, group); err != nil {
			k.logFailure(ctx, err)
			return
		}
		k.fitMemory()
		k.mu.Lock()
		group = slices.DeleteFunc(group, func(c *counter) bool { return !k.isWanted(c) })
		for _, c := range group {
			if isStopped(c) && (time.Since(started) < trials.ShortPass || passes >= trials.MaxLongPasses) {
				c.SetCountingSince(k.now() + check.CounterStartLead)
			}
		}
		k.mu.Unlock()
		if isLast {
			k.finish(group)
			return
		}
	}
}

func (k *Keeper) logFailure(ctx context.Context, err error) {
	if ctx.Err() == nil && !errors.Is(err, errNotWanted) {
		k.env.Log.Warn("failed to fill velocity counters from the stored decisions; will retry", "error", err)
	}
}

var errNotWanted = errors.New("the counters are no longer needed")

// isWanted needs k.mu.
func (k *Keeper) isWanted(c *counter) bool {
	return k.counters[c.ID] == c && c.Stage() != check.CounterTooLarge
}

// begin gives an empty counter the copy of a sibling, or else a gap for each node. A restored counter gets the
// copy too. It returns false if it must wait.
func (k *Keeper) begin(ctx context.Context, c *counter) bool {
	k.mu.Lock()
	isEmpty, isRestored, isAnyDown := c.until == nil, c.backupAt != 0, len(k.siblings) < len(k.nodes)-1
	k.mu.Unlock()
	if !isEmpty && !isRestored {
		return true
	}
	isCopied, err := k.copyFromSibling(ctx, c)
	if err != nil {
		return false
	}
	if isCopied || !isAnyDown {
		k.mu.Lock()
		c.backupAt = 0
		k.mu.Unlock()
	}
	if isCopied || !isEmpty {
		return true
	}
	if c.Stage() == check.CounterBehind && isAnyDown && k.Sync.OwesCopy() {
		return false // that sibling's counter may reach further back than any history
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	c.until = map[risk.ID]int64{}
	for _, node := range k.nodes {
		c.until[node] = 0
	}
	k.setClocks(c)
	return true
}

// pass is one replay for a counter.
type pass struct {
	*counter
	gaps     map[risk.ID]gap
	isRepeat map[risk.ID]bool // an earlier pass has ended in the gap's first seconds
	switches *check.DeclaredCounter
}

// choose lets the counter get the next record, or not.
func (p *pass) choose(node risk.ID, at int64) {
	gap, hasGap := p.gaps[node]
	if !hasGap || at <= gap.from || at-maxOverlap > gap.liveSince {
		p.switches.SetCountingSince(0)
		return
	}
	p.switches.SetCountingSince(1)
	// These bounds must be exact: a very busy subject's recent payments are soon displaced, and only the time is left.
	p.switches.MayHaveCounted = p.isRepeat[node] && at <= gap.from+margin || at >= gap.liveSince
}

// settle returns a time up to which all checks are stored, and the start of each sibling's live counting is known.
func (k *Keeper) settle(ctx context.Context) int64 {
	until := k.now() + check.CounterStartLead
	env.Pause(ctx, trials.StoringTime)
	k.mu.Lock()
	isAnyUp := len(k.siblings) > 0
	k.mu.Unlock()
	if isAnyUp {
		k.askSiblings(ctx)
	}
	return until
}

// replayGaps reads the history once, up to the time of the call.
func (k *Keeper) replayGaps(ctx context.Context, group []*counter) error {
	started := k.settle(ctx)
	job := trials.Replay{From: never, OutcomesFrom: never}
	var passes []*pass
	var definitions []*rules.Counter
	k.mu.Lock()
	for _, c := range group {
		p := &pass{counter: c, gaps: k.gapsOf(c), isRepeat: map[risk.ID]bool{}}
		for node, gap := range p.gaps {
			p.isRepeat[node] = c.until[node] == gap.from
			job.From, job.To = min(job.From, gap.from), max(job.To, min(gap.liveSince, never-maxOverlap)+maxOverlap)
		}
		job.OutcomesFrom = min(job.OutcomesFrom, firstNeeded(&c.definition.Window, started))
		job.IsAwaited = job.IsAwaited || c.Stage() == check.CounterBehind
		passes, definitions = append(passes, p), append(definitions, c.definition)
	}
	k.mu.Unlock()
	if job.From == never {
		return nil
	}
	job.To = min(job.To, started+1)
	if started-job.From > day/2 { // the node no longer knows which checks of that time belong to one payment
		job.From -= contextMillis
	}
	history, err := k.Histories.OpenHistory(ctx, job.From)
	if err != nil {
		return err
	}
	var switches []*check.DeclaredCounter
	job.Into, switches = k.checker.NewCounterRefill(definitions, history.Checks, history.Now)
	for i, p := range passes {
		p.switches = switches[i]
		p.switches.CompleteSince = history.CompleteSince
	}
	reached := map[risk.ID]int64{}
	job.OnRecord = func(node risk.ID, at int64) {
		reached[node] = at
		for _, p := range passes {
			p.choose(node, at)
		}
	}
	job.OnProgress = func(percent uint32) error { return k.noteProgress(group, percent) }
	if err = history.Replay(ctx, job); err == nil {
		for node, until := range history.ReadUntil {
			reached[node] = max(reached[node], until)
		}
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	for _, p := range passes {
		for node, gap := range p.gaps {
			if at, hasRead := reached[node]; hasRead && p.until != nil && p.Store() == p.switches.Store() {
				p.until[node] = max(gap.from, min(at, started)-margin)
			}
		}
	}
	return err
}

func (k *Keeper) noteProgress(group []*counter, percent uint32) error {
	k.mu.Lock()
	defer k.mu.Unlock()
	for _, c := range group {
		c.percent.Store(max(c.percent.Load(), percent))
	}
	if !slices.ContainsFunc(group, k.isWanted) {
		return errNotWanted
	}
	return nil
}

// finish puts the rules of filled counters in force. A new counter is saved first, because the former versions of its
// rules lose their counters.
func (k *Keeper) finish(group []*counter) {
	hasChanged := false
	for _, c := range group {
		stage := c.Stage()
		if stage == check.CounterFilling && c.FilledAt() == 0 {
			c.SetFilledAt(k.now())
		}
		if stage == check.CounterFilling {
			k.save(c)
		}
		k.mu.Lock()
		if k.follow(c); k.isWanted(c) && stage != check.CounterReady {
			c.SetStage(check.CounterReady)
			c.excess, hasChanged = nil, true
		}
		k.mu.Unlock()
	}
	if hasChanged {
		k.refreshRules()
		k.saveManifest()
	}
}
