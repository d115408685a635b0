package risk

import (
	"crypto/ed25519"
	"fmt"
	"testing"
)

// newNetworkWithVoters returns a network with five Raft voters and one non-voter, and the keys of
// all six nodes. Two of the voters belong to the hub.
func newNetworkWithVoters(t *testing.T) (*testNetwork, []ed25519.PrivateKey) {
	network := newTestNetwork(t)
	network.raiseProtocol(ProtocolVersion)
	var keys []ed25519.PrivateKey
	for i, institution := range []string{"hub", "hub", "acquirer", "wallet", "bank", "bank"} {
		node := newNodeRecord(i, Voter)
		if i == 5 {
			node.Suffrage = NonVoter
		}
		keys = append(keys, keyNamed(fmt.Sprint("log ", i)))
		node.Name, node.Institution, node.LogKey = fmt.Sprint("n", i), institution, publicOf(keys[i])
		network.mustAccept(network.command(hub, 1, node), nil)
	}
	return network, keys
}

// hubWithNewKeys returns an actor for the hub that signs with the new keys.
func hubWithNewKeys() actor {
	return actor{id: hub.id, keys: []ed25519.PrivateKey{keyNamed("spare 1"), keyNamed("spare 2"), keyNamed("spare 3")}}
}

func newReplacement(network *testNetwork) *ReplaceHubKeys {
	// Absent lists the nodes whose consent is missing. That is allowed for the nodes of one
	// institution, here the hub.
	p := &ReplaceHubKeys{Until: network.now + day, Keys: hubWithNewKeys().publicKeys(), Absent: []ID{newNodeRecord(0, 0).Node, newNodeRecord(1, 0).Node}}
	for _, key := range hub.publicKeys() {
		p.Ended = append(p.Ended, key.ID()) // the keys to retire
	}
	return p
}

func (p *ReplaceHubKeys) addConsent(networkID Hash, keys []ed25519.PrivateKey, nodes ...int) *ReplaceHubKeys {
	for _, i := range nodes {
		p.Consent = append(p.Consent, Consent{Node: newNodeRecord(i, 0).Node, Signature: [64]byte(ed25519.Sign(keys[i], p.ConsentBytes(networkID)))})
	}
	return p
}

func TestNodesCanReplaceTheHubKeys(t *testing.T) {
	network, keys := newNetworkWithVoters(t)
	networkRecord, err := LoadNetwork(network.state)
	if err != nil {
		t.Fatal(err)
	}
	newHub := hubWithNewKeys()
	network.mustRefuse(network.command(newHub, 2, &OpenEpoch{Epoch: 2, Commitment: Hash{2}}), nil, UnknownKey)
	network.mustAccept(network.command(newHub, 2, newReplacement(network).addConsent(networkRecord.ID, keys, 2, 3, 4)), nil)
	network.mustRefuse(network.command(hub, 2, &OpenEpoch{Epoch: 2, Commitment: Hash{2}}), nil, KeyRetired)
	network.mustAccept(network.command(newHub, 2, &OpenEpoch{Epoch: 2, Commitment: Hash{2}}), nil)
	if inst, err := LoadInstitution(network.state, hub.id); err != nil || inst.Keys != 3 {
		t.Fatalf("got hub %+v, %v; want 3 keys", inst, err)
	}
}

func TestInvalidHubKeyReplacementIsRefused(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*testNetwork, *ReplaceHubKeys, []ed25519.PrivateKey, Hash)
		want   Refusal
	}{
		"without the consent of a member's node": {func(_ *testNetwork, p *ReplaceHubKeys, keys []ed25519.PrivateKey, networkID Hash) {
			p.addConsent(networkID, keys, 2, 3)
		}, NeedsCosigner},
		"with absent nodes of two institutions": {func(_ *testNetwork, p *ReplaceHubKeys, keys []ed25519.PrivateKey, networkID Hash) {
			p.Absent = append(p.Absent, newNodeRecord(2, 0).Node)
			p.addConsent(networkID, keys, 3, 4)
		}, BadField},
		"with a node that has no vote": {func(_ *testNetwork, p *ReplaceHubKeys, keys []ed25519.PrivateKey, networkID Hash) {
			p.addConsent(networkID, keys, 2, 3, 5)
		}, BadField},
		"with one node twice": {func(_ *testNetwork, p *ReplaceHubKeys, keys []ed25519.PrivateKey, networkID Hash) {
			p.addConsent(networkID, keys, 2, 3, 3)
		}, BadField},
		"with another node's key": {func(_ *testNetwork, p *ReplaceHubKeys, keys []ed25519.PrivateKey, networkID Hash) {
			keys[4] = keys[3]
			p.addConsent(networkID, keys, 2, 3, 4)
		}, BadSignature},
		"with a change after the consent was signed": {func(_ *testNetwork, p *ReplaceHubKeys, keys []ed25519.PrivateKey, networkID Hash) {
			p.addConsent(networkID, keys, 2, 3, 4).Until++
		}, BadSignature},
		"for another network": {func(_ *testNetwork, p *ReplaceHubKeys, keys []ed25519.PrivateKey, _ Hash) {
			p.addConsent(Hash{1}, keys, 2, 3, 4)
		}, BadSignature},
		"after the consent has expired": {func(network *testNetwork, p *ReplaceHubKeys, keys []ed25519.PrivateKey, networkID Hash) {
			p.addConsent(networkID, keys, 2, 3, 4)
			network.now += day + 1
		}, TooOld},
		"that leaves an old key in use": {func(_ *testNetwork, p *ReplaceHubKeys, keys []ed25519.PrivateKey, networkID Hash) {
			p.Ended = p.Ended[1:]
			p.addConsent(networkID, keys, 2, 3, 4)
		}, BadField},
		"with a key that the hub already had": {func(_ *testNetwork, p *ReplaceHubKeys, keys []ed25519.PrivateKey, networkID Hash) {
			p.Keys = append(p.Keys, hub.publicKeys()[0])
			p.addConsent(networkID, keys, 2, 3, 4)
		}, AlreadyExists},
	} {
		t.Run(name, func(t *testing.T) {
			network, keys := newNetworkWithVoters(t)
			networkRecord, err := LoadNetwork(network.state)
			if err != nil {
				t.Fatal(err)
			}
			before, p := network.state.clone(), newReplacement(network)
			c.change(network, p, keys, networkRecord.ID)
			res := network.mustRefuse(network.command(hubWithNewKeys(), 2, p), nil, c.want)
			// Leaf reports whether the command was added to the ledger.
			if res.Leaf && len(p.Consent) < 3 || !res.Leaf && network.state.digest() != before.digest() {
				t.Errorf("the refused command was added to the ledger (%t) or changed the state", res.Leaf)
			}
		})
	}
}

// If the hub runs most of the voters, the other operators cannot replace the hub's keys alone.
func TestMinorityCannotReplaceHubKeys(t *testing.T) {
	network, keys := newNetworkWithVoters(t)
	for _, i := range []int{3, 4} {
		network.mustAccept(network.command(hub, 1, &RemoveNode{Node: newNodeRecord(i, 0).Node}), nil)
	}
	networkRecord, err := LoadNetwork(network.state)
	if err != nil {
		t.Fatal(err)
	}
	network.mustRefuse(network.command(hubWithNewKeys(), 2, newReplacement(network).addConsent(networkRecord.ID, keys, 2)), nil, NeedsCosigner)
	p := newReplacement(network)
	p.Absent = nil
	network.mustAccept(network.command(hubWithNewKeys(), 2, p.addConsent(networkRecord.ID, keys, 0, 1, 2)), nil)
}

func TestSuspensionIsReversibleForOneDay(t *testing.T) {
	moveTo := func(stage Stage) *ChangeStage { return &ChangeStage{Reporter: acquirer.id, To: stage} }
	network := newTestNetwork(t)
	network.raiseProtocol(3)
	network.mustAccept(network.command(hub, 2, moveTo(StageSuspended)), nil)
	network.mustRefuse(network.command(hub, 2, moveTo(StageLive)), nil, BadField)

	network = newTestNetwork(t)
	network.raiseProtocol(ProtocolVersion)
	before := network.state.clone()
	network.mustAccept(network.command(hub, 2, moveTo(StageSuspended)), nil)
	network.mustRefuse(network.command(hub, 2, moveTo(StageQuarantined)), nil, BadField)
	network.mustRefuse(network.command(hub, 1, moveTo(StageLive)), nil, NeedsCosigner)
	network.now += day - minute
	network.mustAccept(network.command(hub, 2, moveTo(StageLive)), nil)
	if record, want := network.state.records[string((&Institution{Reporter: acquirer.id}).key())], before.records[string((&Institution{Reporter: acquirer.id}).key())]; string(record) != string(want) {
		t.Errorf("the institution's record is %x after the suspension was undone, and was %x before", record, want)
	}
	network.publish(acquirer, 1, reportOn(KindPhone, 1, network.now))

	network.mustAccept(network.command(hub, 2, moveTo(StageSuspended)), nil)
	network.now += day + 1
	network.mustRefuse(network.command(hub, 2, moveTo(StageLive)), nil, TooOld)
	network.mustAccept(network.command(hub, 2, moveTo(StageExited)), nil)
	if suspension, err := LoadSuspension(network.state, acquirer.id); suspension != nil || err != nil {
		t.Errorf("after the exit, the record of the suspension is still there: %+v, %v", suspension, err)
	}
}

// newReplacementForOneNode returns a ReplaceHubKeys command for a single-node network, with that
// node's consent.
func newReplacementForOneNode(network *testNetwork) *ReplaceHubKeys {
	if node := newNodeRecord(0, Voter); network.state.records[string(node.key())] == nil {
		network.mustAccept(network.command(hub, 1, node), nil)
	}
	networkRecord, err := LoadNetwork(network.state)
	if err != nil {
		network.t.Fatal(err)
	}
	p := newReplacement(network)
	p.Absent = nil
	p.Consent = []Consent{{Node: newNodeRecord(0, 0).Node, Signature: [64]byte(ed25519.Sign(keyNamed("log"), p.ConsentBytes(networkRecord.ID)))}}
	return p
}
