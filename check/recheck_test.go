package check

import (
	"testing"

	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
)

const busyPayerRules = `name: busy-payer
utc_offset: "+08:00"
on_error: {pre: step_up, in: step_up, post: observe}
rules:
  - id: busy-payer
    phase: in
    when: payer.count_1h >= 3 && payment.channel != "app"
    advice: hold_funds
    reason: {en: The payer pays often., zh: 付款人交易频繁。}
`

// CheckAgain uses the original counters with the current listings. It does not count the payment,
// nor report its unknown channel again.
func TestCheckAgainUsesTheCountsOfTheEarlierPayment(t *testing.T) {
	source, key := newTestSource(), keyNumber(1)
	dynamics, unknownWordCount := NewVelocityCounters(100), 0
	c := newChecker(t, source, 0, Config{Dynamics: dynamics, Noted: func(string) { unknownWordCount++ }})
	c.Absorb(Batch{Rules: []RuleSet{{1, []byte(busyPayerRules)}}})
	q, v, earlierFacts := queryFor(key), &risk.Verdict{}, &rules.Facts{}
	q.Subjects[0].Role = risk.RolePayer
	q.Payment = risk.Payment{Phase: risk.PhaseIn, Amount: 100, Currency: "CNY", TransactionID: "T-1", Channel: "kiosk"}
	expectAdvice := func(want risk.Advice) {
		t.Helper()
		if err := c.CheckAgain(q, earlierFacts, v); err != nil || v.Advice != want {
			t.Errorf("%v: %+v, want %s", err, v, want)
		}
	}
	expectAdvice(risk.Allow)
	earlierFacts.ByRole[risk.RolePayer].Moves.Count[2] = 3
	expectAdvice(risk.HoldFunds)
	earlierFacts.ByRole[risk.RolePayer].Moves.Count[2] = 0
	expectAdvice(risk.Allow)
	c.Absorb(source.list(key))
	expectAdvice(risk.Deny)
	if dynamics.Subjects() != 0 || unknownWordCount != 0 {
		t.Errorf("%d subjects and %d words were counted, want none", dynamics.Subjects(), unknownWordCount)
	}
	if mustCheck(t, c, q); dynamics.Subjects() != 1 || unknownWordCount != 1 {
		t.Errorf("a first check counts %d subjects and %d words, want one of each", dynamics.Subjects(), unknownWordCount)
	}
}
