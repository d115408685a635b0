package usecase_test

import (
	"context"
	"fmt"
	"slices"
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/jobs/usecase"
	"github.com/risknet/risknet/rules"
)

// storedOwnRules is a node with an own set and no lists.
type storedOwnRules struct{ status *apiv1.OwnRulesStatus }

func (n storedOwnRules) OwnRules(context.Context, string) (*apiv1.OwnRulesStatus, error) {
	return n.status, nil
}

func (storedOwnRules) OwnLists(context.Context) ([]*apiv1.OwnList, error) { return nil, nil }

func nodeWith(source []byte, brake *apiv1.BrakeStatus, exempt ...string) storedOwnRules {
	history := []*apiv1.OwnPublication{{ExemptLimits: exempt}}
	return storedOwnRules{&apiv1.OwnRulesStatus{Source: source, Brake: brake, History: history, SupportsExemptLimits: true}}
}

func setWithRule(when, fields string) []byte {
	return fmt.Appendf(nil, "name: own\non_error: {pre: step_up, in: step_up, post: observe}\nrules:\n"+
		"  - {id: daily, phase: in, when: %q, advice: deny, reason: {en: a, zh: a}%s}\n", when, fields)
}

func dailyLimit(amount int, fields string) []byte {
	return setWithRule(fmt.Sprint("payer.paid_amount_today + payment.amount > ", amount), fields)
}

func counterLimit(amount int) []byte {
	set := setWithRule(fmt.Sprint("counters.today.present && counters.today.amount + payment.amount > ", amount), "")
	return append(set, "counters: {today: {by: payer, only: paid, window: day}}\n"...)
}

// trialStopping returns a trial in which one rule has stopped some of 1,000 payments.
func trialStopping(rule string, payments uint64) *client.DraftTrial {
	return &client.DraftTrial{Result: &apiv1.TrialResult{
		Reach:   &apiv1.Reach{Payments: &apiv1.Count{Payments: 1000}},
		Stopped: &apiv1.Change{ByRule: []*apiv1.Tally{{Name: rule, All: &apiv1.Count{Payments: payments}}}},
	}}
}

func TestSpendingLimitIsExemptOnlyAfterATrial(t *testing.T) {
	const id, exempt, watched = "own/daily", usecase.LimitIsExempt, usecase.LimitIsWatched
	limit, otherLimit, passed := dailyLimit(100_000, ""), dailyLimit(200_000, ""), trialStopping(id, 10)
	watching := &apiv1.BrakeStatus{State: "watching"}
	braked := &apiv1.BrakeStatus{State: "watching", Rules: []*apiv1.BrakeRule{{Rule: id, BrakedAtMs: 1}}}
	empty, noPayments := nodeWith(nil, nil), &client.DraftTrial{Result: &apiv1.TrialResult{}}
	inYuan := dailyLimit(1000, "")
	for name, c := range map[string]struct {
		node       storedOwnRules
		source     []byte
		mayStop    uint32
		trial      *client.DraftTrial
		wantExempt bool
		wantNote   usecase.WarningKind
	}{
		"passed":                   {empty, limit, 0, passed, true, exempt},
		"no payments yet":          {empty, limit, 0, noPayments, true, exempt},
		"in yuan":                  {empty, inYuan, 0, noPayments, false, watched},
		"in yuan, a quiet trial":   {empty, inYuan, 0, trialStopping(id, 0), false, watched},
		"a counter":                {empty, counterLimit(100_000), 0, noPayments, true, exempt},
		"a counter, in yuan":       {empty, counterLimit(1000), 0, noPayments, false, watched},
		"low, and exempt before":   {nodeWith(inYuan, watching, id), inYuan, 0, noPayments, true, ""},
		"another rule stops many":  {empty, limit, 0, trialStopping("own/other", 900), true, exempt},
		"stopped too many":         {empty, limit, 0, trialStopping(id, 11), false, watched},
		"within a raised limit":    {empty, limit, 50_000, trialStopping(id, 11), true, exempt},
		"skipped":                  {empty, limit, 0, nil, false, watched},
		"out of time":              {empty, limit, 0, &client.DraftTrial{Result: &apiv1.TrialResult{Reach: &apiv1.Reach{EndedEarly: true}}}, false, watched},
		"brake: on":                {empty, dailyLimit(100_000, ", brake: on"), 0, passed, false, watched},
		"no limit":                 {empty, setWithRule("payment.amount > 1000", ""), 0, passed, false, ""},
		"an earlier release":       {storedOwnRules{&apiv1.OwnRulesStatus{}}, limit, 0, passed, false, watched},
		"unchanged, without trial": {nodeWith(limit, watching, id), limit, 0, nil, true, ""},
		"brake: off was removed":   {nodeWith(dailyLimit(100_000, ", brake: off"), watching), limit, 0, nil, true, ""},
		"changed, without trial":   {nodeWith(limit, watching, id), otherLimit, 0, nil, false, watched},
		"changed and tried":        {nodeWith(limit, watching, id), otherLimit, 0, passed, true, exempt},
		"leaves shadow mode":       {nodeWith(dailyLimit(100_000, ", mode: shadow"), watching), limit, 0, passed, true, exempt},
		"compared with itself":     {nodeWith(limit, watching), limit, 0, passed, false, watched},
		"braked and unchanged":     {nodeWith(limit, braked), limit, 0, passed, false, ""},
		"braked and corrected":     {nodeWith(limit, braked), otherLimit, 0, passed, true, exempt},
	} {
		plan, err := usecase.ChangeOwnRules{Source: c.source, StopLimitPPM: c.mayStop}.Plan(t.Context(), c.node)
		must(t, err)
		plan.AddTrial(c.trial)
		var note usecase.WarningKind
		for _, warning := range plan.Warnings {
			note += warning.Kind
		}
		if got := slices.Contains(plan.Call.ExemptLimits, id); got != c.wantExempt || note != c.wantNote {
			t.Errorf("%s: exempt is %t, with the note %q", name, got, note)
		}
	}
}

func TestMissingListIsRefusedOnlyInANewOrChangedRule(t *testing.T) {
	const when = `!("vip" in payee.lists)`
	stored, inShadow := setWithRule(when, ""), setWithRule(when, ", mode: shadow")
	for name, c := range map[string]struct {
		active    []byte
		request   usecase.ChangeOwnRules
		isRefused bool
	}{
		"new":         {nil, usecase.ChangeOwnRules{Source: stored}, true},
		"changed":     {stored, usecase.ChangeOwnRules{Source: setWithRule(when+" && payment.amount > 5", "")}, true},
		"turned on":   {inShadow, usecase.ChangeOwnRules{Action: usecase.OwnRulesSwitch, Rule: "daily", Mode: rules.On}, true},
		"unchanged":   {stored, usecase.ChangeOwnRules{Source: stored}, false},
		"turned off":  {stored, usecase.ChangeOwnRules{Action: usecase.OwnRulesSwitch, Rule: "daily", Mode: rules.Shadow}, false},
		"rolled back": {stored, usecase.ChangeOwnRules{Action: usecase.OwnRulesRollBack, Set: "earlier"}, false},
	} {
		plan, err := c.request.Plan(t.Context(), nodeWith(c.active, nil))
		if (err != nil) != c.isRefused || err == nil && !plan.Warnings.Has(usecase.WarnMissingList) {
			t.Errorf("%s: got %v", name, err)
		}
	}
}
