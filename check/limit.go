package check

import "github.com/risknet/risknet/risk"

// isAboveLimit reports whether a rule's amount keeps the payment from being made. Such a payment must
// not count as paid, or it would use up the daily limit that the answer offers.
func (w *workspace) isAboveLimit(amount int64) bool {
	if w.verdict.Advice != risk.Limit {
		return false
	}
	for i := range w.verdict.Reasons {
		if w.verdict.Reasons[i].Limit.IsExceededBy(amount) {
			return true
		}
	}
	return false
}
