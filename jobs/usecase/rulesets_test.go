package usecase_test

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/jobs/explain"
	"github.com/risknet/risknet/jobs/usecase"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
)

func rulesWithLargeAbove(amount int) []byte {
	return fmt.Appendf(nil, `name: test
on_error: {pre: step_up, in: step_up, post: observe}
rules:
  - id: large
    phase: [pre]
    when: payment.currency == "CNY" && payment.amount > %d
    advice: step_up
    reason: {en: Large., zh: 大额。}
`, amount)
}

func TestRuleSetsChange(t *testing.T) {
	n := startNetwork(t, 1)
	hub := n.connect("hub")
	t.Run("of the hub", func(t *testing.T) { testRulesOfTheHub(t, hub, n.author(hub)) })
	t.Run("own", func(t *testing.T) { testOwnRules(t, hub) })
}

func testRulesOfTheHub(t *testing.T, hub *client.Client, author *client.Author) {
	for _, amount := range []int{200, 300} { // the sets 2 and 3
		_, err := hub.PublishRules(t.Context(), author, rulesWithLargeAbove(amount))
		must(t, err)
	}
	first, err := usecase.ReadRulesState(t.Context(), hub)
	must(t, err)
	some := risk.RulesAtSomeInstitutions
	for _, c := range []struct { // each case begins where the one before has ended
		name    string
		request interface {
			Plan(context.Context, explain.Node) (*usecase.RulesPlan, error)
		}
		wantErr     string // a part of the error, or of NoEffect
		needsQuorum bool
		ended       uint32
		warning     usecase.WarningKind
	}{
		{name: "the set in force", request: usecase.ActivateRules{Version: 1}, wantErr: "already in force"},
		{name: "the set in force at some", request: usecase.StageRules{Version: 1, Stage: some}, wantErr: "in force everywhere"},
		{name: "mistyped stage", request: usecase.StageRules{Version: 2, Stage: some, Institutions: []string{"shadw"}}, wantErr: `did you mean "shadow"`},
		{name: "shadow", request: usecase.StageRules{Version: 2, Stage: risk.RulesInShadow}},
		{name: "an institution twice", request: usecase.StageRules{Version: 2, Stage: some, Institutions: []string{"hub", "hub"}}, needsQuorum: true},
		{name: "another set ends the rollout", request: usecase.ActivateRules{Version: 3}, needsQuorum: true, ended: 2},
		{name: "a higher limit", request: usecase.ActivateRules{Version: 3, StopLimitPPM: 20_000}, needsQuorum: true},
		{name: "off for too long", request: usecase.SwitchRule{Rule: "large", IsOff: true, Hours: 25}, wantErr: "must be 1 to 24"},
		{name: "mistyped rule", request: usecase.SwitchRule{Rule: "larg", IsOff: true, Hours: 1}, wantErr: `did you mean "large"`},
		{name: "on while it is on", request: usecase.SwitchRule{Rule: "large"}, wantErr: "is not off"},
		{name: "off", request: usecase.SwitchRule{Rule: "large", IsOff: true, Hours: 1}},
		{name: "shadow again", request: usecase.StageRules{Version: 2, Stage: risk.RulesInShadow}},
		{name: "rollback", request: usecase.RollBackRules{Now: time.Now()}, ended: 2},
		{name: "second rollback", request: usecase.RollBackRules{Now: time.Now()}, wantErr: "was rolled back"},
		{name: "an earlier set needs one key", request: usecase.StageRules{Version: 3, Stage: risk.RulesEverywhere}},
	} {
		plan, err := c.request.Plan(t.Context(), hub)
		if err == nil {
			err = plan.NoEffect
		}
		if err != nil || c.wantErr != "" {
			if c.wantErr == "" || !strings.Contains(fmt.Sprint(err), c.wantErr) {
				t.Fatalf("%s: got %v, want %q", c.name, err, c.wantErr)
			}
			continue
		}
		if plan.NeedsQuorum != c.needsQuorum || plan.EndedRollout != c.ended || plan.Warnings.Has(c.warning) != (c.warning != "") {
			t.Errorf("%s: got quorum %t, ended %d, warnings %v", c.name, plan.NeedsQuorum, plan.EndedRollout, plan.Warnings)
		}
		if _, err := plan.Apply(t.Context(), author); err != nil {
			t.Fatalf("%s: %v", c.name, err)
		}
	}
	last, err := usecase.ReadRulesState(t.Context(), hub)
	must(t, err)
	if len(last.Off) != 1 || last.Off[0].Rule != "large" {
		t.Errorf("after two changes of the set, these rules are off: %v", last.Off)
	}
	if last.Active != 3 || last.VerifySeen(first.Fingerprint()) == nil || last.VerifySeen(last.Fingerprint()) != nil {
		t.Errorf("set %d is in force, with the fingerprint %s after %s", last.Active, last.Fingerprint(), first.Fingerprint())
	}
}

func testOwnRules(t *testing.T, node *client.Client) {
	source := rulesWithLargeAbove(100)
	stopped := uint32(30_000)
	for _, c := range []struct { // each case begins where the one before has ended
		name      string
		request   usecase.ChangeOwnRules
		wantErr   string // a part of the error, or of NoEffect
		wantLimit uint32
		isAbove   bool // the trial
	}{
		{name: "brake without a set", request: usecase.ChangeOwnRules{Action: usecase.OwnRulesBrakeOff}, wantErr: "no own rule set"},
		{name: "publish", request: usecase.ChangeOwnRules{Source: source, StopLimitPPM: 25_000}, wantLimit: 25_000, isAbove: true},
		{name: "the same set", request: usecase.ChangeOwnRules{Source: source}, wantErr: "already in force"},
		{name: "a colleague was faster", request: usecase.ChangeOwnRules{Source: source, After: "older"}, wantErr: "in the meantime"},
		{name: "a switch keeps the limit", request: usecase.ChangeOwnRules{Action: usecase.OwnRulesSwitch, Rule: "large", Mode: rules.Shadow}, wantLimit: 25_000},
		{name: "rollback", request: usecase.ChangeOwnRules{Action: usecase.OwnRulesRollBack}},
		{name: "second rollback", request: usecase.ChangeOwnRules{Action: usecase.OwnRulesRollBack}, wantErr: "was restored by a rollback"},
	} {
		status, err := node.OwnRules(t.Context(), "")
		must(t, err)
		c.request.Now = time.Now()
		if c.request.After == "" {
			c.request.After = status.InForce().Id
		}
		plan, err := c.request.Plan(t.Context(), node)
		if err == nil {
			err = plan.NoEffect
		}
		if err != nil || c.wantErr != "" {
			if c.wantErr == "" || !strings.Contains(fmt.Sprint(err), c.wantErr) {
				t.Fatalf("%s: got %v, want %q", c.name, err, c.wantErr)
			}
			continue
		}
		plan.AddTrial(&client.DraftTrial{Stopped: &stopped})
		if plan.Call.MayStop != c.wantLimit || plan.Warnings.Has(usecase.OwnRulesAboveStopLimit) != c.isAbove {
			t.Errorf("%s: got the limit %d, and the warnings %v", c.name, plan.Call.MayStop, plan.Warnings)
		}
		if _, _, err := plan.Apply(t.Context(), node); err != nil {
			t.Fatalf("%s: %v", c.name, err)
		}
	}
}

func TestRulesTrialWarnsOnlyAboveTheLimit(t *testing.T) {
	for stopped, want := range map[uint32]bool{10_000: false, 10_001: true} {
		warnings := usecase.RulesTrialWarnings(&client.DraftTrial{Stopped: &stopped}, risk.DefaultStopLimit, 1)
		if warnings.Has(usecase.RulesAboveStopLimit) != want {
			t.Errorf("%d stopped: got %v", stopped, warnings)
		}
	}
}
