package node

import "strings"

// hasDiverged reports whether the data is untrusted because the node has diverged. The file that
// markUntrusted writes is only a text in all releases, and another release may have written it.
func (e *untrustedError) hasDiverged() bool { return strings.Contains(e.reason, divergedMarker) }
