package risk

import (
	"crypto/sha256"
	"fmt"

	"github.com/risknet/risknet/internal/i18n"
)

// TooOldError means that the network has raised its protocol to a version that this program does
// not support. The node must stop, or its state would diverge from that of the other nodes.
type TooOldError struct{ Version uint32 }

func (e *TooOldError) Error() string {
	return fmt.Sprintf("the network has raised its protocol to version %d, and this program supports only up to %d; install a newer risknet, then start it on the same data", e.Version, ProtocolVersion)
}

func (p *PublishRules) apply(s *stateMachine) error {
	body := s.entry.Signed.Bodies[0]
	matches := Hash(sha256.Sum256(body.Data)) == p.Hash
	if body.Erased() {
		matches = len(s.recorded) == 1 // in a replay, a recorded outcome means that the hash matched
	}
	if !matches {
		return refuse(BadField, "hash", "does not match the SHA-256 of the submitted rule set")
	}
	head, err := LoadRulesHead(s)
	if err != nil {
		return err
	}
	old := head.appendTo(nil)
	if head.Last == 0 {
		old = nil
	}
	head.Last++
	if err := s.save(old, &head); err != nil {
		return err
	}
	set := &RuleSet{Version: head.Last, Hash: p.Hash, Author: s.cmd.Author, PublishedAt: s.now,
		State: RulesPublished, Leaf: s.leaf, Commitment: s.cmd.Items[0].Commitment}
	if err := s.save(nil, set); err != nil {
		return err
	}
	s.outcomes = []Outcome{{Status: Kept}}
	return s.KeepBody(ItemID{Leaf: s.leaf}, body)
}

func (p *ActivateRules) apply(s *stateMachine) error {
	head, err := LoadRulesHead(s)
	if err != nil {
		return err
	}
	set, err := LoadRuleSet(s, p.Version)
	switch {
	case err != nil:
		return err
	case set == nil:
		return refuse(NotFound, "version", "no rule set %d; the newest is %d", p.Version, head.Last)
	case head.Active == p.Version:
		return refuse(NothingToDo, "version", "rule set %d is already active", p.Version)
	}
	if err := s.requireApproval(set, i18n.Textf("create a draft for another key holder to sign: risknet rules activate %d --draft FILE", set.Version)); err != nil {
		return err
	}
	return s.activateRuleSet(&head, set, DefaultStopLimit)
}

// activateRuleSet replaces the active rule set with set.
func (s *stateMachine) activateRuleSet(head *RulesHead, set *RuleSet, stopLimit uint32) error {
	if err := s.setRuleSetState(head.Active, RulesSuperseded, 0); err != nil {
		return err
	}
	if err := s.setRuleSetState(set.Version, RulesActive, head.Active); err != nil {
		return err
	}
	old := head.appendTo(nil)
	head.Active = set.Version
	if err := s.save(old, head); err != nil {
		return err
	}
	return s.recordActivation(0, stopLimit)
}

func (p *RollbackRules) apply(s *stateMachine) error {
	head, err := LoadRulesHead(s)
	if err != nil {
		return err
	}
	set, err := LoadRuleSet(s, head.Active)
	switch {
	case err != nil:
		return err
	case p.From != head.Active:
		return refuse(NothingToDo, "from", "rule set %d is active, not %d", head.Active, p.From)
	case set == nil || set.Previous == 0:
		return refuse(NotFound, "from", "no rule set was active before this one; publish and activate another")
	}
	previousSet, err := LoadRuleSet(s, set.Previous)
	if err != nil {
		return err
	}
	return s.activateEarlier(&head, previousSet)
}

// setRuleSetState changes the state of a rule set. A nonzero previous is stored as the version of
// the set's predecessor.
func (s *stateMachine) setRuleSetState(version uint32, to RuleSetState, previous uint32) error {
	if version == 0 {
		return nil
	}
	set := &RuleSet{Version: version}
	raw, err := s.load(set.key(), set.read)
	if err != nil {
		return err
	}
	set.State = to
	if previous != 0 {
		set.Previous = previous
	}
	return s.save(raw, set)
}
