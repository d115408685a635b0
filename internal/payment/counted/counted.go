// Package counted decides which checks count as payments, for the node and for the programs that send them.
package counted

import "github.com/risknet/risknet/risk"

// IsPayment reports whether a check concerns a pending payment. A request that specifies no phase gets
// PhasePre, so a check in that phase may also be a plain lookup or a customer screening. Zero means PhasePre.
func IsPayment(phase risk.Phase, purpose risk.Purpose, hasAmountOrID bool) bool {
	switch phase {
	case risk.PhaseIn:
		return true
	case 0, risk.PhasePre:
		return hasAmountOrID && purpose&(risk.PurposeOnboarding|risk.PurposeInvestigation) == 0
	default:
		return false
	}
}

// IsPaymentByName is like [IsPayment], with the names that a request uses. They may be empty.
func IsPaymentByName(phaseName, purposeName string, hasAmountOrID bool) bool {
	// An empty name gives zero, and a node refuses an invalid one.
	phase, _ := risk.ParsePhase(phaseName)
	purpose, _ := risk.ParsePurpose(purposeName)
	return IsPayment(phase, purpose, hasAmountOrID)
}
