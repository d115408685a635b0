package exceptions

import (
	"os"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/risk"
)

// An identity check records that a payer has proven their identity on a device. It is stored under
// keys that are derived from the payer and the device.

// identityKeys returns the keys of a payer with two identifiers on one device.
func identityKeys(institution string) []check.IdentityKey {
	newSubject := func(kind risk.Kind, role risk.Role, number byte) check.Subject {
		return check.Subject{Kind: kind, Role: role, Asked: []risk.TokenLookup{{Kind: kind, Epoch: 1, Token: risk.Token{number}}, {Kind: kind, Epoch: 2, Token: risk.Token{number, 1}}}}
	}
	return check.IdentityKeys(institution, []check.Subject{newSubject(risk.KindPhone, risk.RolePayer, 1), newSubject(risk.KindCard, risk.RolePayer, 2),
		newSubject(risk.KindDevice, risk.RoleOther, 3), newSubject(risk.KindMerchant, risk.RolePayee, 4)})
}

// countValid returns how many keys have a valid identity check.
func (node *testNode) countValid(keys []check.IdentityKey) (n int) {
	for _, k := range keys {
		if e := node.identities.currentSet().Lookup(k.Key); e != nil && e.InForce(node.now.UnixMilli()) {
			n++
		}
	}
	return n
}

func (node *testNode) addIdentityChecks(keys []check.IdentityKey, expires int64) []check.ExceptionChange {
	node.t.Helper()
	changes, err := node.identities.add(keys, 7, expires)
	if err != nil {
		node.t.Fatal(err)
	}
	return changes
}

// handlePeerRequest makes node handle a request from a peer, and returns the response.
func (node *testNode) handlePeerRequest(req *apiv1.IdentityChecksRequest) []*apiv1.ExceptionsPart {
	node.t.Helper()
	stream := &partCollector{}
	if err := node.identities.AnswerPeer(req, stream); err != nil {
		node.t.Fatal(err)
	}
	return stream.parts
}

func TestIdentityChecksAreReplicated(t *testing.T) {
	node, peer, keys := newTestNode(t), newTestNode(t), identityKeys("acme")
	if len(keys) != 4 {
		t.Fatalf("got %d keys, want one for each identifier and epoch", len(keys))
	}
	expiry := node.now.Add(time.Hour).UnixMilli()
	for part := range encodeParts(node.addIdentityChecks(keys, expiry), nil) {
		peer.handlePeerRequest(&apiv1.IdentityChecksRequest{News: part}) // News carries changes that a node pushes
	}
	if peer.countValid(keys) != 4 {
		t.Error("the peer did not store the pushed identity checks")
	}

	// A node that missed a change fetches it later, even if the change is a revocation.
	node.addIdentityChecks(keys[:2], 0)
	_, checksums := peer.identities.currentWithSums()
	for _, part := range node.handlePeerRequest(&apiv1.IdentityChecksRequest{Known: &apiv1.ExceptionsRequest{Sums: checksums}}) {
		if err := peer.identities.merge(part); err != nil {
			t.Fatal(err)
		}
	}
	if peer.countValid(keys) != 2 || peer.countValid(identityKeys("bank")) != 0 {
		t.Errorf("got %d valid keys after revoking two, want 2", peer.countValid(keys))
	}
	if n := peer.currentSet().Len(); n != 0 {
		t.Errorf("got %d exceptions, want 0", n)
	}
}

func TestIdentityChecksSurviveRestartAndExpire(t *testing.T) {
	node, keys := newTestNode(t), identityKeys("acme")
	node.addIdentityChecks(keys, node.now.Add(time.Hour).UnixMilli())
	node.mustOpen()
	if node.countValid(keys) != 4 {
		t.Error("identity checks were lost in a restart")
	}
	changes, _, err := node.identities.cancel(identityKeys("bank"), identityKeys("device")[:1])
	if err != nil || len(changes) != 1 {
		t.Errorf("a failure of an unknown payer: got %d changes and %v, want only the device's change", len(changes), err)
	}
	path := node.identities.file.path
	data, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	data[len(data)/2] ^= 1
	if err := os.WriteFile(path, append(data, data...), 0o600); err != nil {
		t.Fatal(err)
	}
	node.mustOpen() // a damaged file is not fatal
	node.addIdentityChecks(keys, node.now.Add(time.Hour).UnixMilli())
	node.mustOpen()
	if node.countValid(keys) != 4 {
		t.Error("after a damaged file, new identity checks are not stored")
	}
	if node.now = node.now.Add(time.Hour); node.countValid(keys) != 0 {
		t.Error("identity checks are valid after their expiry")
	}
}

// A payment at a terminal has no device under which the failure could be stored.
func TestFailureCancelsAnEarlierCheckAtANodeThatWasCutOff(t *testing.T) {
	node, peer, keys := newTestNode(t), newTestNode(t), identityKeys("acme")
	passed := node.addIdentityChecks(keys, node.now.Add(time.Hour).UnixMilli())
	peer.setClockAfter(node)
	if _, hadValidCheck, err := peer.identities.cancel(keys, nil); err != nil || hadValidCheck {
		t.Fatalf("got %t and %v, want no valid check and no error", hadValidCheck, err)
	}
	for part := range encodeParts(passed, nil) {
		peer.handlePeerRequest(&apiv1.IdentityChecksRequest{News: part})
	}
	if n := peer.countValid(keys); n != 0 {
		t.Errorf("got %d valid keys after the merge, want 0", n)
	}
}
