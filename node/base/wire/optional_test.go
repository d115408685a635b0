package wire

import apiv1 "github.com/risknet/risknet/api/v1"

// Callers find these methods by type assertion, so nothing else would notice a renamed one.
var (
	_ apiv1.RawDecoder = (*RawRequest)(nil)
	_ apiv1.RawEncoder = (*RawResponse)(nil)
)
