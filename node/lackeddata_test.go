package node

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/risknet/risknet/ledger"
	"github.com/risknet/risknet/node/peerledger"
	"github.com/risknet/risknet/risk"
)

// Two ledgers can diverge after a common prefix, for example if a network was recovered twice from
// different nodes.
func TestForkedLedgerIsRecognised(t *testing.T) {
	crowd, node := NewCrowd(t, 4, 3), newTestNode(t)
	commonLeaves := node.store.Head().Size
	if prefixHead := crowd.headAt(commonLeaves); prefixHead != node.store.Head() {
		t.Fatalf("the two ledgers begin differently: %v and %v", prefixHead, node.store.Head())
	}
	crowd.Round(time.Second)
	p := &peerledger.Client{Node: crowd.Members[3].Record, HTTP: &http.Client{Transport: crowdLedger{crowd, "n4"}}}
	peerLedger, err := p.Checkpoint(t.Context(), crowdOrigin, crowd.records())
	if err != nil {
		t.Fatal(err)
	}
	if extra := findExtraData(t.Context(), peerLedger, node.store, nil); extra.Forked || extra.Leaves != peerLedger.Size-commonLeaves || !extra.Since.Equal(node.at) {
		t.Errorf("peer has %d leaves, local node has %d: got %+v", peerLedger.Size, commonLeaves, extra)
	}
	// A command that is in the local raft log does not count as missing.
	first, err := peerLedger.Leaf(t.Context(), commonLeaves)
	if err != nil {
		t.Fatal(err)
	}
	logged := loggedCommands{risk.Hash(ledger.LeafHash(first.Header)): true}
	if extra := findExtraData(t.Context(), peerLedger, node.store, logged); extra.Leaves != peerLedger.Size-commonLeaves-1 {
		t.Errorf("with one more command in the log: %+v", extra)
	}

	otherRecord := *crowd.Members[0].Record
	otherRecord.Name = "elsewhere"
	node.command(node.hub, &otherRecord, nil, nil)
	extra := findExtraData(t.Context(), peerLedger, node.store, nil)
	if !extra.Forked || extra.Leaves != peerLedger.Size-commonLeaves {
		t.Errorf("peer has %d leaves, %d in common: got %+v, want a fork", peerLedger.Size, commonLeaves, extra)
	}
	if err := (&RecoverInfo{ProvenData: extra}).MissingDataError(); err == nil || !strings.Contains(err.Error(), "the histories differ") {
		t.Errorf("got %v, want an error about differing histories", err)
	}
}
