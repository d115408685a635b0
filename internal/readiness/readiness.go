// Package readiness tells a node that will soon be ready from one that waits for a person.
package readiness

import "errors"

// ErrNeedsOperator is in the error of a node that has caught up with the network, but stays not ready
// until somebody restores its own data or accepts their loss.
var ErrNeedsOperator = errors.New("an operator must act")

// NeedsOperatorHeader is set in the response to /readyz of such a node.
const NeedsOperatorHeader = "Risknet-Needs-Operator"
