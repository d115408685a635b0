package audit

import (
	"bytes"
	"encoding/json"
	"slices"
	"testing"
	"time"

	"github.com/risknet/risknet/store/ledger"
)

// FuzzEvidence mutates evidence against node-0, one of three nodes. The evidence shows that the
// node broke a signed promise to add a command to the ledger, or that it backdated an entry.
// Mutated evidence must never accuse another node.
func FuzzEvidence(f *testing.F) {
	fixture := newOfflineNetwork(f, 3)
	lateTime := time.UnixMilli(120_000)
	for _, e := range []*Evidence{fixture.brokenPromise(), fixture.backdatedEvidence(map[int]time.Time{1: lateTime, 2: lateTime})} {
		if err := fixture.chain.completeEvidence(e, fixture.id, nil); err != nil {
			f.Fatal(err)
		}
		data, err := e.Encode()
		if err != nil {
			f.Fatal(err)
		}
		f.Add(data, []byte(nil))
		for _, kind := range []EvidenceKind{TwoRoots, TwoHistories} {
			f.Add(bytes.Replace(data, []byte(e.Kind), []byte(kind), 1), []byte("leaf"))
		}
	}
	f.Fuzz(func(t *testing.T, data, leaf []byte) {
		finding, err := VerifyEvidence(data, fixture.id, leaf)
		if err == nil && !slices.Equal(finding.Accused, []string{"node-0"}) {
			t.Fatalf("accuses %q: %s", finding.Accused, finding.Text)
		}
	})
}

// FuzzProof mutates ledger proofs. A proof that still verifies must not claim a leaf that is not in
// the ledger, or a ledger that shrank.
func FuzzProof(f *testing.F) {
	fixture := newOfflineNetwork(f, 3)
	first := fixture.backdatedEvidence(nil).Leaves[0].Data
	leaves := [][]byte{first, append(bytes.Clone(first[:len(first)-1]), first[len(first)-1]^1)}
	signer, key := fixture.signer(0), firstNodeVerifier(f, fixture)
	var edge ledger.Edge
	var notes [][]byte
	for _, leaf := range leaves {
		edge.Append(nil, ledger.LeafHash(leaf))
		note, err := ledger.SignCheckpoint(ledger.Checkpoint{Origin: offlineLedgerName, Size: edge.Size(), Root: edge.Root()}, signer)
		if err != nil {
			f.Fatal(err)
		}
		notes = append(notes, note)
	}
	hashes := []ledger.Hash{ledger.LeafHash(leaves[0]), ledger.LeafHash(leaves[1])}
	for _, p := range []Proof{
		{Checkpoint: string(notes[1]), Leaf: &LeafProof{Index: 1, Data: leaves[1], Path: hashesToBytes(hashes[:1])}},
		{Checkpoint: string(notes[1]), Leaf: &LeafProof{Index: 0, Data: leaves[0], Path: hashesToBytes(hashes[1:])},
			Since: &Growth{Checkpoint: string(notes[0]), Path: hashesToBytes(hashes[1:])}},
	} {
		data, err := json.Marshal(p)
		if err != nil {
			f.Fatal(err)
		}
		if _, err := VerifyProof(data, key); err != nil {
			f.Fatalf("the unchanged proof is not valid: %v", err)
		}
		f.Add(data)
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		proven, err := VerifyProof(data, key)
		if err != nil {
			return
		}
		if proven.Leaf != nil && (proven.Index >= proven.Checkpoint.Size || !bytes.Equal(proven.Leaf.Encode(), leaves[proven.Index])) {
			t.Fatalf("proof accepted for leaf %d, which is not in the ledger: %+v", proven.Index, proven.Leaf)
		}
		if proven.Since != nil && proven.Since.Size > proven.Checkpoint.Size {
			t.Fatalf("a ledger of %d leaves grew to %d", proven.Since.Size, proven.Checkpoint.Size)
		}
	})
}

func firstNodeVerifier(f *testing.F, fixture *offlineNetwork) ledger.Verifier {
	f.Helper()
	text, err := ledger.VerifierKey(offlineLedgerName, fixture.recordOfNode(0).LogKey.Bytes[:])
	if err != nil {
		f.Fatal(err)
	}
	key, err := ledger.ParseVerifier(text)
	if err != nil {
		f.Fatal(err)
	}
	return key
}
