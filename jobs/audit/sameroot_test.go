//go:build guides

package audit

import (
	"crypto/ed25519"
	"strings"
	"testing"

	"github.com/risknet/risknet/risk"
)

// At one stage of an institution's admission, SameRoot compares its node with the node of the hub
// (the network's operator). The institution's node must have the same ledger, must be at most
// maxBehind entries behind, and must not be the hub's node itself.
func TestRootsOfTwoNodesAreCompared(t *testing.T) {
	network := newTestNetwork(t, 2, 100)
	for i := range maxBehind + 20 { // each report adds one ledger entry
		network.reportIPs("member-1", 1, 1<<20+i)
	}
	network.awaitCheckpoint()
	nodes := Network{TLS: network.tls}
	records := map[string]*risk.NodeRecord{}
	for _, planned := range network.net.Plan.Nodes {
		key, err := nodeKey(planned.Dir)
		network.must(err)
		public := key.Public().(ed25519.PublicKey)
		records[planned.Name] = &risk.NodeRecord{Name: planned.Name, HTTP: planned.HTTP, LogKey: risk.PublicKey{Algorithm: risk.Ed25519, Bytes: [32]byte(public)}}
	}
	other := *records["n2"]
	other.LogKey.Bytes[0] ^= 1
	records["another key"] = &other
	leaves := network.leaves()
	forked := network.forkedLeaves(5)
	for _, c := range []struct {
		name, node string
		nodes      Nodes
		wantErr    string // part of the error text; empty for success
	}{
		{"the same history", "n2", nodes, ""},
		{"a little behind", "n2", nodesWithReplacedLedger{nodes, "n2", network.forgedLog(1, leaves[:len(leaves)-maxBehind])}, ""},
		{"far behind", "n2", nodesWithReplacedLedger{nodes, "n2", network.forgedLog(1, leaves[:len(leaves)-maxBehind-1])}, "wait until it has caught up"},
		{"another history", "n2", nodesWithReplacedLedger{nodes, "n2", network.forgedLog(1, forked)}, "has diverged or is forged"},
		{"a longer history", "n2", nodesWithReplacedLedger{nodes, "n2", network.forgedLog(1, append(leaves[:len(leaves):len(leaves)], leaves[0]))}, "try again in a moment"},
		{"signed with another key", "another key", nodes, "none of the given keys has signed it"},
		{"the hub's own node", "n1", nodes, "compared with itself"},
	} {
		head, err := SameRoot(network.ctx, network.log(), c.nodes, records[c.node])
		if c.wantErr == "" && (err != nil || head.Size+maxBehind < uint64(len(leaves)) || head.Root.IsZero()) {
			t.Errorf("%s: %+v, %v", c.name, head, err)
		}
		if c.wantErr != "" && (err == nil || !strings.Contains(err.Error(), c.wantErr)) {
			t.Errorf("%s: %v, want %q", c.name, err, c.wantErr)
		}
	}
}
