package payment

import "github.com/risknet/risknet/risk"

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
	// An empty name gives zero, and a node refuses an invalid one.
	phase, _ := risk.ParsePhase(phaseName)
	purpose, _ := risk.ParsePurpose(purposeName)
	return IsCounted(phase, purpose, hasAmountOrID)
}
