package wire

import apiv1 "github.com/risknet/risknet/api/v1"

// Callers find these methods by type assertion, so nothing else would notice a renamed one.
var (
	_ vtMessage = (*apiv1.CheckRequest)(nil)
	_ vtMessage = (*apiv1.CheckResponse)(nil)
	_ vtMessage = (*apiv1.CheckBatchRequest)(nil)
	_ vtMessage = (*apiv1.CheckBatchResponse)(nil)
)
