package trials

import (
	"context"
	"math"
	"slices"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/node/serving/checklog"
	"github.com/risknet/risknet/rules"
)

const (
	// sampledChecks is how many of the newest checks an estimate reads.
	sampledChecks = 50 * checklog.ChecksPerMark
	// minSampledSpan keeps a burst from passing for the usual rate.
	minSampledSpan = 10 * minuteMillis
)

// addEstimates adds the memory that the declared counters of a candidate will need to its trial.
func (s *Service) addEstimates(ctx context.Context, c candidate, result *apiv1.TrialResult) error {
	velocity := s.checker.VelocityCounters()
	if c.program == nil || len(c.program.Set().Counters) == 0 || velocity == nil || s.answers.Archive == nil {
		return nil
	}
	sample, span, err := s.countSample(ctx, c.program)
	if err != nil {
		return err
	}
	live := velocity.Registry()
	room, _ := velocity.Room()
	programs := s.checker.Load().RulePrograms(s.Now().UnixMilli())
	other, sizes := programs.Own, map[uint64]int64{}
	if c.isOwn {
		other = programs.Network
	}
	for _, program := range (check.RulePrograms{Own: other}).All() {
		for _, definition := range program.NeededFacts().Counters {
			if !definition.Only.IsAboutHabit() {
				sizes[definition.ID] = live.BytesOf(definition.ID)
			}
		}
	}
	for _, definition := range c.program.Set().Counters {
		delete(sizes, definition.ID)
	}
	for _, bytes := range sizes {
		room -= bytes
	}
	result.CounterRoom = max(0, room)
	for _, definition := range c.program.Set().Counters {
		bytes := sample.Get(definition).Store().Forecast(max(1, float64(definition.Window.Millis)/float64(span)))
		bytes = max(bytes, live.BytesOf(definition.ID))
		result.Counters = append(result.Counters, &apiv1.CounterEstimate{Name: definition.Name, Bytes: bytes})
		room -= bytes
	}
	if room < 0 {
		result.Reach.WithoutMemory = 1
	}
	return nil
}

// countSample counts the newest checks into empty counters. It also returns the time that their payments span.
func (s *Service) countSample(ctx context.Context, program *rules.Program) (sample *check.CounterRegistry, span int64, err error) {
	period := &apiv1.ReadHistoryRequest{ToMs: s.Now().UnixMilli() + 1}
	history, err := s.surveyHistory(ctx, &apiv1.SurveyHistoryRequest{ToMs: period.ToMs, Limit: sampledChecks + 2*checklog.ChecksPerMark})
	if err != nil {
		return nil, 0, err
	}
	marks := history.survey.MarksMs
	if slices.Sort(marks); len(marks) > sampledChecks/checklog.ChecksPerMark {
		period.FromMs = marks[len(marks)-sampledChecks/checklog.ChecksPerMark]
	}
	var now int64
	checker := s.checker.NewRecounter(sampledChecks, func() time.Time { return time.UnixMilli(now) }, program)
	c := s.newCounting(checker, period.FromMs, program.NeededFacts())
	c.replay.WithGuests = true
	first, last := int64(math.MaxInt64), int64(0)
	count := func(d *apiv1.Decision) {
		c.countIfServed(d)
		first, last = min(first, c.paidAt), max(last, c.paidAt)
	}
	history.each(ctx, period, func(record *apiv1.HistoryRecord) bool {
		if now = record.AtMs; !checklog.IsOutcome(record.Data) {
			c.replay.Add(record.Data, count, nil)
		}
		return true
	})
	return checker.VelocityCounters().Registry(), max(minSampledSpan, last-first), ctx.Err()
}
