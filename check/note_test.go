package check

import (
	"testing"

	"github.com/risknet/risknet/risk"
)

const noteRules = `
name: notes
on_error: {pre: deny, in: limit, post: observe}
rules:
  - id: quiet
    phase: [pre, in, post]
    when: payee.black
    advice: deny
    reason: {en: The payee is listed., zh: 收款方在名单内。}
`

// A note about an unreadable part of the query appears in the answer. If the note has Fails set,
// the rule set's on_error advice applies.
func TestNotesAreInTheAnswer(t *testing.T) {
	c := newChecker(t, newTestSource(), 0, Config{})
	q := queryFor(keysFrom(0, 1)...)
	q.Notes = []Note{{Text: "subjects[1].value: is a placeholder", Subject: 1}}
	if v := mustCheck(t, c, q); v.Advice != risk.Allow || len(v.Reasons) != 1 || v.Reasons[0].Rule != risk.ReasonInput || v.Reasons[0].Subject != 1 {
		t.Fatalf("got %s with reasons %+v, want allow with one note about subject 1", v.Advice, v.Reasons)
	}
	q.Notes = []Note{{Text: "subjects[1].value: cannot be read", Subject: 1, Fails: true}}
	if v := mustCheck(t, c, q); v.Advice != risk.StepUp {
		t.Fatalf("without rules: got %s, want step_up", v.Advice)
	}
	c.ApplyBatch(Batch{Version: 1, Rules: []RuleSet{{Version: 1, Text: []byte(noteRules)}}}) // installs the rule set
	for phase, want := range map[risk.Phase]risk.Advice{risk.PhasePre: risk.Deny, risk.PhaseIn: risk.Limit, risk.PhasePost: risk.Observe} {
		q.Payment.Phase = phase
		if v := mustCheck(t, c, q); v.Advice != want {
			t.Errorf("%s: got %s, want %s", phase, v.Advice, want)
		}
	}
}
