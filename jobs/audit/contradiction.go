package audit

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/sys/durable"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store/ledger"
)

// ChangedError means that the ledger no longer begins with the entries (leaves) that an earlier
// audit verified. As evidence, the audit directory contains two signed checkpoints that contradict
// each other.
type ChangedError struct {
	Before            uint64 // number of leaves that the earlier audit verified
	dir               string
	currentCheckpoint *SignedCheckpoint
}

func (e *ChangedError) Error() string { return e.text().String() }

// Chinese is like Error, but in Chinese.
func (e *ChangedError) Chinese() string { return e.text().Chinese() }

func (e *ChangedError) text() i18n.Text {
	return i18n.Textf("the ledger does not begin with the %d leaves that were verified before: its history was changed. The signed checkpoints in %s and %s contradict each other; keep both files",
		e.Before, filepath.Join(e.dir, checkpointFile), filepath.Join(e.dir, contradictionFile))
}

// ShorterError means that a node reports fewer leaves than an earlier audit verified. Size is the
// node's number of leaves, and Before is the number that the audit verified.
type ShorterError struct{ Size, Before uint64 }

func (e *ShorterError) Error() string { return e.text().String() }

// Chinese is like Error, but in Chinese.
func (e *ShorterError) Chinese() string { return e.text().Chinese() }

func (e *ShorterError) text() i18n.Text {
	return i18n.Textf("the node has only %d leaves, but %d were verified before; if the node does not catch up, its history was changed", e.Size, e.Before)
}

// extendToSigned is like [Replica.Extend] for a signed checkpoint. If the replica is saved without
// its leaves, an inclusion proof for the last leaf is saved too. That proof and the saved
// checkpoint serve as evidence if the node later changes its history.
func (r *Replica) extendToSigned(ctx context.Context, signed *SignedCheckpoint, size uint64) error {
	if err := r.saveCheckpoint(signed); err != nil {
		return err
	}
	if err := r.Extend(ctx, signed.Checkpoint, size); err != nil {
		return err
	}
	r.signed = signed
	if !r.isStateOnly() {
		return nil
	}
	lastLeafProof, err := proveHash(0, signed.Size, r.Head().Size-1, r.hashReader(ctx))
	if err != nil {
		return err
	}
	data, err := json.Marshal(lastLeafProof)
	if err != nil {
		return err
	}
	return durable.ReplaceFile(filepath.Join(r.dir, lastProofFile), data)
}

// compareWithSavedCheckpoint verifies that signed extends the checkpoint that an earlier audit
// saved in dir, if any.
func (l *Log) compareWithSavedCheckpoint(ctx context.Context, dir string, signed *SignedCheckpoint) error {
	note, err := os.ReadFile(filepath.Join(dir, checkpointFile))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	old, err := l.openCheckpoint(note)
	if errors.Is(err, ledger.ErrOtherKeys) {
		return nil // the earlier audit used a different node
	}
	if err != nil {
		return newSavedStateError(dir, i18n.Textf("contains an unreadable checkpoint"))
	}
	if old.Size > signed.Size {
		return &ShorterError{Size: signed.Size, Before: old.Size}
	}
	root := signed.Root
	if old.Size < signed.Size {
		if root, err = ledger.RootAt(old.Size, l.Hashes(ctx, signed.Checkpoint)); err != nil {
			return err
		}
	}
	if root == old.Root {
		return nil
	}
	return errors.Join(&ChangedError{Before: old.Size, dir: dir, currentCheckpoint: signed}, durable.ReplaceFile(filepath.Join(dir, contradictionFile), signed.Note))
}

// toAlarms returns an alarm about the changed history, with evidence if possible.
func (e *ChangedError) toAlarms(ctx context.Context, log *Log, network risk.Hash) []Alarm {
	m := &Monitor{Log: log, Network: network, reportedAlarms: map[string]bool{}}
	evidence, err := e.evidence(ctx, log)
	if err == nil {
		err = m.readChain(ctx, e.currentCheckpoint, evidence)
	}
	if err != nil {
		return []Alarm{newAlarm(i18n.Textf("%s (no evidence: %v)", e.text(), textOf(err)))}
	}
	m.accuse(e.text(), evidence, nil)
	return m.alarms
}

func (e *ChangedError) evidence(ctx context.Context, log *Log) (*Evidence, error) {
	note, err := os.ReadFile(filepath.Join(e.dir, checkpointFile))
	if err != nil {
		return nil, err
	}
	checkpoints := []string{string(note), string(e.currentCheckpoint.Note)}
	if earlierCheckpoint, err := log.openCheckpoint(note); err == nil && earlierCheckpoint.Size == e.currentCheckpoint.Size {
		return &Evidence{Kind: TwoRoots, Heads: checkpoints}, nil // same size, different roots
	}
	data, err := os.ReadFile(filepath.Join(e.dir, lastProofFile))
	if err != nil {
		return nil, err
	}
	var savedLeaf EvidenceLeaf
	if err := json.Unmarshal(data, &savedLeaf); err != nil {
		return nil, err
	}
	currentLeaf, err := proveHash(1, e.currentCheckpoint.Size, savedLeaf.Index, log.Hashes(ctx, e.currentCheckpoint.Checkpoint))
	if err == nil && bytes.Equal(currentLeaf.Hash, savedLeaf.Hash) {
		err = problem.Errorf("the last leaf of the earlier audit is unchanged, and no proofs were saved for older leaves")
	}
	return &Evidence{Kind: TwoHistories, Heads: checkpoints, Leaves: []EvidenceLeaf{savedLeaf, currentLeaf}}, err
}

// errChainComplete makes readChain stop early.
var errChainComplete = errors.New("the chain is complete")

// readChain collects the commands that link a key to the accused node: those that founded the
// network, added the hub's keys, and registered the node. They are usually near the start of the
// ledger, and readChain stops as soon as it has them all.
func (m *Monitor) readChain(ctx context.Context, signed *SignedCheckpoint, e *Evidence) error {
	chainLength := 0
	err := m.Log.Leaves(ctx, 0, signed.Size, func(first uint64, leaves [][]byte) error {
		for i, data := range leaves {
			leaf, command, err := readLeaf(first+uint64(i), data)
			if err != nil {
				return err
			}
			if leaf.Refusal == risk.Accepted {
				m.chain.add(command, SignedHeader{leaf.Header, leaf.Signatures})
			}
		}
		if count := len(m.chain.keys) + len(m.chain.records); count > chainLength {
			chainLength = count
			attempt := *e
			attempt.Heads = slices.Clone(e.Heads)
			if m.chain.completeEvidence(&attempt, m.Network, nil) == nil {
				return errChainComplete
			}
		}
		return nil
	})
	if errors.Is(err, errChainComplete) {
		return nil
	}
	return err
}

// findContradictions compares the newest checkpoint of each node with the verified ledger. It skips
// the nodes that the given reports show as unreachable.
func (r *Replica) findContradictions(ctx context.Context, nodes Nodes, reports []NodeReport) ([]Alarm, error) {
	allNodes, err := r.store.Nodes()
	if err != nil {
		return nil, err
	}
	m := &Monitor{Log: r.log, Network: r.options.Network, Nodes: nodes, replica: r, lastCheckpoint: r.signed, reportedAlarms: map[string]bool{}}
	for _, n := range allNodes {
		if slices.ContainsFunc(reports, func(report NodeReport) bool { return report.Name == n.Name && report.Err != nil && !report.Wrong }) {
			continue // the node's records were unreadable, not wrong
		}
		_, _ = m.compareWithTimeout(ctx, n) // a node that does not answer is not accused
	}
	return m.alarms, ctx.Err()
}

// proveHash returns an inclusion proof for a leaf in a ledger of the given size. The proof contains
// the leaf's hash instead of its data. headIndex is the index of that ledger's checkpoint in
// [Evidence.Heads].
func proveHash(headIndex int, size, index uint64, readHashes ledger.HashReader) (EvidenceLeaf, error) {
	var hash [1]ledger.Hash
	if err := readHashes([]uint64{ledger.StoredIndex(0, index)}, hash[:]); err != nil {
		return EvidenceLeaf{}, err
	}
	path, err := ledger.ProveInclusion(size, index, readHashes)
	return EvidenceLeaf{Head: headIndex, Index: index, Hash: hash[0][:], Path: hashesToBytes(path)}, err
}
