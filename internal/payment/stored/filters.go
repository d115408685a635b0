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
