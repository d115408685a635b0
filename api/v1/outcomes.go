package apiv1

import (
	"slices"

	"github.com/risknet/risknet/risk/outcome"
)

// IsAuthorizationResult reports whether result is the outcome of a payment's authorization. All other
// results are later findings, such as a chargeback. A payment can have both an authorization
// outcome and a finding.
func IsAuthorizationResult(result string) bool { return outcome.Parse(result).IsAuthorization() }

// Authorization returns the outcome of the authorization (approved or declined), or nil if none was
// reported.
func (x *Decision) Authorization() *PaymentOutcome {
	for _, o := range slices.Backward(x.GetOutcomes()) {
		if IsAuthorizationResult(o.Result) {
			return o
		}
	}
	return nil
}

// LastFinding returns the latest finding about the payment (charged_back, confirmed_fraud or
// confirmed_good), or nil. A chargeback does not replace confirmed_fraud.
func (x *Decision) LastFinding() (finding *PaymentOutcome) {
	for _, o := range x.GetOutcomes() {
		if outcome.Parse(o.Result).Replaces(outcome.Parse(finding.GetResult())) {
			finding = o
		}
	}
	return finding
}

// HasOutcome reports whether result is the payment's authorization outcome or its latest finding.
// A confirmed fraud that was charged back has both findings.
func (x *Decision) HasOutcome(result string) bool {
	finding := x.LastFinding().GetResult()
	if outcome.Parse(result) == outcome.ChargedBack && outcome.Parse(finding).IsFraud() {
		return slices.ContainsFunc(x.Outcomes, func(o *PaymentOutcome) bool { return o.Result == result })
	}
	return result != "" && (x.Authorization().GetResult() == result || finding == result)
}
