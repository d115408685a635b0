package audit

import (
	"crypto/ed25519"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store/ledger"
)

const offlineLedgerName = "big.example/ledger"

// offlineNetwork has the signed commands and the keys of a network, but no running nodes. The hub
// is the network's operator, and signs the commands that register nodes.
type offlineNetwork struct {
	t        testing.TB
	id       risk.Hash
	hub      risk.ID
	hubKey   ed25519.PrivateKey
	nodeKeys []ed25519.PrivateKey
	chain    trustChain
}

// newOfflineNetwork returns a network with the given number of nodes, each of a different
// institution. The hub adds 20 keys and then signs with the last one, so evidence can omit the
// other 19.
func newOfflineNetwork(t testing.TB, nodes int) *offlineNetwork {
	network := &offlineNetwork{t: t, hub: risk.ID{1}, hubKey: privateKeyFromSeed(0)}
	network.addHubCommand(&risk.FoundNetwork{Name: "big", Origin: offlineLedgerName, Protocol: 2, Threshold: 1, HubKeys: []risk.PublicKey{publicKeyOf(network.hubKey)}})
	for i := range 20 {
		network.addHubCommand(&risk.AddKey{Reporter: network.hub, Key: publicKeyOf(privateKeyFromSeed(100 + i))})
	}
	network.hubKey = privateKeyFromSeed(119)
	for i := range nodes {
		network.nodeKeys = append(network.nodeKeys, privateKeyFromSeed(200+i))
		network.addHubCommand(network.recordOfNode(i))
	}
	return network
}

func privateKeyFromSeed(n int) ed25519.PrivateKey {
	seed := make([]byte, ed25519.SeedSize)
	seed[0], seed[1] = byte(n), byte(n>>8)
	return ed25519.NewKeyFromSeed(seed)
}

func publicKeyOf(key ed25519.PrivateKey) risk.PublicKey {
	return risk.PublicKey{Algorithm: risk.Ed25519, Bytes: [32]byte(key.Public().(ed25519.PublicKey))}
}

func (network *offlineNetwork) recordOfNode(i int) *risk.NodeRecord {
	return &risk.NodeRecord{Node: risk.ID{2, byte(i)}, Name: fmt.Sprintf("node-%d", i), Institution: fmt.Sprintf("bank-%d", i),
		Raft: "192.0.2.1:7001", API: "192.0.2.1:7002", HTTP: "192.0.2.1:7003", Suffrage: risk.Voter, LogKey: publicKeyOf(network.nodeKeys[i])}
}

// addHubCommand signs a command as the hub and adds it to the chain. The id of the first command
// becomes the network's id.
func (network *offlineNetwork) addHubCommand(params risk.Params) {
	network.t.Helper()
	command := &risk.Command{Network: network.id, Author: network.hub, Time: 1, NotAfter: 2, Params: params,
		Signers: []risk.Signer{{Reporter: network.hub, Key: publicKeyOf(network.hubKey).ID(), Algorithm: risk.Ed25519}}}
	signed, err := risk.Sign(command, nil, network.hubKey)
	if err != nil {
		network.t.Fatal(err)
	}
	if network.id.IsZero() {
		network.id = signed.ID()
	}
	network.chain.add(command, SignedHeader{signed.Header, signed.Signatures})
}

func (network *offlineNetwork) signer(i int) ledger.Signer {
	network.t.Helper()
	s, err := ledger.NewSigner(offlineLedgerName, network.nodeKeys[i])
	if err != nil {
		network.t.Fatal(err)
	}
	return s
}

// wantFinding completes the evidence and verifies it as a third party would. The result must accuse
// exactly the given nodes.
func (network *offlineNetwork) wantFinding(e *Evidence, accused ...string) {
	network.t.Helper()
	if err := network.chain.completeEvidence(e, network.id, nil); err != nil {
		network.t.Fatal(err)
	}
	data, err := e.Encode()
	if err != nil {
		network.t.Fatal(err)
	}
	finding, err := VerifyEvidence(data, network.id, nil)
	if err != nil {
		network.t.Fatal(err)
	}
	if !slices.Equal(finding.Accused, accused) {
		network.t.Errorf("accused nodes: got %v, want %v: %s", finding.Accused, accused, finding.Text)
	}
}

// brokenPromise returns evidence against node 0. That node has promised to add a command to the
// ledger, and nodes 1 and 2 state after the deadline that the command is absent.
func (network *offlineNetwork) brokenPromise() *Evidence {
	network.t.Helper()
	promise := ledger.Promise{Origin: offlineLedgerName, Command: ledger.Hash{7}, At: 1_000, By: 31_000, NotAfter: 900_000}
	note, err := ledger.SignPromise(promise, network.signer(0))
	if err != nil {
		network.t.Fatal(err)
	}
	e := &Evidence{Kind: BrokenPromise, Promise: string(note)}
	for i := 1; i <= 2; i++ {
		absence, err := ledger.SignAbsence(ledger.Absence{Origin: offlineLedgerName, Command: promise.Command, Promise: promise.Hash(), Time: 60_000, Size: 9}, network.signer(i))
		if err != nil {
			network.t.Fatal(err)
		}
		e.Absence = append(e.Absence, string(absence))
	}
	return e
}

// backdatedEvidence returns evidence that accuses node 0 of backdating a ledger entry (leaf). The
// leaf has a timestamp of 60 seconds after the Unix epoch. cosigned maps node numbers to the times
// at which they cosigned the checkpoints before and after that leaf.
func (network *offlineNetwork) backdatedEvidence(cosigned map[int]time.Time) *Evidence {
	network.t.Helper()
	command := &risk.Command{Network: network.id, Author: network.hub, Time: 1, NotAfter: 2, Params: &risk.RemoveNode{}, Signers: []risk.Signer{{Reporter: network.hub, Algorithm: risk.Ed25519}}}
	header, err := command.Encode()
	if err != nil {
		network.t.Fatal(err)
	}
	leaf := (&risk.Leaf{Header: header, Signatures: [][]byte{make([]byte, 64)}, At: 60_000, Proposer: network.recordOfNode(0).Node}).Encode()
	var edge ledger.Edge
	edge.Append(nil, ledger.Hash{1})
	before := ledger.Checkpoint{Origin: offlineLedgerName, Size: 1, Root: edge.Root()}
	edge.Append(nil, ledger.LeafHash(leaf))
	after := ledger.Checkpoint{Origin: offlineLedgerName, Size: 2, Root: edge.Root()}
	heads := make([]string, 2)
	for i, head := range []ledger.Checkpoint{before, after} {
		note, err := ledger.SignCheckpoint(head, network.signer(1))
		if err != nil {
			network.t.Fatal(err)
		}
		for nodeIndex, at := range cosigned {
			cosigner, err := ledger.NewCosigner(cosignerName(offlineLedgerName, network.recordOfNode(nodeIndex)), network.nodeKeys[nodeIndex])
			if err != nil {
				network.t.Fatal(err)
			}
			line, err := cosigner.Line(head, at)
			if err != nil {
				network.t.Fatal(err)
			}
			note = append(note, line...)
		}
		heads[i] = string(note)
	}
	hash, first := ledger.LeafHash(leaf), ledger.Hash{1}
	return &Evidence{Kind: Backdated, Heads: heads, Leaves: []EvidenceLeaf{{Head: 1, Index: 1, Hash: hash[:], Path: [][]byte{first[:]}, Data: leaf}}}
}

// Nodes that run an older version put a cosignature of every other node into their checkpoints. The
// evidence must still fit its size limit, which Encode enforces.
func TestEvidenceIsSmallInALargeNetwork(t *testing.T) {
	for _, nodes := range []int{60, 250} {
		network := newOfflineNetwork(t, nodes)
		network.wantFinding(network.brokenPromise(), "node-0")
		all := map[int]time.Time{}
		for i := range network.nodeKeys {
			all[i] = time.UnixMilli(120_000)
		}
		network.wantFinding(network.backdatedEvidence(all), "node-0")
	}
}

// A signature with a node's old key is still evidence after the node has registered a new key.
func TestNewNodeRecordDoesNotHideEvidence(t *testing.T) {
	network := newOfflineNetwork(t, 3)
	e := network.brokenPromise()
	network.nodeKeys[0] = privateKeyFromSeed(300)
	network.addHubCommand(network.recordOfNode(0))
	network.wantFinding(e, "node-0")
	network.wantFinding(network.brokenPromise(), "node-0") // a promise signed with the new key
}

// Evidence of backdating needs late cosignatures from two institutions other than that of the
// accused node. Otherwise a single fast clock could make an honest node look guilty.
func TestBackdatingTakesTwoOtherInstitutions(t *testing.T) {
	late, soon := time.UnixMilli(600_000), time.UnixMilli(61_000)
	for name, cosigned := range map[string]map[int]time.Time{
		"only one clock is ahead":                  {1: late, 2: soon},
		"only one cosigner":                        {1: late},
		"the accused and one other node":           {0: late, 1: late},
		"two cosigners within the clock tolerance": {1: soon, 2: soon},
		"two nodes of one other bank":              {1: late, 3: late},
	} {
		t.Run(name, func(t *testing.T) {
			network := newOfflineNetwork(t, 3)
			network.nodeKeys = append(network.nodeKeys, privateKeyFromSeed(400))
			second := network.recordOfNode(3)
			second.Institution = "bank-1"
			network.addHubCommand(second)
			err := network.chain.completeEvidence(network.backdatedEvidence(cosigned), network.id, nil)
			if err == nil || !strings.Contains(err.Error(), "two are needed") {
				t.Errorf("got error %v, want one that asks for two institutions", err)
			}
		})
	}
}
