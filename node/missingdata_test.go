package node

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/risknet/risknet/node/replica/peerledger"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store/ledger"
)

// Two ledgers can diverge after a common prefix, for example if a network was recovered twice from
// different nodes.
func TestForkedLedgerIsRecognised(t *testing.T) {
	cluster, node := NewFakeCluster(t, 4, 3), newTestNode(t)
	commonLeaves := node.store.Head().Size
	if prefixHead := cluster.headAt(commonLeaves); prefixHead != node.store.Head() {
		t.Fatalf("the two ledgers begin differently: %v and %v", prefixHead, node.store.Head())
	}
	cluster.Round(time.Second)
	p := &peerledger.Client{Node: cluster.Members[3].Record, HTTP: &http.Client{Transport: ledgerTransport{cluster, "n4"}}}
	peerLedger, err := p.Checkpoint(t.Context(), fakeClusterOrigin, cluster.records())
	if err != nil {
		t.Fatal(err)
	}
	if missing := findMissingInPeer(t.Context(), peerLedger, node.store, nil); missing.Forked || missing.Leaves != peerLedger.Size-commonLeaves || !missing.Since.Equal(node.at) {
		t.Errorf("peer has %d leaves, local node has %d: got %+v", peerLedger.Size, commonLeaves, missing)
	}
	// A command that is in the local raft log does not count as missing.
	first, err := peerLedger.Leaf(t.Context(), commonLeaves)
	if err != nil {
		t.Fatal(err)
	}
	unapplied := unappliedCommands{risk.Hash(ledger.LeafHash(first.Header)): true}
	if missing := findMissingInPeer(t.Context(), peerLedger, node.store, unapplied); missing.Leaves != peerLedger.Size-commonLeaves-1 {
		t.Errorf("with one more command in the log: %+v", missing)
	}

	otherRecord := *cluster.Members[0].Record
	otherRecord.Name = "elsewhere"
	node.applyCommand(node.hub, &otherRecord, nil, nil)
	missing := findMissingInPeer(t.Context(), peerLedger, node.store, nil)
	if !missing.Forked || missing.Leaves != peerLedger.Size-commonLeaves {
		t.Errorf("peer has %d leaves, %d in common: got %+v, want a fork", peerLedger.Size, commonLeaves, missing)
	}
	// MissingData is the missing data that a peer has proven with a cosigned checkpoint.
	if err := (&RecoverInfo{MissingData: missing}).MissingDataError(); err == nil || !strings.Contains(err.Error(), "the histories differ") {
		t.Errorf("got %v, want an error about differing histories", err)
	}
}
