package fills

import (
	"context"
	"maps"
	"slices"

	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/node/history/trials"
	"github.com/risknet/risknet/rules"
)

// Built-in counters count live checks as soon as a rule reads them. Their history is rebuilt apart and merged, which
// does no harm if it happens twice.

// series is the state of built-in counters that are counted together. Keeper.mu guards its fields.
type series struct {
	savedSeries
	reach int64 // of the rules that read it
	task
}

type savedSeries struct {
	check.CounterSeries
	// RepeatFrom is the time from which to read the history again once all siblings count the series, or 0. One was down, or
	// lacked the rule. Its missing payments alone would not do, because a merge keeps the larger of two buckets.
	RepeatFrom int64
	// MergedAt is the end of the last fill. A crash loses its result until the counters are saved.
	MergedAt int64
}

// wholeHistory is the RepeatFrom of a series whose counts were lost.
const wholeHistory = 1

// isLost reports whether rules are in force without the history. One attempt to fill it ends that, because an
// unreadable decision must not stop all payments.
func (s *series) isLost() bool { return s.RepeatFrom == wholeHistory && !s.wasTried() }

func (s *series) isFilled(now int64) bool { return s.Since <= now-s.reach }

// followBuiltIns notes which built-in counters the node counts. The caller holds k.mu.
func (k *Keeper) followBuiltIns(programs []*rules.Program) {
	reaches := map[string]int64{}
	for _, program := range programs {
		for _, h := range program.Histories() {
			if h.Counter == nil {
				reaches[h.Series] = max(reaches[h.Series], h.Reach)
			}
		}
	}
	isFirst := k.series == nil // the counters that v0.9.0 has saved, and those of a sibling, are filled
	if isFirst {
		k.series = map[string]*series{}
	}
	maps.DeleteFunc(k.series, func(name string, _ *series) bool { return reaches[name] == 0 })
	for name, reach := range reaches {
		if k.series[name] == nil {
			added := &series{}
			switch k.series[name] = added; {
			case !isFirst:
				added.Since = k.now()
			case k.wasEmpty && (len(k.nodes) == 1 || k.dir == ""): // a sibling that saves nothing may have restarted too
				added.RepeatFrom = wholeHistory
			}
		}
		k.series[name].reach = reach
	}
	k.publishSeries()
}

func (k *Keeper) publishSeries() {
	all := map[string]check.CounterSeries{}
	for name, s := range k.series {
		all[name] = s.CounterSeries
	}
	k.registry.SetSeries(all)
}

// startBuiltInJobs needs k.mu.
func (k *Keeper) startBuiltInJobs(ctx context.Context, programs []*rules.Program) {
	if k.checker.VelocityCounters().IsRestoring() {
		return // a saved payment would not be recognized among the merged ones
	}
	if k.startRecount(ctx, programs); k.recount.isAwaited() {
		return
	}
	now, groups := k.now(), map[int]map[string]*series{}
	for name, s := range k.series {
		mayRepeat := s.isLost() || s.RepeatFrom != 0 && k.siblingsCounting(name) >= len(k.nodes)-1 && now-s.FilledAt > margin
		if s.isBusy || s.isFilled(now) && !mayRepeat || !s.isDue() && (s.isFilled(now) || s.percent.Load() == 0) {
			continue
		}
		s.isBusy = true
		s.percent.Store(0)
		class := lengthClass(now - s.firstNeeded(now))
		if groups[class] == nil {
			groups[class] = map[string]*series{}
		}
		groups[class][name] = s
	}
	for _, group := range groups {
		k.jobs.Go(func() { k.fillBuiltIns(ctx, programs, group) })
	}
}

func (s *series) firstNeeded(now int64) int64 {
	from := firstNeeded(&rules.Window{Millis: s.reach}, now) - s.reach/8 // the windows of a busy subject are that much longer
	if s.isFilled(now) {
		return max(from, s.RepeatFrom)
	}
	return from
}

// fillBuiltIns reads the history once, and puts the rules in force.
func (k *Keeper) fillBuiltIns(ctx context.Context, programs []*rules.Program, group map[string]*series) {
	areAllCounting := k.awaitCounting(ctx, slices.Collect(maps.Keys(group)))
	started, job := k.now(), trials.Replay{From: never, To: never}
	k.mu.Lock()
	for _, s := range group {
		job.From = min(job.From, s.firstNeeded(started))
		job.IsAwaited = job.IsAwaited || s.isLost()
	}
	job.IsUrgent = job.IsAwaited && len(k.nodes) == 1
	k.mu.Unlock()
	var isAnyDown bool
	history, err := k.Histories.OpenHistory(ctx, job.From)
	if err == nil {
		job.OutcomesFrom, job.Into = job.From, k.checker.NewBuiltInRefill(rulesReading(programs, group), history.Now)
		job.OnProgress = func(percent uint32) error { return k.noteBuiltInProgress(group, percent) }
		err = history.Replay(ctx, job)
		isAnyDown = slices.Min(slices.Collect(maps.Values(history.ReadUntil))) != never
	}
	k.mu.Lock()
	for _, s := range group {
		if s.end(); err != nil {
			s.percent.Store(0)
			continue
		}
		s.percent.Store(100)
		s.MergedAt, s.RepeatFrom = k.now(), 0
		if isAnyDown || !areAllCounting {
			s.RepeatFrom = max(wholeHistory, job.From)
		}
		if !s.isFilled(started) {
			s.Since, s.FilledAt = job.From, k.now()
			if history.Oldest >= job.From {
				s.Since = 0 // a longer window would find no more
			}
		}
	}
	k.publishSeries()
	k.mu.Unlock()
	if err != nil {
		k.logFailure(ctx, err)
		return
	}
	k.refreshRules()
	k.saveManifest()
}

// rulesReading returns the programs with only the rules that read one of the series.
func rulesReading(programs []*rules.Program, group map[string]*series) (reading []*rules.Program) {
	for _, program := range programs {
		var ids []string
		for _, r := range program.RulesReading(func(h rules.History) bool { return group[h.Series] != nil }) {
			ids = append(ids, r.ID)
		}
		reading = append(reading, program.WithOnly(ids...))
	}
	return reading
}

func (k *Keeper) noteBuiltInProgress(group map[string]*series, percent uint32) error {
	k.mu.Lock()
	defer k.mu.Unlock()
	for _, s := range group {
		s.percent.Store(percent)
	}
	if !slices.ContainsFunc(slices.Collect(maps.Keys(group)), func(name string) bool { return k.series[name] == group[name] }) {
		return errNotWanted
	}
	return nil
}
