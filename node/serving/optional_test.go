package serving

import "github.com/risknet/risknet/node/usual"

// Callers find these methods by type assertion, so nothing else would notice a renamed one.
var _ finalCounter = (*usual.Keeper)(nil)
