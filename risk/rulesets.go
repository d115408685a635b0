package risk

import (
	"slices"
	"strings"

	"github.com/risknet/risknet/internal/i18n"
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

// FirstProtocolKeepingRulesOff is the first protocol in which a rule stays off if another set is activated.
const FirstProtocolKeepingRulesOff = 13

// RuleOff records that a rule is or was turned off. It applies to the rule with this id in any set. A record
// from before [FirstProtocolKeepingRulesOff] applies only to the text that was active.
type RuleOff struct {
	Hash  Hash // of that text; zero for any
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
	return slices.DeleteFunc(slices.Clone(a.Off), func(o RuleOff) bool { return !o.appliesTo(textHash) || o.Until <= now })
}

func (o *RuleOff) appliesTo(textHash Hash) bool { return o.Hash == textHash || o.Hash == Hash{} }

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
func (s *stateMachine) requireApproval(set *RuleSet, hint i18n.Text) error {
	if s.net.Protocol < firstProtocolWithApproval || s.countHubSigners() >= int(s.net.Threshold) {
		return nil
	}
	isApproved, err := s.wasEverActive(set)
	if err != nil || isApproved {
		return err
	}
	return refuse(NeedsCosigner, "version", "rule set %d has never been active, so it needs %d hub keys, but only %d signed; %s", set.Version, s.net.Threshold, s.countHubSigners(), hint)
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
		return refuse(NothingToDo, "from", "rule set %d is active, not %d", head.Active, p.From)
	case p.To == head.Active:
		return refuse(NothingToDo, "to", "rule set %d is already active", p.To)
	case set == nil:
		return refuse(NotFound, "to", "no rule set %d; the newest is %d", p.To, head.Last)
	}
	isApproved, err := s.wasEverActive(set)
	if err != nil {
		return err
	}
	if !isApproved {
		return refuse(BadField, "to", "rule set %d has never been active, so it cannot be restored; see risknet rules activate", p.To)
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
		return refuse(NothingToDo, "version", "rule set %d is active, not %d", head.Active, p.Version)
	case p.Rule == "" || strings.ContainsFunc(p.Rule, isInvalidRuleIDRune):
		return refuse(BadField, "rule", "must be the id of a rule: lower-case words joined by hyphens")
	case p.Millis < 0 || p.Millis > MaxRuleOffMillis:
		return refuse(BadField, "hours", "a rule can be off for 24 hours at most")
	}
	activation, raw, err := s.loadActivation(s.now)
	if err != nil {
		return err
	}
	index := slices.IndexFunc(activation.Off, func(o RuleOff) bool { return o.appliesTo(set.Hash) && o.Rule == p.Rule })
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
	if s.net.Protocol >= FirstProtocolKeepingRulesOff {
		ruleOff.Hash = Hash{}
		activation.Off = slices.DeleteFunc(activation.Off, func(o RuleOff) bool { return o.Rule == p.Rule }) // for other texts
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

// Three types have similar names. SetRulesStage is the command, StagedRules is the stored record, and
// RulesStage enumerates the stages.

// firstProtocolWithStages is the first protocol with staged rollouts of rule sets and with stop
// limits.
const firstProtocolWithStages = 8

// DefaultStopLimit applies if the activating command specifies no stop limit. A stop limit caps how
// many more payments a new rule set may stop than the previous set did. It is a share of all
// payments, in parts per million. The default is 1%. A higher limit needs signatures from several
// keys of the network's operator (the hub).
const DefaultStopLimit uint32 = 10_000

// maxStopLimit is the highest possible stop limit: 100% of all payments.
const maxStopLimit uint32 = 1_000_000

// RulesStage is a stage in the rollout of a rule set.
type RulesStage uint8

// The stages. Only the last one changes the active set of the network.
const (
	RulesNotStaged          RulesStage = iota // no node runs the set
	RulesInShadow                             // nodes evaluate the set, but do not act on the result
	RulesAtSomeInstitutions                   // the set is in force at the nodes of some institutions
	RulesEverywhere                           // the set is in force at all nodes
	rulesStageCount
)

var rulesStageNames = [rulesStageCount]string{"off", "shadow", "some", "everywhere"}

func (s RulesStage) String() string { return nameOf(rulesStageNames[:], uint8(s), "stage") }

// SetRulesStage moves a rule set forwards or backwards to a stage. If the set is already active, only
// its StopLimitPPM changes. The command's byte layout is:
//
//	u32 version | u8 stage | u32 stop_limit | u16 n { text institution }
type SetRulesStage struct {
	Version uint32
	Stage   RulesStage
	// StopLimitPPM is described at [DefaultStopLimit]. It must be zero in the stages in which the set
	// stops no payments.
	StopLimitPPM uint32
	// Institutions lists, in byte order, the institutions whose nodes use the set. It is set only
	// for [RulesAtSomeInstitutions]. The names are spelled as in the node records. They are not
	// verified, and an unknown name has no effect.
	Institutions []string
}

// StagedRules records the active rule set's stop limit and the rollout in progress. Only one
// rollout can be in progress at a time. The record's byte layout is:
//
//	key:   'T'
//	value: u32 active_stop_limit | u32 version | u8 stage | u32 stop_limit | i64 since |
//	       u16 n { text institution }
type StagedRules struct {
	ActiveStopLimit uint32 // StopLimitPPM of the active rule set
	Version         uint32 // the staged set; if zero, so are the fields below
	Stage           RulesStage
	StopLimitPPM    uint32
	Since           int64 // when Stage, Version or Institutions last changed
	Institutions    []string
}

// Kind returns [KindSetRulesStage].
func (*SetRulesStage) Kind() CommandKind { return KindSetRulesStage }

func (p *SetRulesStage) appendTo(dst []byte) []byte {
	dst = putU32(append(putU32(dst, p.Version), uint8(p.Stage)), p.StopLimitPPM)
	return appendNames(dst, p.Institutions)
}

func (p *SetRulesStage) read(r *reader) {
	p.Version, p.Stage, p.StopLimitPPM = r.u32(), RulesStage(r.u8()), r.u32()
	p.Institutions = r.names(MaxStagedInstitutions)
}

func appendNames(dst []byte, names []string) []byte {
	dst = putU16(dst, uint16(len(names)))
	for _, name := range names {
		dst = putText(dst, name)
	}
	return dst
}

func (r *reader) names(limit int) []string {
	names := make([]string, r.count(limit, 2))
	for i := range names {
		names[i] = r.text(MaxNameBytes)
	}
	return names
}

func (*StagedRules) key() []byte { return []byte{tableStagedRules} }

func (r *StagedRules) appendTo(dst []byte) []byte {
	dst = append(putU32(putU32(dst, r.ActiveStopLimit), r.Version), uint8(r.Stage))
	return appendNames(putI64(putU32(dst, r.StopLimitPPM), r.Since), r.Institutions)
}

func (r *StagedRules) read(in *reader) {
	r.ActiveStopLimit, r.Version, r.Stage = in.u32(), in.u32(), RulesStage(in.u8())
	r.StopLimitPPM, r.Since, r.Institutions = in.u32(), in.i64(), in.names(MaxStagedInstitutions)
}

// IsInForceAt reports whether the staged set replaces the active one at an institution's nodes.
func (r *StagedRules) IsInForceAt(institution string) bool {
	return r.Stage == RulesAtSomeInstitutions && slices.Contains(r.Institutions, institution)
}

// LoadStagedRules reads the state's [StagedRules]. If the record is missing, no set is staged, and
// the active set has [DefaultStopLimit].
func LoadStagedRules(st State) (StagedRules, error) {
	r, _, err := (&stateMachine{State: st}).stagedRules()
	return *r, err
}

func (s *stateMachine) stagedRules() (*StagedRules, []byte, error) {
	r := &StagedRules{ActiveStopLimit: DefaultStopLimit}
	raw, err := s.load(r.key(), r.read)
	return r, raw, err
}

// endRollout ends any rollout in progress, and saves the stop limit of the newly activated rule set.
func (s *stateMachine) endRollout(stopLimit uint32) error {
	if s.net.Protocol < firstProtocolWithStages {
		return nil
	}
	_, raw, err := s.stagedRules()
	if err != nil || raw == nil && stopLimit == DefaultStopLimit {
		return err
	}
	return s.save(raw, &StagedRules{ActiveStopLimit: stopLimit})
}

// capStageStartTime caps the stage's start at now, after the network's time is set back.
func (s *stateMachine) capStageStartTime(now int64) error {
	r, raw, err := s.stagedRules()
	if err != nil || raw == nil {
		return err
	}
	r.Since = min(r.Since, now)
	return s.save(raw, r)
}

func (p *SetRulesStage) apply(s *stateMachine) error {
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
	case head.Active == p.Version && p.Stage != RulesEverywhere:
		return refuse(BadField, "stage", "rule set %d is active everywhere; to return to an earlier set, use risknet rules rollback", p.Version)
	}
	if err := p.validateFields(); err != nil {
		return err
	}
	if err := p.validateSigners(s, set); err != nil {
		return err
	}
	if p.Stage == RulesEverywhere && head.Active != p.Version {
		return s.activateRuleSet(&head, set, p.StopLimitPPM)
	}
	previous, raw, err := s.stagedRules()
	if err != nil {
		return err
	}
	next, err := p.nextRecord(previous, s.now)
	if err != nil {
		return err
	}
	return s.save(raw, next)
}

// validateFields requires the fields that the stage needs, and refuses the fields that it does not
// use.
func (p *SetRulesStage) validateFields() error {
	stopsPayments := p.Stage == RulesAtSomeInstitutions || p.Stage == RulesEverywhere
	switch {
	case p.Stage >= rulesStageCount:
		return refuse(BadField, "stage", "must be off, shadow, some or everywhere")
	case stopsPayments && (p.StopLimitPPM == 0 || p.StopLimitPPM > maxStopLimit):
		return refuse(BadField, "may_stop", "must be above 0%% and at most 100%% of all payments")
	case !stopsPayments && p.StopLimitPPM != 0:
		return refuse(BadField, "may_stop", "must be empty in this stage, because the rule set does not stop payments yet")
	case (p.Stage == RulesAtSomeInstitutions) != (len(p.Institutions) > 0):
		return refuse(BadField, "institutions", `is required for the stage "some", and not allowed for other stages`)
	}
	for i, name := range p.Institutions {
		if name == "" || hasControlCharacter(name) || i > 0 && p.Institutions[i-1] >= name {
			return refuse(BadField, "institutions", "the names must be nonempty, unique, sorted in byte order and free of control characters")
		}
	}
	return nil
}

// validateSigners refuses a command with too few hub signatures. One key is enough to run a rule
// set in shadow or to cancel its rollout.
func (p *SetRulesStage) validateSigners(s *stateMachine, set *RuleSet) error {
	if p.Stage != RulesAtSomeInstitutions && p.Stage != RulesEverywhere {
		return nil
	}
	if err := s.requireApproval(set, i18n.Textf("add --draft FILE so that another key holder can sign")); err != nil {
		return err
	}
	if p.StopLimitPPM <= DefaultStopLimit || s.countHubSigners() >= int(s.net.Threshold) {
		return nil
	}
	return refuse(NeedsCosigner, "may_stop", "a rule set that may stop more than 1%% of all payments needs %d hub keys, but only %d signed; add --draft FILE so that another key holder can sign", s.net.Threshold, s.countHubSigners())
}

// nextRecord returns the new [StagedRules] for a command that does not change the active rule set.
func (p *SetRulesStage) nextRecord(previous *StagedRules, now int64) (*StagedRules, error) {
	next := *previous
	switch {
	case p.Stage == RulesEverywhere:
		next.ActiveStopLimit = p.StopLimitPPM
	case p.Stage == RulesNotStaged && previous.Version != p.Version:
		return nil, refuse(NothingToDo, "version", "rule set %d is not being rolled out", p.Version)
	case p.Stage == RulesNotStaged:
		next = StagedRules{ActiveStopLimit: previous.ActiveStopLimit}
	default:
		next = StagedRules{ActiveStopLimit: previous.ActiveStopLimit, Version: p.Version, Stage: p.Stage, StopLimitPPM: p.StopLimitPPM, Since: now, Institutions: p.Institutions}
		if previous.Version == p.Version && previous.Stage == p.Stage && slices.Equal(previous.Institutions, p.Institutions) {
			next.Since = previous.Since
		}
	}
	if string(next.appendTo(nil)) == string(previous.appendTo(nil)) {
		return nil, refuse(NothingToDo, "stage", "rule set %d is already in this stage, with the same stop limit", p.Version)
	}
	return &next, nil
}
