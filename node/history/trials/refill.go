package trials

import (
	"cmp"
	"context"
	"errors"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/node/serving/decisions"
	"github.com/risknet/risknet/risk"
)

const (
	// maxPasses bounds how often a replay follows a count log whose start moves on.
	maxPasses = 10
	// A node that has just started answers within maxOriginWait.
	maxOriginWait, originPause = 10 * time.Second, 20 * time.Millisecond
)

var errSilentOrigin = errors.New("the node does not answer")

// Replay describes a replay of the merged history of the institution's nodes, with that of their guests.
type Replay struct {
	Into *check.Refill
	// Origin, if not empty, is the only node whose records count. The replay fails unless that answers.
	Origin string
	From   int64
	// To returns the end, which may move on meanwhile.
	To func() int64
	// OutcomesFrom is the time of the oldest check whose authorization matters. It may precede From.
	OutcomesFrom int64
	// IsAwaited says that checks are stale until the replay ends. It then leaves no pauses for them.
	IsAwaited bool
	// OnRecord is called before each record.
	OnRecord func(at int64)
	// OnProgress is called from time to time. An error ends the replay.
	OnProgress func(percent uint32) error
}

// Replay waits until the node has the records of the siblings that answer, counts those of a period, and returns its end.
// The node must keep decisions.
func (s *Service) Replay(ctx context.Context, job Replay) (until int64, err error) {
	history, err := s.openHistory(ctx, job)
	if err != nil {
		return 0, err
	}
	var search decisions.RequestState
	defer s.answers.Recorder.End(&search)
	counters, throttle := s.newRefilling(job, &search), pacer{ctx: ctx, workStart: time.Now(), isOff: job.IsAwaited}
	first := max(job.From, history.survey.OldestMs)
	visit := func(record *apiv1.HistoryRecord) bool {
		if err = throttle.step(); err == nil && throttle.steps%recordsPerStep == 0 {
			s.answers.Recorder.End(&search) // it keeps files open
			err = job.OnProgress(uint32(min(99, 100*max(0, record.AtMs-first)/max(1, s.Now().UnixMilli()-first))))
		}
		if err != nil {
			return false
		}
		job.Into.Now = record.AtMs
		job.OnRecord(record.AtMs)
		counters.replay.Add(record.Data, counters.countIfServed, func(id, institution string) *apiv1.Decision {
			return history.fetch(ctx, id, institution)
		})
		return true
	}
	until = max(0, job.From)
	for pass := 0; pass < maxPasses && err == nil && until < job.To(); pass++ {
		period := &apiv1.ReadHistoryRequest{FromMs: until, ToMs: job.To()}
		history.each(ctx, period, visit)
		until = period.ToMs
	}
	return until, cmp.Or(err, history.err, ctx.Err())
}

func (s *Service) openHistory(ctx context.Context, job Replay) (*mergedHistory, error) {
	isSilent := func() bool { return job.Origin != "" && !s.answers.Copies.IsAnswering(job.Origin) }
	for start := time.Now(); isSilent() && time.Since(start) < maxOriginWait && ctx.Err() == nil; {
		env.Pause(ctx, originPause)
	}
	if err := s.answers.Copies.Await(ctx, job.From); err != nil || isSilent() {
		return nil, cmp.Or(err, errSilentOrigin)
	}
	history, err := s.surveyHistory(ctx, &apiv1.SurveyHistoryRequest{FromMs: max(0, job.From), ToMs: job.To(), Limit: 1})
	if err != nil {
		return nil, err
	}
	history.onlyOrigin = job.Origin
	job.Into.SetCompleteSince(history.completeSince())
	return history, nil
}

// CompleteSince returns the end of the last period after a time whose decisions were deleted or not stored, or 0.
func (s *Service) CompleteSince(ctx context.Context, from int64) (int64, error) {
	history, err := s.surveyHistory(ctx, &apiv1.SurveyHistoryRequest{FromMs: from, ToMs: s.Now().UnixMilli(), Limit: 1})
	if err != nil {
		return 0, err
	}
	return history.completeSince(), nil
}

func (h *mergedHistory) completeSince() int64 {
	since := h.survey.KeptFromMs
	for _, gap := range h.survey.Gaps {
		if gap.Checks > 0 { // a crash loses only moments
			since = max(since, gap.ToMs)
		}
	}
	return since
}

func (s *Service) newRefilling(job Replay, search *decisions.RequestState) *counting {
	c := s.newCounting(job.Into.Checker, job.OutcomesFrom, job.Into.Needed())
	c.replay.WithGuests, c.replay.StartsAt = true, job.From
	c.query.FindEarlier = func(q *check.Query) (at int64, advice risk.Advice, subjects uint32) {
		if at, advice, subjects = c.replay.FindEarlier(q); subjects != 0 {
			return at, advice, subjects
		}
		return s.answers.Recorder.FindEarlierThan(search, q, job.Into.Now) // a file may have been checked again much later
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
