package audit

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store/ledger"
)

// Proof is a small file that can be verified offline. It proves one or both of these facts about a
// checkpoint, which is the ledger's size and root hash signed by a node:
//   - The ledger contains a certain entry (leaf).
//   - The ledger has only grown since an earlier checkpoint.
//
// The format is JSON. Hashes and leaves are in base64, and checkpoints are signed notes. The
// verifier has to trust only the public log key of the node that signed.
type Proof struct {
	Checkpoint string     `json:"checkpoint"`
	Leaf       *LeafProof `json:"leaf,omitempty"`
	Since      *Growth    `json:"since,omitempty"`
}

// LeafProof is an inclusion proof (RFC 6962, section 2.1.1). Path starts at the leaf and goes up to
// the root.
type LeafProof struct {
	Index uint64   `json:"index"`
	Data  []byte   `json:"data"`
	Path  [][]byte `json:"path"`
}

// Growth is a consistency proof (RFC 6962, section 2.1.2).
type Growth struct {
	Checkpoint string   `json:"checkpoint"`
	Path       [][]byte `json:"path"`
}

// maxProofBytes limits the size of a proof file. It leaves room for the largest leaf and two
// Merkle paths, encoded in base64.
const maxProofBytes = 256 << 10

// Prove returns an encoded [Proof] for the node's newest checkpoint. If leaf is not nil, it proves
// that the ledger contains the leaf with that index. If since is not nil, it proves that the ledger
// has only grown since that signed checkpoint.
func Prove(ctx context.Context, log *Log, leaf *uint64, since []byte) ([]byte, error) {
	signed, err := log.Checkpoint(ctx)
	if err != nil {
		return nil, err
	}
	p := Proof{Checkpoint: string(signed.Note)}
	if leaf != nil {
		if p.Leaf, err = log.proveLeaf(ctx, signed.Checkpoint, *leaf); err != nil {
			return nil, err
		}
	}
	if since != nil {
		if p.Since, err = log.proveGrowth(ctx, signed.Checkpoint, since); err != nil {
			return nil, err
		}
	}
	data, err := json.MarshalIndent(p, "", "  ")
	if err != nil {
		return nil, err
	}
	_, err = VerifyProof(data, log.verifier) // catch an invalid proof before it is handed out
	return append(data, '\n'), err
}

func (l *Log) proveLeaf(ctx context.Context, checkpoint ledger.Checkpoint, index uint64) (*LeafProof, error) {
	if index >= checkpoint.Size && checkpoint.Size > 0 {
		return nil, problem.Errorf("leaf: the ledger has no entry %d; specify a number from 0 to %d", index, checkpoint.Size-1)
	}
	path, err := ledger.ProveInclusion(checkpoint.Size, index, l.Hashes(ctx, checkpoint))
	if err != nil {
		return nil, err
	}
	p := &LeafProof{Index: index, Path: hashesToBytes(path)}
	err = l.Leaves(ctx, index, index+1, func(_ uint64, leaves [][]byte) error {
		p.Data = leaves[0]
		return nil
	})
	return p, err
}

func (l *Log) proveGrowth(ctx context.Context, checkpoint ledger.Checkpoint, since []byte) (*Growth, error) {
	old, err := OpenSavedCheckpoint(since, l.verifier)
	if err != nil {
		return nil, problem.InField("since", err)
	}
	if old.Size > checkpoint.Size {
		return nil, problem.Errorf("since: the node has only %d leaves, but previously signed a checkpoint with %d; if the node does not catch up, its history was changed", checkpoint.Size, old.Size)
	}
	path, err := ledger.ProveConsistency(old.Size, checkpoint.Size, l.Hashes(ctx, checkpoint))
	return &Growth{Checkpoint: string(since), Path: hashesToBytes(path)}, err
}

// OpenSavedCheckpoint decodes and verifies a file that `risknet audit verify --save` has written. Its
// errors are written for the person who chose the file.
func OpenSavedCheckpoint(data []byte, key ledger.Verifier) (ledger.Checkpoint, error) {
	checkpoint, _, err := ledger.OpenCheckpoint(data, key.Name(), key)
	switch {
	case errors.Is(err, ledger.ErrOtherKeys):
		err = problem.Errorf("the checkpoint was signed by a different node; use the profile with which it was saved")
	case err != nil:
		err = problem.Errorf("the file is not a checkpoint, or has been changed; specify a file written by `risknet audit verify --save`")
	}
	return checkpoint, err
}

func hashesToBytes(hashes []ledger.Hash) [][]byte {
	list := make([][]byte, len(hashes))
	for i := range hashes {
		list[i] = hashes[i][:]
	}
	return list
}

func parseHashes(list [][]byte) ([]ledger.Hash, error) {
	all := make([]ledger.Hash, len(list))
	for i, h := range list {
		if len(h) != len(all[i]) {
			return nil, problem.Errorf("path: hash %d has %d bytes, not %d", i, len(h), len(all[i]))
		}
		all[i] = ledger.Hash(h)
	}
	return all, nil
}

// Proven holds the facts that a verified [Proof] establishes.
type Proven struct {
	Checkpoint ledger.Checkpoint
	Index      uint64     // index of Leaf, if Leaf is not nil
	Leaf       *risk.Leaf // nil if the proof contains no leaf
	Command    *risk.Command
	Since      *ledger.Checkpoint // nil if the proof has no earlier checkpoint
}

var errNotProof = problem.Errorf("proof: the file is not a proof, or is damaged; specify a file written by `risknet audit prove --out`")

// VerifyProof verifies an encoded [Proof] offline. key is the log key of the node that signed the
// checkpoints.
func VerifyProof(data []byte, key ledger.Verifier) (*Proven, error) {
	if len(data) > maxProofBytes {
		return nil, errNotProof
	}
	var p Proof
	decoder := json.NewDecoder(bytes.NewReader(data))
	decoder.DisallowUnknownFields()
	if err := decoder.Decode(&p); err != nil || decoder.More() || p.Checkpoint == "" {
		return nil, errNotProof
	}
	if p.Leaf == nil && p.Since == nil {
		return nil, problem.Errorf("proof: the file proves nothing; it must have a \"leaf\" or \"since\" field")
	}
	checkpoint, _, err := ledger.OpenCheckpoint([]byte(p.Checkpoint), key.Name(), key)
	if errors.Is(err, ledger.ErrOtherKeys) {
		return nil, problem.Errorf("proof: the checkpoint was signed by a different node; use that node's key (--log-key), or the profile that created the proof")
	}
	if err != nil {
		return nil, problem.Errorf("proof: the checkpoint in the proof was changed or is damaged; ask for a new proof")
	}
	proven := &Proven{Checkpoint: checkpoint}
	if p.Leaf != nil {
		if err := proven.verifyLeaf(p.Leaf); err != nil {
			return nil, problem.InField("proof", err)
		}
	}
	if p.Since != nil {
		if err := proven.verifyGrowth(p.Since, key); err != nil {
			return nil, fmt.Errorf("proof: since: %w", err)
		}
	}
	return proven, nil
}

func (p *Proven) verifyLeaf(l *LeafProof) error {
	path, err := parseHashes(l.Path)
	if err != nil {
		return err
	}
	if err := ledger.VerifyInclusion(path, p.Checkpoint.Size, p.Checkpoint.Root, l.Index, ledger.LeafHash(l.Data)); err != nil {
		return problem.Errorf("the file does not prove that leaf %d is in the ledger; it was changed or is damaged, so ask for a new proof", l.Index)
	}
	if p.Leaf, err = risk.DecodeLeaf(l.Data); err != nil {
		return err
	}
	p.Index = l.Index
	p.Command, err = risk.DecodeCommand(p.Leaf.Header)
	return err
}

func (p *Proven) verifyGrowth(g *Growth, key ledger.Verifier) error {
	old, _, err := ledger.OpenCheckpoint([]byte(g.Checkpoint), key.Name(), key)
	if err != nil {
		return err
	}
	path, err := parseHashes(g.Path)
	if err != nil {
		return err
	}
	p.Since = &old
	err = ledger.VerifyConsistency(path, old.Size, old.Root, p.Checkpoint.Size, p.Checkpoint.Root)
	if errors.Is(err, ledger.ErrProof) {
		return problem.Errorf("the ledger of %d leaves does not begin with the %d leaves of the earlier checkpoint: either the ledger's history or this proof was changed", p.Checkpoint.Size, old.Size)
	}
	return err
}
