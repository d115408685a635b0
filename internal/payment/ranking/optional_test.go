package ranking

import "github.com/risknet/risknet/client"

// Callers find these methods by type assertion, so nothing else would notice a renamed one.
var _ indexedNode = (*client.Client)(nil)
