package check

import (
	"testing"

	"github.com/risknet/risknet/risk"
)

func TestLookUpCountsNothing(t *testing.T) {
	now := startTime
	c := newCountingChecker(t, NewVelocityCounters(1000, 0, 0), modelRules, &now)
	paidBefore := func(id int, phase risk.Phase, isLookUp bool) int64 {
		q := newPayment(id, numberedSubject(risk.KindPhone, risk.RolePayer, 1))
		q.Payment.Phase, q.IsLookUp = phase, isLookUp
		mustCheck(t, c, q)
		return q.Facts().ByRole[risk.RolePayer].Moves.PaidCountToday
	}
	paidBefore(1, risk.PhaseIn, false)
	for id, phase := range []risk.Phase{0, risk.PhasePre, risk.PhaseIn, risk.PhasePost} {
		if got := paidBefore(10+id, phase, true); got != 1 {
			t.Errorf("a look-up in phase %v sees %d payments, want 1", phase, got)
		}
	}
	if got := paidBefore(1, risk.PhaseIn, true); got != 0 {
		t.Errorf("a look-up of the payment sees %d payments, want none, as the payment did", got)
	}
	if got := paidBefore(2, risk.PhaseIn, false); got != 1 {
		t.Errorf("the next payment sees %d payments, want 1", got)
	}
}
