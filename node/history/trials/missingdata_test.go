package trials

import (
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/rules"
)

func TestTrialWithoutSomeMembersIsIncomplete(t *testing.T) {
	for name, reach := range map[string]*apiv1.Reach{
		"quiet":    {Quiet: 1},
		"down":     {Institutions: 1, Missing: []*apiv1.Missing{{Name: "member-2"}}},
		"dropped":  {Institutions: 1, LeftOut: 30},
		"complete": {Institutions: 1},
	} {
		result := &apiv1.TrialResult{Reach: reach}
		markPartialCoverage(result)
		for _, change := range []*apiv1.Change{result.Stopped, result.Released} {
			if change.GetAll().GetAll().GetIncomplete() != (name != "complete") {
				t.Errorf("%s: got %v", name, result)
			}
		}
	}
}

func TestUnchangedRuleWithoutInputsNeitherSkipsNorHidesPayments(t *testing.T) {
	compile := func(lines string) *rules.Program {
		p, err := rules.CompileOwn([]byte(`name: own
on_error: {pre: step_up, in: step_up, post: observe}
facts: {age: {type: 0..99, default: 0, meaning: {en: x, zh: x}}}
rules:
` + lines))
		if err != nil {
			t.Fatal(err)
		}
		return p
	}
	rule := func(id, when string) string {
		return "  - {id: " + id + ", phase: [pre, in], when: '" + when + "', advice: deny, reason: {en: x, zh: x}}\n"
	}
	plain := rule("plain", "payment.amount > 0")
	for _, when := range []string{`!("vip" in payee.lists)`, "facts.age < 5"} {
		reader := rule("reader", when)
		for active, wantSkipped := range map[string]uint64{reader: 0, plain: 1} {
			trial := new(Service).newOwnTrial(compile(active), compile(reader+plain), 0)
			trial.lookupRecordedCounters = withoutCounters(t)
			got := runTrial(t, trial, []*apiv1.Decision{newDecision(1, "a", 1, 1)})
			if got.BeforeFacts != wantSkipped || got.Stopped.All.All.Payments != 1-wantSkipped {
				t.Errorf("%s, with %s active: %d skipped, stopped %v", when, active, got.BeforeFacts, got.Stopped.All.All)
			}
		}
	}
}
