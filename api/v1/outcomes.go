package apiv1

import (
	"slices"

	"github.com/risknet/risknet/risk/outcome"
)

// IsAuthorizationResult reports whether result is the outcome of a payment's authorization. All other
// results are later findings, such as a chargeback. A payment can have both an authorization
// outcome and a finding.
func IsAuthorizationResult(result string) bool { return outcome.Parse(result).IsAuthorization() }

// Authorization returns the outcome of the authorization (approved, declined or reversed), or nil if none was
// reported. A reversal is final.
func (x *Decision) Authorization() *PaymentOutcome {
	if i := slices.IndexFunc(x.GetOutcomes(), func(o *PaymentOutcome) bool { return o.Result == outcome.Reversed.String() }); i >= 0 {
		return x.Outcomes[i]
	}
	for _, o := range slices.Backward(x.GetOutcomes()) {
		if IsAuthorizationResult(o.Result) {
			return o
		}
	}
	return nil
}

// LastFinding returns the latest finding about the payment (charged_back, confirmed_fraud or
// confirmed_good), or nil. A chargeback does not replace confirmed_fraud, and ends with dispute_won.
func (x *Decision) LastFinding() *PaymentOutcome { return x.standing().Finding }

func (x *Decision) standing() (s outcome.Standing[*PaymentOutcome]) {
	for _, o := range x.GetOutcomes() {
		s.Add(o, outcome.Parse(o.Result))
	}
	return s
}

// HasOutcome reports whether result is the payment's authorization outcome, its latest finding, or the last step of its
// dispute. A confirmed fraud that was charged back has both findings.
func (x *Decision) HasOutcome(result string) bool {
	s := x.standing()
	finding := outcome.Parse(s.Finding.GetResult())
	switch wanted := outcome.Parse(result); wanted {
	case outcome.ChargedBack:
		return s.Dispute == wanted && finding.IsFraud()
	case outcome.DisputeWon:
		return s.Dispute == wanted
	default:
		return wanted != outcome.None && (x.Authorization().GetResult() == result || finding == wanted)
	}
}

// PaidHistory is the [CheckRequest.History] of a payment with an unknown result.
const PaidHistory = "paid"

// The values of [CheckResponse.HistoryNote].
const (
	HistoryKnown    = "known"
	HistoryCovered  = "covered"
	HistoryUnstored = "unstored"
)
