package surface

import (
	apiv1 "github.com/risknet/risknet/api/v1"
)

func _() {
	var _ apiv1.CheckResponse
	var _ apiv1.Listing
	var _ apiv1.Override
	var _ apiv1.Payment
	var _ apiv1.Receipt
	var _ apiv1.SubmitRequest
}
