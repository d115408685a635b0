package trials

import (
	"cmp"
	"context"
	"math"
	"slices"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/node/serving/checklog"
)

// A decision stores only the counters that a rule read at the time. So if an own set changes a rule that reads
// counters, one node replays the history of all nodes into empty counters, and runs the whole trial.
//
// The replay has to start with the oldest record, but a short trial should cover the newest payments. So it counts
// the checks first, and chooses a start from which it can finish.

const (
	// replayedPerSecond is how many checks a slow core replays for each second of the time limit, with pauses.
	replayedPerSecond = 25_000
	// maxReplayed allows a 24-hour window at 100 million payments a month.
	maxReplayed = 5_000_000
	// maxTried is below MaxPayments, because a survey is not exact.
	maxTried = MaxPayments - 16*checklog.ChecksPerMark
	// recordsPerStep is how many records are read between two looks at the time limit.
	recordsPerStep = 1024
)

// replayPlan divides the history into checks that only fill the counters, and later ones that are also tried.
type replayPlan struct {
	countFrom, tryFrom int64
	cut                string // see apiv1.Reach
	checks             int    // roughly, since countFrom
}

// planReplay fits a trial of the checks since from into a budget of checks. The rules look back by reach. If the
// budget is too small for that too, the period gets at most half of it.
func planReplay(marks []int64, from, reach int64, budget int) replayPlan {
	slices.Sort(marks)
	startOfNewest := func(checks int) int64 {
		if older := len(marks) - max(1, checks/checklog.ChecksPerMark); older > 0 {
			return marks[older]
		}
		return 0
	}
	earliest := startOfNewest(budget)
	plan := replayPlan{tryFrom: from, checks: min(budget, (len(marks)+1)*checklog.ChecksPerMark)}
	if start := min(earliest+reach, startOfNewest(budget/2)); earliest != 0 && start > from {
		plan.tryFrom, plan.cut = start, "time"
	}
	if start := startOfNewest(maxTried); start > plan.tryFrom {
		plan.tryFrom, plan.cut = start, "room"
	}
	plan.countFrom = max(earliest, plan.tryFrom-reach)
	return plan
}

// rebuildingTrial returns the trial of an own set if it needs rebuilt counters and this node can rebuild them, or nil.
func (s *Service) rebuildingTrial(c candidate, examples int) *Trial {
	if !c.isOwn || s.answers.Archive == nil || s.Counters == nil || s.checker.VelocityCounters() == nil {
		return nil
	}
	view := s.checker.Load()
	trial := s.newOwnTrial(view.OwnRules().Program, c.program, examples).withView(view)
	if len(trial.changes.neededFacts().Counters) == 0 {
		return nil
	}
	return trial
}

// rebuild is one trial on the merged history.
type rebuild struct {
	*Service
	trial    *Trial
	history  *mergedHistory
	plan     replayPlan
	reach    *apiv1.Reach
	throttle pacer
	started  time.Time
	limit    time.Duration

	lacksCopies bool
}

func (s *Service) tryOnMergedHistory(ctx context.Context, trial *Trial, req *apiv1.TryRulesRequest) (*apiv1.TrialResult, error) {
	return runAlone(ctx, s, req, func(ctx context.Context) (*apiv1.TrialResult, error) {
		r := &rebuild{
			Service: s, trial: trial, throttle: pacer{ctx: ctx, workStart: time.Now()},
			started: s.Now(), limit: capToDeadline(ctx, requestTimeLimit(req)),
		}
		if err := r.prepare(ctx, req); err != nil {
			return nil, err
		}
		r.replayChecks(ctx)
		r.readOutcomes(ctx)
		if err := cmp.Or(ctx.Err(), r.history.err); err != nil {
			return nil, err
		}
		return r.result(), nil
	})
}

// prepare surveys the history, and chooses the period.
func (r *rebuild) prepare(ctx context.Context, req *apiv1.TryRulesRequest) (err error) {
	r.reach = &apiv1.Reach{ToMs: cmp.Or(req.ToMs, r.started.UnixMilli()+1), Institutions: 1, Merged: true}
	lookBack := r.trial.changes.reach() * 9 / 8 // the windows of a busy subject are that much longer
	budget := min(maxReplayed, int(max(0, r.limit.Seconds())*replayedPerSecond))
	survey := &apiv1.SurveyHistoryRequest{FromMs: max(0, req.FromMs-lookBack), ToMs: r.reach.ToMs, Limit: uint32(budget + 2*checklog.ChecksPerMark)}
	if r.history, err = r.surveyHistory(ctx, survey); err != nil {
		return err
	}
	oldest, keptFrom := min(r.reach.ToMs, cmp.Or(r.history.survey.OldestMs, r.reach.ToMs)), r.history.survey.KeptFromMs
	r.plan = planReplay(r.history.survey.MarksMs, req.FromMs, lookBack, budget)
	coverage := r.answers.Coverage(r.plan.countFrom, r.reach.ToMs)
	r.reach.Missing, r.lacksCopies = r.missingNodes(coverage), len(coverage.Uncopied) > 0
	r.reach.FromMs, r.reach.Cut = cmp.Or(r.plan.tryFrom, oldest), r.plan.cut
	if keptFrom > r.plan.tryFrom {
		r.reach.FromMs, r.reach.Cut = min(keptFrom, r.reach.ToMs), "kept"
	}
	return nil
}

// hasTimeLeft pauses as the pacer requires, and reports whether less than this share of the time limit is used.
func (r *rebuild) hasTimeLeft(percent time.Duration) bool {
	if r.throttle.step() != nil {
		return false
	}
	return r.throttle.steps%recordsPerStep != 0 || r.Now().Sub(r.started) < r.limit*percent/100
}

func (r *rebuild) replayChecks(ctx context.Context) {
	counters := r.newRecounter()
	r.trial.own.recounter = counters
	defer func() { r.trial.own.recounter = nil }() // free the counters before the payments are grouped
	period := &apiv1.ReadHistoryRequest{FromMs: r.plan.countFrom, ToMs: r.reach.ToMs}
	loaded := r.readLoadedRows(ctx, period)
	var following [][]byte
	count := func(d *apiv1.Decision) {
		if d.AtMs < r.plan.tryFrom || d.Payment.Refund {
			counters.count(d, nil)
		} else {
			_ = r.trial.Add(d) // it never fails
		}
		following = loaded.follow(d, counters.paidAt)
	}
	fetch := func(id, institution string) *apiv1.Decision {
		d := r.history.fetch(ctx, id, institution)
		if d == nil {
			counters.gaps.extend(gapKept, counters.now)
		}
		return d
	}
	r.history.each(ctx, period, loaded.inOrder(func(record *apiv1.HistoryRecord) bool {
		if !r.hasTimeLeft(80) || r.trial.Full() {
			r.reach.ToMs, r.reach.EndedEarly = max(record.AtMs, r.reach.FromMs), true
			return false
		}
		if r.lacksCopies {
			counters.gaps.extend(gapNode, record.AtMs)
		}
		counters.now, following = record.AtMs, nil
		counters.replay.Add(record.Data, count, fetch)
		for _, outcome := range following {
			counters.replay.Add(outcome, count, fetch)
		}
		return true
	}))
	counters.gaps.isBlamed[gapOrder] = loaded.hasMissedOrder
	r.reach.CounterGaps = counters.gaps.blamedNames()
}

// readOutcomes adds how the tried payments have ended, up to the present.
func (r *rebuild) readOutcomes(ctx context.Context) {
	r.trial.hasOldestOutcomeFirst = true
	period := &apiv1.ReadHistoryRequest{FromMs: r.plan.tryFrom, ToMs: math.MaxInt64, OnlyOutcomes: true}
	r.history.each(ctx, period, func(record *apiv1.HistoryRecord) bool {
		if o, institution := checklog.ReadOutcome(record.Data); o != nil && (institution == "" || institution == r.Institution()) {
			r.trial.SeeOutcome(o)
		}
		r.reach.OutcomesCut = !r.hasTimeLeft(95)
		return !r.reach.OutcomesCut
	})
}

func (r *rebuild) result() *apiv1.TrialResult {
	r.trial.setPacer(&r.throttle)
	result, reach := r.trial.Result(), r.reach
	reach.Payments, result.Reach = result.Reach.Payments, reach
	reach.OutcomesDeleted = r.history.survey.OutcomesFromMs > reach.FromMs
	for _, gap := range r.history.survey.Gaps {
		if gap.FromMs < reach.ToMs && reach.FromMs <= gap.ToMs {
			reach.LeftOut += gap.Checks
		}
	}
	if r.Brake != nil && !r.Brake.CanBrake() { // siblings share the payers that they know
		reach.WithoutBrake = 1
	}
	r.trial.changes.markMissingDecisions(result)
	return result
}
