package check

import "github.com/risknet/risknet/risk"

// setLimit sets the amount of a verdict whose advice is limit.
func (w *workspace) setLimit() {
	v := w.verdict
	v.Limit = risk.AmountLimit{}
	if v.Advice != risk.Limit {
		return
	}
	var limits risk.Limits
	for i := range v.Reasons {
		r := &v.Reasons[i]
		if r.Rule == risk.ReasonIdentity { // it has answered all stops before it
			limits = risk.Limits{}
		}
		limits.Add(r.Advice, r.Limit)
	}
	v.Limit = limits.Smallest()
}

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
