package audit

import (
	"encoding/json"
	"errors"
	"slices"
	"testing"

	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store/ledger"
)

func TestAuditRefusesAForgedLedger(t *testing.T) {
	t.Parallel()
	l := newTestLedger(t)
	l.reportMany(2, 1)
	wantBadLeaf := func(name string, o Options, want uint64) {
		t.Helper()
		o.Dir = t.TempDir()
		replica, _, err := verifyLedger(t.Context(), l.log(), o)
		if bad, ok := errors.AsType[*BadLeaf](err); !ok || bad.Leaf != want {
			t.Errorf("%s: got %v, want an error about leaf %d", name, err, want)
		}
		if err == nil {
			l.must(replica.Close())
		}
	}
	wantBadLeaf("another network", Options{Network: risk.Hash{1}}, 0)

	// No signature covers the proposer, so this leaf replays correctly.
	l.forgeLeaves = func(leaves [][]byte) {
		leaf, err := risk.DecodeLeaf(leaves[3])
		if err == nil {
			leaf.Proposer[0]++
			leaves[3] = leaf.Encode()
		}
	}
	wantBadLeaf("a leaf that is not in the tree", Options{Network: l.id}, 3)
}

func TestAnyChangeOfAProofIsRefused(t *testing.T) {
	t.Parallel()
	l := newTestLedger(t)
	earlier, err := l.log().Checkpoint(t.Context())
	l.must(err)
	l.reportMany(4, 1)
	log := l.log()
	encoded, err := Prove(t.Context(), log, new(uint64(4)), earlier.Note)
	l.must(err)
	if proven, err := VerifyProof(encoded, log.verifier); err != nil || proven.Index != 4 || proven.Since.Size != 3 || proven.Checkpoint.Size != 7 {
		t.Fatalf("got %+v, %v", proven, err)
	}
	sign := func(key string, c ledger.Checkpoint) string {
		signer, err := ledger.NewSigner(testOrigin, testKey(key))
		l.must(err)
		note, err := ledger.SignCheckpoint(c, signer)
		l.must(err)
		return string(note)
	}
	newest, err := log.Checkpoint(t.Context())
	l.must(err)
	otherHistory := earlier.Checkpoint
	otherHistory.Root[0]++
	for name, change := range map[string]func(*Proof){
		"another leaf":                       func(p *Proof) { p.Leaf.Data[len(p.Leaf.Data)-1]++ },
		"another index":                      func(p *Proof) { p.Leaf.Index++ },
		"another path":                       func(p *Proof) { p.Leaf.Path[0][0]++ },
		"a longer hash":                      func(p *Proof) { p.Leaf.Path[0] = append(p.Leaf.Path[0], 0) },
		"another path of growth":             func(p *Proof) { slices.Reverse(p.Since.Path) },
		"another history":                    func(p *Proof) { p.Since.Checkpoint = sign("node", otherHistory) },
		"a stranger's checkpoint":            func(p *Proof) { p.Checkpoint = sign("stranger", newest.Checkpoint) },
		"a stranger's earlier checkpoint":    func(p *Proof) { p.Since.Checkpoint = sign("stranger", earlier.Checkpoint) },
		"a checkpoint without its signature": func(p *Proof) { p.Checkpoint = p.Checkpoint[:len(p.Checkpoint)-9] },
		"no claim":                           func(p *Proof) { p.Leaf, p.Since = nil, nil },
	} {
		var proof Proof
		l.must(json.Unmarshal(encoded, &proof))
		change(&proof)
		changed, err := json.Marshal(proof)
		l.must(err)
		if _, err := VerifyProof(changed, log.verifier); err == nil {
			t.Errorf("%s: the proof is accepted", name)
		}
	}
}
