package trials

import (
	"slices"
	"time"

	"github.com/risknet/risknet/api/stored"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/node/serving/decisions"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
)

// counting counts stored checks again, with the code that counts live checks and those of a backtest.
type counting struct {
	checker *check.Checker
	replay  *decisions.Replay
	paidAt  int64 // the time at which the last check counts

	query   check.Query
	verdict risk.Verdict
}

func (s *Service) newCounting(checker *check.Checker, from int64, needed *rules.NeededFacts) *counting {
	c := &counting{checker: checker}
	c.replay = decisions.NewReplay(s.Institution(), from, needed, func(a *decisions.Archive) { s.Counters.Connect(a, checker) })
	c.query.FindEarlier = c.replay.FindEarlier
	return c
}

// load sets the query and the verdict of a stored check.
func (c *counting) load(d *apiv1.Decision) {
	q, v := &c.query, &c.verdict
	q.Payment, q.Institution = ReadPayment(d.Payment), d.Institution
	q.Now, q.IsPast, q.DecisionID = time.UnixMilli(d.AtMs), stored.IsPast(d), d.Id
	q.Subjects, _ = AppendSubjects(q.Subjects[:0], d)
	q.OwnFacts, q.ClampedFacts, q.History.IsSet = AppendOwnFacts(q.OwnFacts[:0], d), d.ClampedFacts, d.History
	v.Advice, v.Reasons = parseAdvice(d.Answer.GetAdvice()), v.Reasons[:0]
	for _, r := range d.Answer.GetReasons() {
		limit := risk.AmountLimit{Amount: r.GetLimitAmount(), IsSet: r.LimitAmount != nil}
		v.Reasons = append(v.Reasons, risk.Reason{Rule: r.Rule, Advice: parseAdvice(r.AdviceBeforeVerification()), Limit: limit})
	}
	c.paidAt = d.AtMs
	if q.IsPast && q.Payment.Time > 0 {
		c.paidAt = min(d.AtMs, q.Payment.Time)
	}
}

// recounter is the counting of a trial. It knows where its counters are incomplete.
type recounter struct {
	*counting
	needed *rules.NeededFacts
	reach  int64 // of the needed counters
	gaps   *counterGaps
	now    int64 // the time of the current record
	checks int
}

func (r *rebuild) newRecounter() *recounter {
	c := &recounter{needed: r.trial.changes.neededFacts(), reach: r.trial.changes.reach()}
	c.gaps = newCounterGaps(r.history.survey, r.plan.countFrom, c.needed)
	checker := r.checker.NewRecounter(r.plan.checks, func() time.Time { return time.UnixMilli(c.now) }, r.trial.changes.programs()...)
	c.counting = r.newCounting(checker, r.plan.countFrom, c.needed)
	return c
}

// count counts a check with the advice that it got. It adds the counters from before the check to facts, which may be nil.
func (c *recounter) count(d *apiv1.Decision, facts *rules.Facts) {
	c.load(d)
	c.gaps.advance(d.AtMs)
	c.gaps.noteTokenKeys(&c.query, slices.ContainsFunc(c.needed.Counters, func(c *rules.Counter) bool { return c.HasDistinct || !c.IsBuiltIn }))
	if facts != nil && d.History && c.gaps.completeFor(c.paidAt) >= c.reach {
		c.forgetStored(facts)
	}
	isComplete := c.checker.Recount(&c.query, &c.verdict, facts)
	if c.checks++; c.checks%recordsPerStep == 0 {
		c.checker.FitMemory()
		isComplete = isComplete && c.checker.FindMemoryShortage() == check.MemoryShortage{} // only this notices lost habits
	}
	if !isComplete {
		c.gaps.extend(gapMemory, d.AtMs)
	}
}

// forgetStored removes the stored values that are rebuilt. Those of a loaded row can be too high, because the declines of
// earlier rows may have been loaded after it.
func (c *recounter) forgetStored(facts *rules.Facts) {
	facts.Counters = slices.DeleteFunc(facts.Counters, func(r rules.Reading) bool {
		return slices.ContainsFunc(c.needed.Counters, func(counter *rules.Counter) bool { return counter.ID == r.ID })
	})
	if !c.needed.ReadsToday() {
		return
	}
	for _, subjects := range [][]rules.SubjectFacts{facts.ByRole[:], facts.ByKind[:]} {
		for i := range subjects {
			subjects[i].Moves.PaidCountToday, subjects[i].Moves.PaidAmountToday = 0, 0
		}
	}
}
