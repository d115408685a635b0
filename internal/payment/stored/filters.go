package stored

import (
	"slices"

	"google.golang.org/protobuf/proto"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/payment/outcome"
)

// WithdrawnFraud is the value of a search's outcome filter for [IsWithdrawnFraud].
const WithdrawnFraud = "withdrawn_fraud"

// IsWithdrawnFraud reports whether a check was confirmed as fraud, and no longer is.
func IsWithdrawnFraud(d *apiv1.Decision) bool {
	fraud := outcome.ConfirmedFraud.String()
	return !d.HasOutcome(fraud) && slices.ContainsFunc(d.Outcomes, func(o *apiv1.PaymentOutcome) bool { return o.Result == fraud })
}

// ForOlderNode returns the search to send if a node refuses request as invalid, or nil. Nodes up to v0.4.0 store
// no refunds. Nodes up to v0.5.0 find withdrawn frauds only among all payments that were confirmed as good.
func ForOlderNode(request *apiv1.ListDecisionsRequest) *apiv1.ListDecisionsRequest {
	if !request.WithRefunds && request.Outcome != WithdrawnFraud {
		return nil
	}
	request = proto.CloneOf(request)
	request.WithRefunds = false
	if request.Outcome == WithdrawnFraud {
		request.Outcome = outcome.ConfirmedGood.String()
	}
	return request
}

// unlimited is below any limit that a search for everything reaches as it counts down from the maximum.
const unlimited = 1 << 31

// HidesOnlyFindings recognizes the search of "decision report" up to v0.6.0: by outcome, and without a limit. That
// release reads no payers from its file, so findings without a decision would look like a payee's only payments.
func HidesOnlyFindings(request *apiv1.ListDecisionsRequest) bool {
	return request.Outcome != "" && request.Limit > unlimited && !request.WithRefunds
}

// IncludeOnlyFindings exempts a search by outcome from [HidesOnlyFindings]. It sets a field that has no other effect
// there, because a v0.6.0 node would refuse a new field instead of passing it to its siblings.
func IncludeOnlyFindings(request *apiv1.ListDecisionsRequest) { request.WithRefunds = true }
