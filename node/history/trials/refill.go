package trials

import (
	"cmp"
	"context"
	"math"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/node/serving/checklog"
	"github.com/risknet/risknet/node/serving/decisions"
	"github.com/risknet/risknet/risk"
)

const (
	// surveyedChecks tells a short history from a long one, which gets manyChecks of memory for its attempts.
	surveyedChecks, manyChecks = 20 * checklog.ChecksPerMark, 1 << 20

	// lateRecords allows for checks that are stored late, and for the clocks of siblings.
	lateRecords = 5 * time.Second
)

// StoringTime lets a check that has just been counted reach its log, and the siblings.
const StoringTime = 250 * time.Millisecond

// A fill is close to the present after a ShortPass over the newest history. It stops trying after MaxLongPasses.
const (
	ShortPass     = 5 * time.Second
	MaxLongPasses = 10
)

// History is the merged history of the institution's nodes, with that of their guests. It can be replayed once.
type History struct {
	Checks int   // roughly, and at most about a million
	Oldest int64 // the time of the oldest stored check; never earlier than now if there is none
	// CompleteSince is the end of the last period whose checks were deleted, or not stored.
	CompleteSince int64

	// ReadUntil has the time up to which a whole replay reads each node. It is [math.MaxInt64] for one that answers.
	ReadUntil map[risk.ID]int64

	service *Service
	merged  *mergedHistory     // nil if the node keeps no decisions
	nodes   map[string]risk.ID // the siblings
	now     int64
}

// Replay describes a replay of a [History].
type Replay struct {
	Into     *check.Refill
	From, To int64
	// OutcomesFrom is the time of the oldest check whose authorization matters. It may precede From.
	OutcomesFrom int64
	// IsAwaited says that checks are stale until the replay ends. It then leaves no pauses for them.
	IsAwaited bool
	// IsUrgent says that the replay need not wait for the newest checks to be stored.
	IsUrgent bool
	// OnRecord, if not nil, is called before each record. The records of a removed node count as this node's.
	OnRecord func(node risk.ID, at int64)
	// OnProgress is called from time to time. An error ends the replay.
	OnProgress func(percent uint32) error
}

// CopiedUntil returns the time up to which the history has a sibling's records. It is [math.MaxInt64] while the sibling
// answers, because [Service.OpenHistory] then waits for the rest.
func (s *Service) CopiedUntil(sibling string) int64 {
	if s.answers.Archive == nil || s.answers.Copies.IsAnswering(sibling) {
		return math.MaxInt64
	}
	return s.answers.Copies.NewestOf(sibling)
}

// OpenOwnHistory is like OpenHistory, but has only this node's checks and their outcomes.
func (s *Service) OpenOwnHistory(ctx context.Context, from int64) (*History, error) {
	h, err := s.OpenHistory(ctx, from)
	if err == nil && h.merged != nil {
		h.merged.isOwnOnly = true
	}
	return h, err
}

// OpenHistory waits until the node has the records since a time of the siblings that answer.
func (s *Service) OpenHistory(ctx context.Context, from int64) (*History, error) {
	siblings, err := s.Siblings()
	if err = cmp.Or(err, s.answers.Copies.Await(ctx, from)); err != nil {
		return nil, err
	}
	h := &History{
		service: s, Oldest: s.Now().UnixMilli(), Checks: checklog.ChecksPerMark,
		ReadUntil: map[risk.ID]int64{s.ID: math.MaxInt64}, nodes: map[string]risk.ID{},
	}
	for _, sibling := range siblings {
		h.nodes[sibling.Name], h.ReadUntil[sibling.Node] = sibling.Node, s.CopiedUntil(sibling.Name)
	}
	if s.answers.Archive == nil {
		return h, nil
	}
	if h.merged, err = s.surveyHistory(ctx, &apiv1.SurveyHistoryRequest{FromMs: max(0, from), ToMs: h.Oldest + oneDay, Limit: surveyedChecks}); err != nil {
		return nil, err
	}
	survey := h.merged.survey
	h.Checks += len(survey.MarksMs) * checklog.ChecksPerMark
	h.Oldest, h.CompleteSince = min(h.Oldest, cmp.Or(survey.OldestMs, h.Oldest)), survey.KeptFromMs
	for _, gap := range survey.Gaps {
		if gap.Checks > 0 { // a crash loses only moments
			h.CompleteSince = max(h.CompleteSince, gap.ToMs)
		}
	}
	if h.Checks > surveyedChecks {
		h.Checks = manyChecks
	}
	return h, nil
}

// Now returns the time that the replay has reached.
func (h *History) Now() time.Time { return time.UnixMilli(h.now) }

// Replay counts the records of a period.
func (h *History) Replay(ctx context.Context, job Replay) (err error) {
	if h.merged == nil {
		return nil
	}
	s, throttle := h.service, pacer{ctx: ctx, workStart: time.Now(), isOff: job.IsAwaited}
	var search decisions.RequestState
	defer s.answers.Recorder.End(&search)
	counters := h.newCounting(job, &search)
	first, lastOutcome := max(job.From, h.Oldest), job.To
	visit := func(origin string, record *apiv1.HistoryRecord) bool {
		if err = throttle.step(); err == nil && throttle.steps%recordsPerStep == 0 {
			s.answers.Recorder.End(&search) // it keeps files open
			err = job.OnProgress(uint32(min(99, 100*max(0, record.AtMs-first)/max(1, s.Now().UnixMilli()-first))))
		}
		if err != nil {
			return false
		}
		if record.AtMs > lastOutcome && !checklog.IsFor(checklog.Decisions|checklog.Refunds, record.Data) {
			return true
		}
		if h.now = record.AtMs; job.OnRecord != nil {
			job.OnRecord(cmp.Or(h.nodes[origin], s.ID), record.AtMs)
		}
		counters.replay.Add(record.Data, counters.countIfServed, func(id, institution string) *apiv1.Decision {
			return h.merged.fetch(ctx, id, institution)
		})
		err = job.Into.EndRecord()
		return err == nil
	}
	from := max(0, job.From)
	readUntil := func(to int64) {
		if err == nil && from < to {
			h.merged.each(ctx, &apiv1.ReadHistoryRequest{FromMs: from, ToMs: to}, visit)
			from = to
		}
	}
	if job.Into.HasBuiltIns() {
		// The node can keep its changes only for a moment, so first get close to the present.
		for range MaxLongPasses {
			started := time.Now()
			if readUntil(s.Now().Add(-lateRecords).UnixMilli()); time.Since(started) < ShortPass {
				break
			}
		}
		stop := job.Into.FollowLive()
		defer stop()
		followed := s.Now().UnixMilli()
		if !job.IsUrgent {
			env.Pause(ctx, StoringTime)
			s.answers.Copies.CatchUp(ctx)
		}
		// The node has noted later outcomes. The history may still lack their checks, so they would release other amounts.
		lastOutcome = (followed + s.Now().UnixMilli()) / 2
	}
	readUntil(job.To)
	if err = cmp.Or(err, h.merged.err, ctx.Err()); err != nil || throttle.steps == 0 {
		return err
	}
	if job.Into.HasBuiltIns() && len(h.nodes) > 0 {
		env.Pause(ctx, StoringTime) // a sibling's retry would count again if its event came after the merge
	}
	return job.Into.Merge()
}

func (h *History) newCounting(job Replay, search *decisions.RequestState) *counting {
	s := h.service
	c := s.newCounting(job.Into.Checker, job.OutcomesFrom, job.Into.Needed())
	c.replay.WithGuests, c.replay.StartsAt = true, job.From
	c.query.FindEarlier = func(q *check.Query) (at int64, advice risk.Advice, subjects uint32) {
		if at, advice, subjects = c.replay.FindEarlier(q); subjects != 0 {
			return at, advice, subjects
		}
		return s.answers.Recorder.FindEarlierThan(search, q, h.now) // a file may have been checked again much later
	}
	return c
}

// countIfServed skips the checks of other institutions, which no node counts.
func (c *counting) countIfServed(d *apiv1.Decision) {
	if d.Answer.GetOtherInstitution() == nil {
		c.load(d)
		c.checker.Recount(&c.query, &c.verdict, nil)
	}
}
