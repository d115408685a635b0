package risk

import (
	"slices"
	"strings"
)

// firstProtocolWithApproval is the first protocol in which activating a new rule set needs a
// quorum, that is, signatures from several keys of the hub (the network's operator). It also
// introduced [RulesActivation].
const firstProtocolWithApproval = 5

// RulesActivation records when the active rule set was activated, and which rules are turned off.
// The record's byte layout is:
//
//	key:   'R'
//	value: i64 since | u32 took_back | u8 n { hash 32 | text rule | i64 first | i64 until }
type RulesActivation struct {
	Since    int64     // zero if the set became active before protocol 5
	TookBack uint32    // the version that a rollback replaced; zero if there was no rollback
	Off      []RuleOff // most recently changed last
}

// RuleOff records that a rule is or was turned off. The record is tied to the text of a rule set
// rather than to its version. If a set with a different text is activated, all of its rules are on,
// even a rule with the same id. If the original text is reactivated before Until, the rule is off
// again.
type RuleOff struct {
	Hash  Hash // of the rule set's text
	Rule  string
	First int64 // when the rule was first turned off; see [stateMachine.switchRule]
	Until int64 // when the rule turns on again automatically
}

// SwitchRule turns a rule of the active set off for a while, or on again. Nodes do not evaluate a
// rule that is off. The state machine does not parse rule sets, so an unknown rule id is accepted
// and has no effect. The command's byte layout is:
//
//	u32 version | text rule | i64 millis
type SwitchRule struct {
	Version uint32 // must be the active set, so that an outdated command is refused
	Rule    string
	Millis  int64 // how long the rule is off; zero turns it on
}

// RestoreRules reactivates the earlier rule set To. From must be the active set, so the second of
// two concurrent commands is refused. The command's byte layout is:
//
//	u32 from | u32 to
type RestoreRules struct{ From, To uint32 }

// Kind returns [KindRestoreRules].
func (*RestoreRules) Kind() CommandKind { return KindRestoreRules }

// Kind returns [KindSwitchRule].
func (*SwitchRule) Kind() CommandKind { return KindSwitchRule }

func (p *RestoreRules) appendTo(dst []byte) []byte { return putU32(putU32(dst, p.From), p.To) }
func (p *RestoreRules) read(r *reader)             { p.From, p.To = r.u32(), r.u32() }

func (p *SwitchRule) appendTo(dst []byte) []byte {
	return putI64(putText(putU32(dst, p.Version), p.Rule), p.Millis)
}

func (p *SwitchRule) read(r *reader) {
	p.Version, p.Rule, p.Millis = r.u32(), r.text(MaxRuleIDBytes), r.i64()
}

func (*RulesActivation) key() []byte { return []byte{tableRulesActivation} }

func (a *RulesActivation) appendTo(dst []byte) []byte {
	dst = append(putU32(putI64(dst, a.Since), a.TookBack), uint8(len(a.Off)))
	for i := range a.Off {
		dst = putText(append(dst, a.Off[i].Hash[:]...), a.Off[i].Rule)
		dst = putI64(putI64(dst, a.Off[i].First), a.Off[i].Until)
	}
	return dst
}

func (a *RulesActivation) read(r *reader) {
	a.Since, a.TookBack = r.i64(), r.u32()
	n := int(r.u8())
	if n > MaxRulesOff {
		r.fail("has %d rules that are off; at most %d are allowed", n, MaxRulesOff)
		return
	}
	a.Off = make([]RuleOff, n)
	for i := range a.Off {
		a.Off[i] = RuleOff{Hash: r.hash(), Rule: r.text(MaxRuleIDBytes), First: r.i64(), Until: r.i64()}
	}
}

// RulesOffAt returns the rules that are off at time now, in Unix milliseconds, in the rule set with
// the given text hash.
func (a *RulesActivation) RulesOffAt(textHash Hash, now int64) []RuleOff {
	return slices.DeleteFunc(slices.Clone(a.Off), func(o RuleOff) bool { return o.Hash != textHash || o.Until <= now })
}

// LoadRulesActivation reads the state's [RulesActivation]. It is empty before protocol 5.
func LoadRulesActivation(st State) (RulesActivation, error) {
	activation := RulesActivation{}
	_, err := (&stateMachine{State: st}).load(activation.key(), activation.read)
	return activation, err
}

// loadActivation returns the [RulesActivation] and its stored bytes. It omits each [RuleOff] whose
// First is at least [RuleOffAgainMillis] old, or is in the future.
func (s *stateMachine) loadActivation(now int64) (*RulesActivation, []byte, error) {
	activation := &RulesActivation{}
	raw, err := s.load(activation.key(), activation.read)
	activation.Off = slices.DeleteFunc(activation.Off, func(ruleOff RuleOff) bool { return now >= ruleOff.First+RuleOffAgainMillis || now < ruleOff.First })
	return activation, raw, err
}

// resetActivationTimes removes future timestamps from the [RulesActivation] after the network's time is set
// back.
func (s *stateMachine) resetActivationTimes(now int64) error {
	activation, raw, err := s.loadActivation(now)
	if err != nil || raw == nil {
		return err
	}
	activation.Since = min(activation.Since, now)
	return s.save(raw, activation)
}

// recordActivation updates the state after a rule set is activated. rolledBack is the version that
// a rollback replaced, or zero. stopLimit is explained at [DefaultStopLimit].
func (s *stateMachine) recordActivation(rolledBack, stopLimit uint32) error {
	if s.net.Protocol < firstProtocolWithApproval {
		return nil
	}
	if err := s.endRollout(stopLimit); err != nil {
		return err
	}
	activation, raw, err := s.loadActivation(s.now)
	if err != nil {
		return err
	}
	activation.Since, activation.TookBack = s.now, rolledBack
	return s.save(raw, activation)
}

// requireApproval refuses a rule set that was never active, unless a quorum of hub keys signed the
// command. hint is appended to the refusal, and explains how to get another signature.
func (s *stateMachine) requireApproval(set *RuleSet, hint string) error {
	if s.net.Protocol < firstProtocolWithApproval || s.countHubSigners() >= int(s.net.Threshold) {
		return nil
	}
	isApproved, err := s.wasEverActive(set)
	if err != nil || isApproved {
		return err
	}
	return refuse(NeedsCosigner, "version", "rule set %d was never in force, so it needs %d hub keys, but only %d signed; %s", set.Version, s.net.Threshold, s.countHubSigners(), hint)
}

// wasEverActive reports whether a rule set with the same text was ever active, under any protocol.
// Such a text needs no new approval.
func (s *stateMachine) wasEverActive(set *RuleSet) (bool, error) {
	if set.State != RulesPublished {
		return true, nil
	}
	head, err := LoadRulesHead(s)
	for version := head.Last; version > 0 && err == nil; version-- {
		var other *RuleSet
		if other, err = LoadRuleSet(s, version); other != nil && other.Hash == set.Hash && other.State != RulesPublished {
			return true, nil
		}
	}
	return false, err
}

func (p *RestoreRules) apply(s *stateMachine) error {
	head, err := LoadRulesHead(s)
	if err != nil {
		return err
	}
	set, err := LoadRuleSet(s, p.To)
	switch {
	case err != nil:
		return err
	case p.From != head.Active:
		return refuse(NothingToDo, "from", "rule set %d is in force, not %d", head.Active, p.From)
	case p.To == head.Active:
		return refuse(NothingToDo, "to", "rule set %d is already in force", p.To)
	case set == nil:
		return refuse(NotFound, "to", "no rule set %d; the newest is %d", p.To, head.Last)
	}
	isApproved, err := s.wasEverActive(set)
	if err != nil {
		return err
	}
	if !isApproved {
		return refuse(BadField, "to", "rule set %d was never in force, so it cannot be restored; see risknet rules activate", p.To)
	}
	return s.activateEarlier(&head, set)
}

// activateEarlier replaces the active rule set with target, an earlier set. target keeps its
// original predecessor, so another rollback goes further back.
func (s *stateMachine) activateEarlier(head *RulesHead, target *RuleSet) error {
	replaced := head.Active
	const keepPredecessor = 0
	if err := s.setRuleSetState(replaced, RulesRolledBack, keepPredecessor); err != nil {
		return err
	}
	if err := s.setRuleSetState(target.Version, RulesActive, keepPredecessor); err != nil {
		return err
	}
	oldHead := head.appendTo(nil)
	head.Active = target.Version
	if err := s.save(oldHead, head); err != nil {
		return err
	}
	return s.recordActivation(replaced, DefaultStopLimit)
}

func (p *SwitchRule) apply(s *stateMachine) error {
	head, err := LoadRulesHead(s)
	if err != nil {
		return err
	}
	set, err := LoadRuleSet(s, head.Active)
	switch {
	case err != nil:
		return err
	case set == nil:
		return refuse(NotFound, "version", "no rule set is in force")
	case p.Version != head.Active:
		return refuse(NothingToDo, "version", "rule set %d is in force, not %d", head.Active, p.Version)
	case p.Rule == "" || strings.ContainsFunc(p.Rule, isInvalidRuleIDRune):
		return refuse(BadField, "rule", "must be the id of a rule: lower-case words joined by hyphens")
	case p.Millis < 0 || p.Millis > MaxRuleOffMillis:
		return refuse(BadField, "hours", "a rule can be off for 24 hours at most")
	}
	activation, raw, err := s.loadActivation(s.now)
	if err != nil {
		return err
	}
	index := slices.IndexFunc(activation.Off, func(o RuleOff) bool { return o.Hash == set.Hash && o.Rule == p.Rule })
	ruleOff := RuleOff{Hash: set.Hash, Rule: p.Rule, First: s.now}
	switch {
	case index >= 0:
		ruleOff = activation.Off[index]
		activation.Off = slices.Delete(activation.Off, index, index+1)
	case len(activation.Off) >= MaxRulesOff:
		return refuse(TooMany, "rule", "%d rules were turned off within a week; activate a rule set that omits them", len(activation.Off))
	}
	if err := s.switchRule(&ruleOff, p.Millis); err != nil {
		return err
	}
	activation.Off = append(activation.Off, ruleOff)
	return s.save(raw, activation)
}

func isInvalidRuleIDRune(r rune) bool {
	return (r < 'a' || r > 'z') && (r < '0' || r > '9') && r != '-'
}

// switchRule turns a rule off for millis, or on if millis is zero. Without a quorum of hub keys, a
// rule can be off for only one day per week. Otherwise a single key could disable the rule
// permanently by turning it off every day.
func (s *stateMachine) switchRule(ruleOff *RuleOff, millis int64) error {
	if millis == 0 {
		if ruleOff.Until <= s.now {
			return refuse(NothingToDo, "rule", "rule %s is not off", ruleOff.Rule)
		}
		ruleOff.Until = s.now
		return nil
	}
	until := s.now + millis
	if s.countHubSigners() >= int(s.net.Threshold) {
		ruleOff.First = s.now
	} else {
		until = min(until, ruleOff.First+MaxRuleOffMillis)
	}
	if until <= s.now {
		return refuse(NeedsCosigner, "rule", "rule %s was turned off less than a week ago, and the 24 hours allowed with a single key have passed; this command needs %d hub keys, but only %d signed; save a draft so that another key holder can sign: risknet rules off %s --draft FILE", ruleOff.Rule, s.net.Threshold, s.countHubSigners(), ruleOff.Rule)
	}
	ruleOff.Until = until
	return nil
}
