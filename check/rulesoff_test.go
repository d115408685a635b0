package check

import (
	"testing"

	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules/industry"
)

func TestCheckAllocatesNothingWhileARuleIsOff(t *testing.T) {
	c := newChecker(t, newTestSource(), 0, Config{})
	// ApplyBatch applies a batch of state changes to the checker.
	c.ApplyBatch(Batch{Rules: []RuleSet{{Version: 1, Text: industry.Source}}, Off: []RuleOff{{Rule: "payee-hint", Until: risk.MaxTimeMillis}}})
	q, v := queryFor(keyNumber(7)), &risk.Verdict{}
	check := func() {
		if err := c.Check(q, v); err != nil {
			t.Fatal(err)
		}
	}
	check()
	if n := testing.AllocsPerRun(100, check); n != 0 {
		t.Errorf("got %v allocations per check, want 0", n)
	}
	if len(c.RulesOff()) != 1 {
		t.Errorf("got disabled rules %v, want one", c.RulesOff())
	}
}

func TestDisablingRuleDoesNotRecompile(t *testing.T) {
	c := newChecker(t, newTestSource(), 0, Config{})
	set := []RuleSet{{Version: 1, Text: industry.Source}}
	c.ApplyBatch(Batch{Rules: set})
	program := c.Load().Program
	c.ApplyBatch(Batch{Rules: set, Off: []RuleOff{{Rule: "payee-hint", Until: risk.MaxTimeMillis}}})
	if v := c.Load(); v.Program != program || len(v.rules.periodAt(v.Time).program.Rules()) != len(program.Rules())-1 {
		t.Error("the program was compiled again, or still runs the rule")
	}
	c.ApplyBatch(Batch{Rules: []RuleSet{{Version: 1, Text: []byte(ruleTexts["cautious"])}}}) // same version, different text
	if c.Load().Program.Hash() == program.Hash() {
		t.Error("a different text with the same version was not compiled")
	}
}
