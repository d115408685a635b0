package ownrules

import (
	"fmt"
	"log/slog"
	"slices"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/check/brake"
	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/node/base/shared"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
)

type testNode struct {
	*Keeper
	t   *testing.T
	dir string
	now time.Time
}

func newTestNode(t *testing.T) *testNode {
	n := &testNode{t: t, dir: t.TempDir(), now: time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)}
	n.open()
	t.Cleanup(func() { n.must(n.Records.Close()) })
	return n
}

func (n *testNode) must(err error) {
	n.t.Helper()
	if err != nil {
		n.t.Fatal(err)
	}
}

func (n *testNode) open() {
	e := &env.Env{
		Config: &config.Config{Data: n.dir}, Log: slog.New(slog.DiscardHandler),
		Now:   func() time.Time { return n.now },
		Nodes: func() ([]*risk.NodeRecord, error) { return nil, nil },
	}
	checker, err := check.New(check.Config{Now: e.Now})
	n.must(err)
	n.Keeper, err = Open(e, Dependencies{Records: shared.New(e), Checker: checker, CopyPayers: func() *brake.Payers { return brake.NewPayers(1) }})
	n.must(err)
}

// change carries out a call, restarts the node, and returns the set in force.
func (n *testNode) change(call *apiv1.OwnRulesCall, program *rules.Program) string {
	call.After = n.current.Load().running.Id
	n.must(n.records.Change(func() ([]shared.Record, error) { return n.recordsFor(call, program, "officer") }))
	n.must(n.Records.Close())
	n.open()
	return n.current.Load().running.Set
}

// publish publishes the rules r1 to rN.
func (n *testNode) publish(count int, percent uint32) string {
	source := []byte("name: own\non_error: {pre: step_up, in: step_up, post: observe}\nrules:\n")
	for i := 1; i <= count; i++ {
		source = fmt.Appendf(source, "  - {id: r%d, phase: [in], when: payment.amount == %[1]d, advice: deny, reason: {en: t, zh: t}}\n", i)
	}
	program, err := rules.CompileOwn(source)
	n.must(err)
	return n.change(&apiv1.OwnRulesCall{Change: &apiv1.OwnRulesCall_Source{Source: source}, MayStop: percent * 10_000}, program)
}

func (n *testNode) rollBack() string {
	return n.change(&apiv1.OwnRulesCall{Change: &apiv1.OwnRulesCall_RollBackTo{RollBackTo: n.current.Load().running.Before}}, nil)
}

func (n *testNode) wantWatch(baseline string, percent uint32) {
	n.t.Helper()
	s := n.current.Load()
	if s.watch == nil || s.running.Baseline != baseline || stopLimit(s.running) != percent*10_000 {
		n.t.Fatalf("watching: %t, against %s with %d ppm; want %s with %d%%", s.watch != nil, s.running.Baseline, stopLimit(s.running), baseline, percent)
	}
}

func TestChangesOfOneDayAreWatchedTogether(t *testing.T) {
	type step struct {
		hoursLater, rules int
		percent           uint32
		wantBaseline      int // its number of rules
		wantPercent       uint32
	}
	for name, steps := range map[string][]step{
		"one after another":       {{0, 1, 0, 0, 1}, {0, 2, 0, 0, 1}, {0, 3, 0, 0, 1}, {24, 4, 0, 3, 1}},
		"daily additions":         {{0, 1, 0, 0, 1}, {23, 2, 0, 0, 1}, {23, 3, 0, 1, 1}, {23, 4, 0, 2, 1}},
		"a limit lasts for a day": {{0, 1, 60, 0, 60}, {23, 2, 0, 0, 60}, {23, 3, 0, 1, 1}},
		"two limits and a retry":  {{0, 1, 60, 0, 60}, {13, 2, 5, 0, 65}, {0, 2, 5, 0, 65}, {13, 3, 0, 1, 5}},
		"no new rule":             {{0, 2, 5, 0, 5}, {0, 1, 5, 0, 5}},
		"a lowered limit":         {{0, 1, 60, 0, 60}, {13, 1, 2, 0, 2}, {13, 2, 0, 0, 2}},
		"no limit":                {{0, 1, 100, 0, 100}, {0, 2, 0, 1, 1}},
	} {
		t.Run(name, func(t *testing.T) {
			n := newTestNode(t)
			sets := map[int]string{0: apiv1.NoOwnRules}
			for _, s := range steps {
				n.now = n.now.Add(time.Duration(s.hoursLater) * time.Hour)
				sets[s.rules] = n.publish(s.rules, s.percent)
				n.wantWatch(sets[s.wantBaseline], s.wantPercent)
			}
		})
	}
}

func TestBrakeOffAcceptsASet(t *testing.T) {
	n := newTestNode(t)
	first := n.publish(1, 0)
	n.change(&apiv1.OwnRulesCall{Change: &apiv1.OwnRulesCall_BrakeOff{BrakeOff: true}}, nil)
	n.publish(2, 0)
	n.publish(3, 0)
	n.wantWatch(first, 1)
}

func TestRollbackKeepsEarlierChangesUnderTheBrake(t *testing.T) {
	n := newTestNode(t)
	first, second := n.publish(1, 0), n.publish(2, 0)
	n.must(n.records.Put(brakedRecord(second, &apiv1.BrakeRule{Rule: "own/r1", BrakedAtMs: 1})))
	if got := n.rollBack(); got != first {
		t.Fatalf("restored %s, want %s", got, first)
	}
	n.wantWatch(apiv1.NoOwnRules, 1)
	if got := n.current.Load().rules.Braked; !slices.Equal(got, []string{"own/r1"}) {
		t.Errorf("braked rules: %v", got)
	}
}

func TestRollbackToASettledSetIsNotWatched(t *testing.T) {
	n := newTestNode(t)
	first := n.publish(1, 0)
	n.now = n.now.Add(check.FirstDay)
	n.publish(2, 0)
	n.rollBack()
	if n.current.Load().watch != nil {
		t.Error("the rollback is watched")
	}
	n.publish(3, 0)
	n.wantWatch(first, 1)
}
