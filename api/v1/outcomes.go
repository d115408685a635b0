package apiv1

import "slices"

// IsAuthorizationResult reports whether result is the outcome of a payment's authorization. All other
// results are later findings, such as a chargeback. A payment can have both an authorization
// outcome and a finding.
func IsAuthorizationResult(result string) bool { return result == "approved" || result == "declined" }

// Authorization returns the outcome of the authorization (approved or declined), or nil if none was
// reported.
func (x *Decision) Authorization() *PaymentOutcome { return x.lastOutcome(true) }

// LastFinding returns the latest finding about the payment (charged_back, confirmed_fraud or
// confirmed_good), or nil.
func (x *Decision) LastFinding() *PaymentOutcome { return x.lastOutcome(false) }

// HasOutcome reports whether result is the payment's authorization outcome or its latest finding.
func (x *Decision) HasOutcome(result string) bool {
	return result != "" && (x.Authorization().GetResult() == result || x.LastFinding().GetResult() == result)
}

func (x *Decision) lastOutcome(wantAuthorization bool) *PaymentOutcome {
	for _, o := range slices.Backward(x.GetOutcomes()) {
		if IsAuthorizationResult(o.Result) == wantAuthorization {
			return o
		}
	}
	return nil
}
