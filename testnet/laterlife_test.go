//go:build guides

package testnet

import (
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"github.com/risknet/risknet/node"
	"github.com/risknet/risknet/risk"
)

// A node gets a new incarnation number when it has lost its data. The number comes from the clock,
// and is part of the node's Raft server id.
//
// Here n4 joins by invitation while its clock is ahead. It then loses its data, and restarts with a
// correct clock. So its new incarnation number is lower than the old one. n4 knows no other node
// that it could ask for the old number. But the leader still addresses it by its old server id, so
// n4 must read the number from that id.
func TestNodeWithFastClockRejoinsAfterDataLoss(t *testing.T) {
	var clockOffset atomic.Int64
	clockOffset.Store(int64(25 * time.Second))
	t.Parallel()
	n := startWithOptions(t, Options{Nodes: 3, Voters: 3, Environment: func(name string) node.Environment {
		if name != "n4" {
			return node.Environment{}
		}
		return node.Environment{Now: func() time.Time { return time.Now().Add(time.Duration(clockOffset.Load())) }}
	}})
	n.addNode(false) // n4, a non-voter
	report := n.report("member-1", "", risk.KindIP, "203.0.113.7")
	n.awaitNodeSize("n4", report.Size)
	before := n.serverID("n4")
	n.must(n.Kill("n4"))
	for _, name := range []string{"data", "anchor"} {
		n.must(os.RemoveAll(filepath.Join(n.dir("n4"), name)))
	}
	clockOffset.Store(0)
	n.must(n.Start("n4"))
	n.eventually("n4 has the whole ledger again", func() bool {
		n4 := n.Node("n4")
		return n4 != nil && n4.Head().Size >= report.Size
	})
	if n.serverID("n4") <= before {
		t.Errorf("the new server id %s is not higher than the old id %s", n.serverID("n4"), before)
	}
}
