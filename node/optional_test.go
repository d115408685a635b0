package node

import "github.com/risknet/risknet/internal/problem/alarmkind"

// Callers find these methods by type assertion, so nothing else would notice a renamed one.
var (
	_ alarmkind.Raised = (*aheadError)(nil)
	_ alarmkind.Raised = (*untrustedError)(nil)
)
