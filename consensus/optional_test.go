package consensus

import "github.com/risknet/risknet/internal/sys/socketwait"

// Callers find these methods by type assertion, so nothing else would notice a renamed one.
var _ socketwait.Wrapper = (*gatedConn)(nil)
