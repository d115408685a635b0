package check

import (
	"testing"

	"github.com/risknet/risknet/risk"
)

const newPayer = `name: new-payer
utc_offset: "+08:00"
on_error: {pre: step_up, in: step_up, post: observe}
rules:
  - id: new-payer
    phase: in
    when: payer.count_30d < 10
    advice: observe
    reason: {en: Who pays is new here., zh: 付款人为新客户。}
`

// A review is what the look back asks with: it must not pass for a payment.
func TestReviewIgnoresRulesAndCountsNoPayment(t *testing.T) {
	source, k := newTestSource(), keyNumber(1)
	dynamics := NewVelocityCounters(100, 0, 0)
	c := newChecker(t, source, 0, Config{Dynamics: dynamics})
	c.ApplyBatch(Batch{Rules: []RuleSet{{1, []byte(newPayer)}}})
	q := queryFor(k)
	q.Subjects[0].Role = risk.RolePayer
	q.Payment = risk.Payment{Phase: risk.PhaseIn, Amount: 100, Currency: "CNY", TransactionID: "T-1"}
	v := &risk.Verdict{}
	if err := c.Review(q, v); err != nil || v.Listed || dynamics.Subjects() != 0 {
		t.Errorf("%v: %+v; %d subjects were learned of", err, v, dynamics.Subjects())
	}
	c.ApplyBatch(source.list(k))
	if err := c.Review(q, v); err != nil || len(v.Reasons) != 1 || v.Reasons[0].Listing != (risk.ListingID{Leaf: 1}) || v.Reasons[0].Advice != risk.Deny {
		t.Errorf("%v: %+v", err, v)
	}
	if v := mustCheck(t, c, q); len(v.Reasons) < 2 || dynamics.Subjects() != 1 {
		t.Errorf("a check gives %d reasons and learns of %d subjects; this test shows nothing", len(v.Reasons), dynamics.Subjects())
	}
	if err := c.Review(&Query{}, v); err != nil {
		t.Error(err)
	}
	empty, _ := New(Config{})
	if err := empty.Review(q, v); err != ErrEmpty {
		t.Errorf("without a state: %v", err)
	}
}
