package store

import (
	"bytes"
	"context"
	"fmt"

	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// Replayed is a ledger leaf to replay, with the bodies of its items. Deleted bodies are marked as
// erased. If Bodies is nil, all bodies count as erased.
type Replayed struct {
	Leaf   []byte
	Bodies []risk.Body
}

// size returns the approximate size of the command in bytes.
func (r *Replayed) size() int {
	n := len(r.Leaf)
	for i := range r.Bodies {
		n += len(r.Bodies[i].Data)
	}
	return n
}

// ReplayError describes a leaf that does not match the result of replaying its command.
type ReplayError struct {
	Leaf   uint64
	Reason string
	// ReasonInChinese is the translation of Reason.
	ReasonInChinese string
}

func (e *ReplayError) Error() string { return fmt.Sprintf("leaf %d: %s", e.Leaf, e.Reason) }

// Replay applies leaves, which must continue this store's ledger. It verifies each leaf's
// signatures, and compares its refusal, outcomes and state digest with the result of its command.
// It returns a [*ReplayError] for the first invalid leaf. The store must be used only for replays,
// because its state does not correspond to a position in the Raft log.
func (s *Store) Replay(leaves []Replayed) error {
	if err := s.WaitForChecksums(context.Background()); err != nil {
		return err
	}
	for from := 0; from < len(leaves); {
		done, err := s.replayBatch(leaves[from:])
		if err != nil {
			return err
		}
		from += done
	}
	return nil
}

func (s *Store) replayBatch(leaves []Replayed) (done int, err error) {
	defer s.committed.Load().gen.recoverBadgerPanic(&err)
	s.replayed.Store(true)
	c := s.begin()
	c.replaying = true
	defer c.end()
	for done < len(leaves) && (done == 0 || c.hasRoom(leaves[done].size())) {
		if err := c.replay(leaves[done]); err != nil {
			return 0, err
		}
		done++
	}
	if err := c.commit(); err != nil {
		return done, err
	}
	if s.opts.StateOnly {
		c.meta.gen.firstStoredLeaf.Store(c.meta.initialFirstLeaf)
	}
	return done, nil
}

func (c *stateTxn) replay(r Replayed) error {
	index := c.meta.edge.Size()
	leafErrorf := func(format string, args ...any) error {
		reason := problem.Errorf(format, args...)
		return &ReplayError{Leaf: index, Reason: reason.Error(), ReasonInChinese: problem.Chinese(reason)}
	}
	leaf, err := risk.DecodeLeaf(r.Leaf)
	if err != nil {
		return leafErrorf("the leaf cannot be decoded: %v", err)
	}
	command, err := risk.DecodeCommand(leaf.Header)
	if err != nil {
		return leafErrorf("its command cannot be decoded: %v", err)
	}
	entry := &risk.Entry{At: leaf.At, Proposer: leaf.Proposer,
		Signed: &risk.Signed{Header: leaf.Header, Signatures: leaf.Signatures, Bodies: r.Bodies}}
	if r.Bodies == nil {
		entry.Signed.Bodies = make([]risk.Body, len(command.Items))
	}
	c.meta.position.Index, c.meta.position.Term = index+1, 1
	c.meta.latestTimestamp = max(c.meta.latestTimestamp, leaf.At)
	clear(c.requiredRecords)
	res, err := risk.Step(c, entry, index, leaf.Outcomes)
	switch {
	case err != nil:
		return fmt.Errorf("leaf %d: %w", index, err)
	case res.First != nil:
		return leafErrorf("the command was already applied as leaf %d", res.First.Leaf)
	case !res.Leaf:
		return leafErrorf("the command should not have produced a leaf: %v", res.Refusal)
	}
	if difference := leafMismatch(leaf, &res, c.meta.lanes.Digest()); difference != nil {
		return leafErrorf("%w", difference)
	}
	if !bytes.Equal(c.encodeAppliedLeaf(entry, &res), r.Leaf) {
		return leafErrorf("its encoding is not canonical")
	}
	return c.appendLeaf(entry, &res)
}

// leafMismatch describes the first difference between a leaf and the result of its command. It returns
// nil if there is none.
func leafMismatch(leaf *risk.Leaf, res *risk.Result, digest risk.Hash) error {
	refusal := risk.Accepted
	if res.Refusal != nil {
		refusal = res.Refusal.Kind
	}
	if refusal != leaf.Refusal {
		return problem.Errorf("its outcome is %s, but replaying it gives %s", leaf.Refusal, refusal)
	}
	if len(res.Outcomes) != len(leaf.Outcomes) {
		return problem.Errorf("it has %d outcomes, but replaying it gives %d", len(leaf.Outcomes), len(res.Outcomes))
	}
	for i, o := range res.Outcomes {
		if o != leaf.Outcomes[i] {
			return problem.Errorf("outcome of item %d is %s, but replaying it gives %s", i, describeItemOutcome(leaf.Outcomes[i]), describeItemOutcome(o))
		}
	}
	if digest != leaf.State {
		return problem.Errorf("it has state digest %s, but replaying it gives %s", leaf.State, digest)
	}
	return nil
}

func describeItemOutcome(o risk.Outcome) string {
	switch o.Status {
	case risk.Refused:
		return o.Status.String() + " (" + o.Refusal.String() + ")"
	case risk.Created, risk.CreatedAdditional, risk.Kept:
		return o.Status.String()
	default:
		return o.Status.String() + " " + o.Target.String()
	}
}
