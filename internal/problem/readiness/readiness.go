// Package readiness defines what nodes and their callers both need to know about a node's readiness.
package readiness

import (
	"errors"
	"time"
)

// DefaultMaxAge is the default of the setting stale.max_age.
const DefaultMaxAge = 30 * time.Second

// ErrNeedsOperator is in the error of a node that has caught up with the network, but stays not ready
// until somebody restores its own data or accepts their loss.
var ErrNeedsOperator = errors.New("an operator must act")

// NeedsOperatorHeader is set in the response to /readyz of such a node.
const NeedsOperatorHeader = "Risknet-Needs-Operator"

// LastGoodCopyHeader is set in the response to /readyz if the node decides from its last good copy, and
// either passes or leaves the payments to a sibling with a longer ledger. Its value says why.
const LastGoodCopyHeader = "Risknet-Last-Good-Copy"

// RepeatedHeader marks a call that repeats, at a current node, a change that a cut-off sibling has accepted.
const RepeatedHeader = "risknet-repeated"

// The values of PaymentStatus.mode.
const (
	ModeCurrent      = "current"
	ModeLastGoodCopy = "last_good_copy"
	ModeStale        = "stale"
)
