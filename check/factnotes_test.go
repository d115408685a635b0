package check

import (
	"fmt"
	"strings"
	"testing"

	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
)

func TestAnswerNamesTheRequiredFactThatFailedARule(t *testing.T) {
	program, err := rules.CompileOwn([]byte(`name: own
on_error: {pre: step_up, in: step_up, post: observe}
facts:
  logins: {type: 0..20, required: true, meaning: {en: l, zh: l}}
rules:
  - {id: guessing, phase: [pre, in], when: facts.logins >= 5, advice: deny, reason: {en: r, zh: r}}
`))
	if err != nil {
		t.Fatal(err)
	}
	c := newOwnChecker(t, OwnRules{Program: program})
	for value, want := range map[string]struct {
		advice risk.Advice
		note   string
	}{
		"":     {risk.StepUp, "rules that use them failed: logins"},
		"many": {risk.StepUp, "rules that use them failed: logins"},
		"-1":   {risk.StepUp, "rules that use them failed: logins"},
		"25":   {risk.Deny, "nearest bound was used: logins"},
		"4":    {risk.Allow, ""},
	} {
		v := finalVerdict(t, c, &Query{OwnFacts: []risk.Fact{{Name: "logins", Value: value}}})
		text := fmt.Sprint(v.Reasons)
		if v.Advice != want.advice || !strings.Contains(text, want.note) || strings.Contains(text, "default") {
			t.Errorf("%q: got %v with %s", value, v.Advice, text)
		}
	}
}
