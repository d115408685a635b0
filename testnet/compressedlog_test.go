//go:build guides

package testnet

import (
	"fmt"
	"path/filepath"
	"testing"

	"github.com/risknet/risknet/consensus"
	"github.com/risknet/risknet/risk"
)

func TestImportIsCompressedInTheLogFromProtocol9On(t *testing.T) {
	t.Parallel()
	addresses := make([]string, 4096)
	for i := range addresses {
		addresses[i] = fmt.Sprintf("45.1.%d.%d", i/256, i%256)
	}
	for _, protocol := range []uint32{8, 9} {
		n := startWithOptions(t, Options{Nodes: 1, Tune: shortElections, Protocol: protocol})
		n.report("hub", "", risk.KindIP, addresses...)
		planned := n.Plan.Nodes[0]
		n.must(n.Kill(planned.Name))
		logBytes := 0
		n.must(consensus.VisitUnapplied(filepath.Join(planned.Dir, "data", "raft"), consensus.Position{}, func(e consensus.Entry) error {
			logBytes += len(e.Data)
			return nil
		}))
		perListing := logBytes / len(addresses)
		if isCompressed := perListing <= 85; isCompressed != (protocol == 9) {
			t.Errorf("protocol %d: a listing takes %d bytes in the log", protocol, perListing)
		}
	}
}
