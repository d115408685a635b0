package serving

import (
	"testing"

	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/risk"
)

type recordedPayments struct {
	answers         [risk.Deny + 1]uint32
	uncertain       [risk.Deny + 1]uint32
	calls           int
	stoppedPayments int
}

func (r *recordedPayments) Count(_ string, certain, uncertain *[risk.Deny + 1]uint32) {
	r.calls++
	for advice := range certain {
		r.answers[advice] += certain[advice]
		r.uncertain[advice] += uncertain[advice]
	}
}

func (r *recordedPayments) CountChanged(_ string, network, _ risk.Advice, isUncertain bool) {
	if isUncertain {
		r.uncertain[network]++
	} else {
		r.answers[network]++
	}
}

func (r *recordedPayments) RecordStoppedPayment(*check.Query, *risk.Verdict) { r.stoppedPayments++ }

// An answer is uncertain if its cause is stale data, damaged data, an error or an unreadable field.
// The test has one denial for each of these four causes. It also has three ordinary denials, caused
// by a listing, a rule and a local override.
func TestUncertainAnswersAreCountedSeparately(t *testing.T) {
	recorded := &recordedPayments{}
	s := &Service{config: Config{Payments: recorded}}
	scratch := &checkScratch{caller: identity.Identity{Institution: "member"}, isServedCaller: true}
	newVerdict := func(rule string, advice risk.Advice) *risk.Verdict {
		return &risk.Verdict{Advice: advice, Stale: rule == risk.ReasonStale, Reasons: []risk.Reason{{Rule: "weak", Advice: risk.Observe}, {Rule: rule, Advice: advice}}}
	}
	count := func(purpose risk.Purpose, v *risk.Verdict) {
		scratch.query.Payment.Purpose, scratch.verdict = purpose, *v
		s.countPayment(scratch, v.Advice)
	}
	for _, rule := range []string{"", "velocity", risk.ReasonOverride, risk.ReasonStale, risk.ReasonDamage, risk.ReasonError, risk.ReasonInput} {
		count(risk.PurposeScreening, newVerdict(rule, risk.Deny))
	}
	count(risk.PurposeScreening, &risk.Verdict{Advice: risk.Allow})
	count(risk.PurposeScreening, newVerdict("weak", risk.Observe))
	count(risk.PurposeOnboarding, newVerdict("", risk.Deny))
	s.flushPayments(scratch)
	s.flushPayments(scratch)       // nothing is left to flush
	scratch.isServedCaller = false // other institutions' payments are not counted
	count(risk.PurposeScreening, &risk.Verdict{Advice: risk.Allow})
	s.flushPayments(scratch)
	if want := (recordedPayments{answers: [risk.Deny + 1]uint32{risk.Allow: 1, risk.Observe: 1, risk.Deny: 3}, uncertain: [risk.Deny + 1]uint32{risk.Deny: 4}, calls: 1, stoppedPayments: 3}); *recorded != want {
		t.Errorf("got counts %+v, want %+v", *recorded, want)
	}
}
