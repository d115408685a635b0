package node

import (
	"testing"

	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/risk"
)

// Node n7 was replaced by a machine with a new id, which is now the leader. The node under test is
// a different node, and starts without data. It does not know the leader's id yet, but must accept
// the leader during its initial sync.
func TestInitialSyncAcceptsUnknownServer(t *testing.T) {
	node := newTestNode(t)
	record := &risk.NodeRecord{Node: risk.ID{7}, Name: "n7", Institution: "hub", Raft: "a:1", API: "a:2", HTTP: "a:3", Suffrage: risk.Voter, LogKey: risk.PublicKey{Algorithm: risk.Ed25519}}
	node.applyCommand(node.hub, record, nil, nil)
	unknownServer, recordedServer := serverID(risk.ID{8}, 1), serverID(record.Node, 1)
	n7 := raftPeer{replication: node.replication, identity: identity.Identity{Institution: "hub", Name: "n7", Role: identity.RoleNode}}
	n9 := raftPeer{replication: node.replication, identity: identity.Identity{Institution: "hub", Name: "n9", Role: identity.RoleNode}}
	expectMayUse := func(p raftPeer, server string, want bool) {
		t.Helper()
		if err := p.SpeaksFor(server); (err == nil) != want { // verifies that p may use this server id
			t.Errorf("%s using server id %s: unexpected result %v", p.identity.Name, server, err)
		}
	}
	initial, markerDir := &node.recovery.initialSyncState, t.TempDir()
	if err := initial.finish(); err != nil {
		t.Fatal(err)
	}
	expectMayUse(n7, unknownServer, false)
	for _, hasNoData := range []bool{true, false} { // first start, then restart
		if err := initial.load(markerDir, hasNoData); err != nil {
			t.Fatal(err)
		}
		expectMayUse(n7, unknownServer, true)
		expectMayUse(n9, recordedServer, false) // a known id stays reserved for its node
	}
	if err := initial.finish(); err != nil {
		t.Fatal(err)
	}
	expectMayUse(n7, unknownServer, false)
	if err := initial.load(markerDir, false); err != nil {
		t.Fatal(err)
	}
	expectMayUse(n7, unknownServer, false)
}
