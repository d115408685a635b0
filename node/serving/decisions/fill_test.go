package decisions_test

import (
	"cmp"
	"fmt"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/check/countlog"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/node/history/answers"
	"github.com/risknet/risknet/node/history/copies"
	"github.com/risknet/risknet/node/history/trials"
	"github.com/risknet/risknet/node/serving/decisions"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/payment"
	"github.com/risknet/risknet/rules"
)

const storyRules = `name: story
on_error: {pre: step_up, in: step_up, post: observe}
counters:
  tried: {by: payee, window: 30d}
  passed: {by: payee, only: passed, window: 30d}
  spent: {by: payee, only: paid, window: 30d}
rules:
  - {id: limit, phase: [pre, in], when: counters.spent.amount < 0, advice: deny, reason: {en: A., zh: 甲。}}
`

// filledCounters are declared counters that count nothing until their fill begins.
type filledCounters struct {
	t        *testing.T
	now      func() time.Time
	checker  *check.Checker
	archive  *decisions.Archive
	recorder *decisions.Recorder
}

func newFilledCounters(t *testing.T, now func() time.Time) *filledCounters {
	t.Helper()
	velocity := check.NewVelocityCounters(1024, 0, 16<<20)
	velocity.UseLog(countlog.New(0))
	velocity.Registry().Manage(func(uint64) check.CounterStage { return check.CounterFilling })
	checker, err := check.New(check.Config{Dynamics: velocity, Institution: "acme", Now: now})
	if err == nil {
		err = checker.Reset(t.Context(), decisions.EmptySource{}, check.Batch{Version: 1, Rules: []check.RuleSet{{Version: 1, Text: []byte(storyRules)}}})
	}
	if err != nil {
		t.Fatal(err)
	}
	return &filledCounters{t: t, now: now, checker: checker}
}

func queryOf(d *apiv1.Decision) (*check.Query, risk.Advice) {
	q := &check.Query{Institution: d.Institution, Now: time.UnixMilli(d.AtMs), DecisionID: d.Id, Payment: trials.ReadPayment(d.Payment)}
	q.Subjects, _ = trials.AppendSubjects(nil, d)
	advice, _ := risk.ParseAdvice(d.Answer.Advice)
	return q, advice
}

// authorizations passes approvals and declines on to a checker, after any earlier callback.
type authorizations struct{}

func (authorizations) Connect(archive *decisions.Archive, checker *check.Checker) {
	earlier := archive.OnAuthorization
	archive.OnAuthorization = func(d *apiv1.Decision, result string, before payment.Counted) {
		if earlier != nil {
			earlier(d, result, before)
		}
		q, advice := queryOf(d)
		q.Before = before
		checker.Correct(q, advice, map[string]check.Correction{"approved": check.Approved, "declined": check.Declined}[result])
	}
}

func (c *filledCounters) Connect(archive *decisions.Archive, recorder *decisions.Recorder) {
	c.archive, c.recorder = archive, recorder
	authorizations{}.Connect(archive, c.checker)
}

func (c *filledCounters) Count(d *apiv1.Decision) string {
	q, advice := queryOf(d)
	q.IsPast = d.GetPast()
	var facts rules.Facts
	c.checker.Recount(q, &risk.Verdict{Advice: advice}, &facts)
	return fmt.Sprint(facts.Counters)
}

func (c *filledCounters) Fill(between func()) {
	e := &env.Env{Config: &config.Config{}, Identity: identity.Identity{Institution: "acme"}, Now: c.now}
	e.Nodes = func() ([]*risk.NodeRecord, error) { return nil, nil }
	service := trials.NewService(e, &answers.Service{Env: e, Archive: c.archive, Recorder: c.recorder, Copies: copies.New(e)}, c.checker, nil)
	service.Counters = authorizations{}
	definitions, refill, started := c.checker.Load().Program.NeededFacts().Counters, c.checker.NewRefill(), c.now().UnixMilli()
	stores := map[*rules.Counter]*check.CounterStore{}
	for _, definition := range definitions {
		stores[definition] = check.NewCounterStore(definition.CounterShape)
		stores[definition].SkipBefore(started)
		refill.Add(definition, stores[definition])
	}
	_, err := service.Replay(c.t.Context(), trials.Replay{
		Into: refill, To: func() int64 { return started }, OnRecord: func(int64) { between() }, OnProgress: func(uint32) error { return nil },
	})
	if err = cmp.Or(err, refill.GoLive(c.t.Context(), func(*check.Counter, bool) bool { return true })); err != nil {
		c.t.Fatal(err)
	}
	for definition, store := range stores {
		if since := store.Since(0); since >= started {
			c.t.Errorf("the fill has given %s no history", definition.Name)
		}
	}
}

func TestTheTableAndTheSearchAgree(t *testing.T) {
	t.Parallel()
	newCounters := func(now func() time.Time) decisions.StoryCounters { return newFilledCounters(t, now) }
	fromTable, duringFill := map[int]int{}, 0
	for seed := range uint64(4) {
		want := decisions.PlayStory(t, seed, 0, newCounters).Told
		for _, tableBytes := range []int{1 << 10, 1 << 20} { // the small table is full after a few checks
			story := decisions.PlayStory(t, seed, tableBytes, newCounters)
			fromTable[tableBytes] += story.FromTable
			duringFill += story.DuringFill
			got := story.Told
			for i := range max(len(got), len(want)) {
				if i >= min(len(got), len(want)) || got[i] != want[i] {
					t.Fatalf("seed %d, %d bytes, event %d:\n%q\nthe search gives\n%q", seed, tableBytes, i, got[i:min(i+1, len(got))], want[i:min(i+1, len(want))])
				}
			}
		}
	}
	if small, large := fromTable[1<<10], fromTable[1<<20]; small < 20 || large <= small || duringFill < 20 {
		t.Errorf("the small table has served %d outcomes, the large one %d, and both %d during a fill", small, large, duringFill)
	}
}
