package node

import (
	"errors"

	"github.com/risknet/risknet/risk"
)

// FaultsOfOtherPrograms are the faults that no network of this release can cause. It is for package node_test.
var FaultsOfOtherPrograms = map[string]func(*Node){
	"divergence":              func(n *Node) { n.checkpoints.markDiverged(errors.New(divergedMarker)) },
	"an unsupported protocol": func(n *Node) { n.stopIfTooOld(&risk.TooOldError{Version: risk.ProtocolVersion + 1}) },
}
