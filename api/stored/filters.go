package stored

import (
	"slices"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk/outcome"
)

// WithdrawnFraud is the value of a search's outcome filter for [IsWithdrawnFraud].
const WithdrawnFraud = "withdrawn_fraud"

// IsWithdrawnFraud reports whether a check was confirmed as fraud, and no longer is.
func IsWithdrawnFraud(d *apiv1.Decision) bool {
	fraud := outcome.ConfirmedFraud.String()
	return !d.HasOutcome(fraud) && slices.ContainsFunc(d.Outcomes, func(o *apiv1.PaymentOutcome) bool { return o.Result == fraud })
}
