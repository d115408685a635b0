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
func TestCheckAgainUsesOriginalCounters(t *testing.T) {
	source, key := newTestSource(), keyNumber(1)
	counters, unknownValues := NewVelocityCounters(100, 0, 0), 0
	// Dynamics is the table of per-subject payment counters. Noted is called for each unknown field value.
	c := newChecker(t, source, 0, Config{Dynamics: counters, Noted: func(string) { unknownValues++ }})
	c.ApplyBatch(Batch{Rules: []RuleSet{{1, []byte(busyPayerRules)}}})
	q, v, earlierFacts := queryFor(key), &risk.Verdict{}, &rules.Facts{}
	q.Subjects[0].Role = risk.RolePayer
	q.Payment = risk.Payment{Phase: risk.PhaseIn, Amount: 100, Currency: "CNY", TransactionID: "T-1", Channel: "kiosk"}
	expectAdvice := func(want risk.Advice) {
		t.Helper()
		if err := c.CheckAgain(q, earlierFacts, v); err != nil || v.Advice != want {
			t.Errorf("got error %v and verdict %+v, want %s", err, v, want)
		}
	}
	expectAdvice(risk.Allow)
	earlierFacts.ByRole[risk.RolePayer].Moves.Count[2] = 3 // three payments in the last hour
	expectAdvice(risk.HoldFunds)
	earlierFacts.ByRole[risk.RolePayer].Moves.Count[2] = 0
	expectAdvice(risk.Allow)
	c.ApplyBatch(source.list(key))
	expectAdvice(risk.Deny)
	if counters.Subjects() != 0 || unknownValues != 0 {
		t.Errorf("CheckAgain counted %d subjects and %d unknown values, want none", counters.Subjects(), unknownValues)
	}
	if mustCheck(t, c, q); counters.Subjects() != 1 || unknownValues != 1 {
		t.Errorf("Check counted %d subjects and %d unknown values, want one of each", counters.Subjects(), unknownValues)
	}
}
