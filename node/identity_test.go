package node

import (
	"errors"
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/risk"
)

// Witness is the call with which a node asks a peer about its state. Here it serves only to test
// which node answers at an address.
func TestAnotherNodeAtTheAddressIsRefused(t *testing.T) {
	n := newStoppedNode(t)
	resp := &apiv1.WitnessResponse{Ready: true, Size: 40}
	n.addPeer("n2", true, resp)
	n.addPeer("n3", true, resp)
	swapped := nodeAddress{"member", "n2", n.others[1].API} // n3's address
	if got, _ := callWitness(t.Context(), n.peers, n.id, swapped); got != nil {
		t.Errorf("dialing n2 at n3's address: got a response from %s, want none", got.from.Name)
	}
	if got, _ := callWitness(t.Context(), n.peers, n.id, nodeAddress{"member", "n3", n.others[1].API}); got == nil || got.from.Name != "n3" {
		t.Errorf("dialing n3: got %v, want a response from n3", got)
	}
}

func TestNodeMayAskOnlyAboutItself(t *testing.T) {
	a := newStoppedNode(t).access
	n2 := identity.Identity{Network: "net", Institution: "member", Role: identity.RoleNode, Name: "n2"}
	ownID, otherID := risk.ID{2}, risk.ID{3}
	if err := errors.Join(a.requireRecord(n2), a.requireOwnID(n2, otherID.String())); err != nil {
		t.Errorf("a node without records: %v", err)
	}
	a.records.Store(&nodeRecords{nodes: map[identity.Identity][]risk.ID{n2: {ownID}}})
	for node, allowed := range map[string]bool{ownID.String(): true, otherID.String(): false, "": false} {
		if err := a.requireOwnID(n2, node); (err == nil) != allowed {
			t.Errorf("n2 asking about node %q: unexpected result %v", node, err)
		}
	}
	impostor := n2
	impostor.Institution = "hub"
	if err := a.requireRecord(impostor); err == nil || a.requireRecord(n2) != nil {
		t.Errorf("a node with a recorded name, but of another institution: %v", err)
	}
}
