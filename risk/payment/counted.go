package payment

import (
	"cmp"

	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/outcome"
)

// IsCounted reports whether a check concerns a pending payment. A request that specifies no phase gets
// PhasePre, so a check in that phase may also be a plain lookup or a customer screening. Zero means PhasePre.
func IsCounted(phase risk.Phase, purpose risk.Purpose, hasAmountOrID bool) bool {
	switch phase {
	case risk.PhaseIn:
		return true
	case 0, risk.PhasePre:
		return hasAmountOrID && purpose&(risk.PurposeOnboarding|risk.PurposeInvestigation) == 0
	default:
		return false
	}
}

// IsCountedByName is like [IsCounted], with the names that a request uses. They may be empty.
func IsCountedByName(phaseName, purposeName string, hasAmountOrID bool) bool {
	// A node refuses an invalid name. The error for an empty one would be slow to build.
	phase, _ := risk.ParsePhase(cmp.Or(phaseName, risk.PhasePre.String()))
	var purpose risk.Purpose
	if purposeName != "" {
		purpose, _ = risk.ParsePurpose(purposeName)
	}
	return IsCounted(phase, purpose, hasAmountOrID)
}

// Counted says how the counters have a payment.
type Counted struct {
	AtMs   int64 // when it counts: at its first check, or at the check that let it pass after a stop or a decline
	Amount int64
	IsRow  bool // AtMs is the time in a file

	IsPaid, HasPassed bool
}

// Counted returns how the counters have the payment, whose approval only a reversal undoes. It is zero if they do not.
func (p *Payment[S]) Counted() (counted Counted) {
	if !p.IsCounted() {
		return counted
	}
	counted = Counted{AtMs: p.First().eventMs(), Amount: p.CountedAmount, IsRow: p.First().IsPast}
	for i, c := range p.Checks {
		passesAgain := counted.HasPassed && !Stops(c.Advice) && !p.Checks[i-1].IsRefused() && p.authorizationBefore(c).Result != outcome.Declined
		if i > 0 && !passesAgain && !c.IsRefused() && !c.IsPast {
			counted.AtMs = c.AtMs
		}
		counted.HasPassed = counted.HasPassed || !Stops(c.Advice)
	}
	wasApproved := p.hasResult(outcome.Approved)
	counted.HasPassed = counted.HasPassed || wasApproved
	counted.IsPaid = !p.hasResult(outcome.Reversed) && (wasApproved || !p.isReleased && p.Authorization() != outcome.Declined)
	return counted
}
