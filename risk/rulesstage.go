package risk

import "slices"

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
		return refuse(BadField, "stage", "rule set %d is in force everywhere; to return to an earlier set, use risknet rules rollback", p.Version)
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
		return refuse(BadField, "may_stop", "must be empty in this stage, because the rule set stops no payment yet")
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
	if err := s.requireApproval(set, "add --draft FILE so that another key holder can sign"); err != nil {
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
		return nil, refuse(NothingToDo, "stage", "rule set %d is in this stage already, with the same stop limit", p.Version)
	}
	return &next, nil
}
