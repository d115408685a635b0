package trials

import (
	"time"

	"github.com/risknet/risknet/api/stored"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/node/serving/decisions"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
)

// recounter counts stored checks again, with the code that counts live checks and those of a backtest.
type recounter struct {
	checker *check.Checker
	replay  *decisions.Replay
	needed  *rules.NeededFacts
	gaps    *counterGaps
	cold    *coldStart
	now     int64 // the time of the current record
	paidAt  int64 // the time at which the last check counts
	checks  int

	query   check.Query
	verdict risk.Verdict
}

func (r *rebuild) newRecounter() *recounter {
	c := &recounter{needed: r.trial.changes.neededFacts(), cold: r.trial.own.coldStart}
	c.gaps = newCounterGaps(r.nodes, r.plan.countFrom, c.needed)
	c.checker = r.checker.NewRecounter(r.plan.checks, func() time.Time { return time.UnixMilli(c.now) }, r.trial.changes.programs()...)
	c.replay = decisions.NewReplay(r.Institution(), r.plan.countFrom, c.needed, func(a *decisions.Archive) { r.Counters.Connect(a, c.checker) })
	c.query.FindEarlier = c.replay.FindEarlier
	return c
}

// count counts a check with the advice that it got. It adds the counters from before the check to facts, which may be nil.
func (c *recounter) count(d *apiv1.Decision, facts *rules.Facts) {
	q, v := &c.query, &c.verdict
	q.Payment, q.Institution = readPayment(d.Payment), d.Institution
	q.Now, q.IsPast, q.DecisionID = time.UnixMilli(d.AtMs), stored.IsPast(d), d.Id
	q.Subjects, _ = AppendSubjects(q.Subjects[:0], d)
	v.Advice, v.Reasons = parseAdvice(d.Answer.GetAdvice()), v.Reasons[:0]
	for _, r := range d.Answer.GetReasons() {
		limit := risk.AmountLimit{Amount: r.GetLimitAmount(), IsSet: r.LimitAmount != nil}
		v.Reasons = append(v.Reasons, risk.Reason{Rule: r.Rule, Advice: parseAdvice(r.AdviceBeforeVerification()), Limit: limit})
	}
	c.paidAt = d.AtMs
	if q.IsPast && q.Payment.Time > 0 {
		c.paidAt = min(d.AtMs, q.Payment.Time)
	}
	c.cold.noteCheck(d, q.Subjects)
	c.gaps.advance(d.AtMs)
	c.gaps.noteTokenKeys(q, c.needed.Parties)
	isComplete := c.checker.Recount(q, v, facts)
	c.checks++
	if !isComplete || c.checks%recordsPerStep == 0 && c.checker.FindMemoryShortage() != nil { // only the latter notices lost habits
		c.gaps.extend(gapMemory, d.AtMs)
	}
}
