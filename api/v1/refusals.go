package apiv1

import "math"

const (
	// MinKnownOutcomes is the number of refused payments whose outcome (fraud or legitimate) must be
	// known before a fraud rate is computed.
	MinKnownOutcomes = 20
	// maxHiddenCount is the largest count that an institution hides instead of reporting it.
	maxHiddenCount = 19
)

// WithKnownOutcome returns the number of refused payments that are known to be either fraud or legitimate.
func (x *Refusals) WithKnownOutcome() uint64 {
	return x.GetFraud().GetPayments() + x.GetGood().GetPayments()
}

// FraudPercent returns the 95% Wilson interval of the fraud rate among refused payments with a
// known outcome, in percent. Each hidden count can be anything from 0 to 19, which widens the
// interval. ok is false if fewer than [MinKnownOutcomes] outcomes are known.
func (x *Refusals) FraudPercent() (from, to int, ok bool) {
	if x.WithKnownOutcome() < MinKnownOutcomes {
		return 0, 0, false
	}
	fraud, good := x.GetFraud(), x.GetGood()
	// GetFew returns the number of institutions that hid their counts.
	low, _ := wilson(fraud.GetPayments(), good.GetPayments()+maxHiddenCount*uint64(good.GetFew()))
	_, high := wilson(fraud.GetPayments()+maxHiddenCount*uint64(fraud.GetFew()), good.GetPayments())
	return int(math.Floor(100 * low)), int(math.Ceil(100 * high)), true
}

// IsMostlyWrong reports whether the whole interval of [Refusals.FraudPercent] is below 50%, meaning
// that most refused payments were legitimate.
func (x *Refusals) IsMostlyWrong() bool {
	_, to, ok := x.FraudPercent()
	return ok && to < 50
}

// wilson returns the 95% Wilson score interval for the proportion hits/(hits+misses).
func wilson(hits, misses uint64) (low, high float64) {
	const z = 1.959964 // 97.5th percentile of the normal distribution
	n := float64(hits + misses)
	proportion := float64(hits) / n
	middle := proportion + z*z/(2*n)
	width := z * math.Sqrt(proportion*(1-proportion)/n+z*z/(4*n*n))
	return max(0, (middle-width)/(1+z*z/n)), min(1, (middle+width)/(1+z*z/n))
}
