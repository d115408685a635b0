package trials

import (
	"fmt"

	"github.com/risknet/risknet/rules"
)

// activeAndStagedRules returns the network's active rule set and its staged set. A staged set is
// being rolled out and so far runs only at some institutions. Either result is nil if the set does
// not exist or does not compile.
func (s *Service) activeAndStagedRules() (active, staged *rules.Program, err error) {
	active = s.checker.Load().Program
	stage, err := s.state.StagedRules()
	if err != nil || stage.Version == 0 {
		return active, nil, err
	}
	if staged = s.compileVersion(stage.Version); !stage.IsInForceAt(s.Institution()) {
		return active, staged, nil
	}
	head, err := s.state.RulesHead() // this node runs the staged set, so read the network's active set from the state
	return s.compileVersion(head.Active), staged, err
}

// compileVersion returns the program of a rule set, or nil if this node cannot read it.
func (s *Service) compileVersion(version uint32) *rules.Program {
	source, _, err := s.state.RuleSource(version)
	if err != nil || source == nil {
		return nil
	}
	program, err := rules.Compile(source)
	if err != nil {
		return nil
	}
	program.Version = version
	return program
}

// stagedID returns the name under which a staged rule appears in answers: ID@VERSION.
func stagedID(id string, version uint32) string { return fmt.Sprintf("%s@%d", id, version) }

// AddStaged adds a row for each staged rule that is new or differs from the active rule. Row names
// have the form ID@VERSION. A row's Live field counts the payments at nodes that already run the
// staged set.
func (h *RuleHitCounter) AddStaged(staged *rules.Program) {
	activeByID := map[string]*rules.Rule{}
	for _, r := range h.program.Rules() {
		activeByID[r.ID] = r
	}
	h.stagedVersion, h.stagedRuleIndex = staged.Version, map[string]uint16{}
	for _, r := range staged.Rules() {
		if active := activeByID[r.ID]; active != nil && staged.StopsLike(h.program, r.ID) {
			continue
		}
		name, index := stagedID(r.ID, staged.Version), uint16(len(h.rules))
		h.rules = append(h.rules, ruleRow{name, r.Mode})
		h.stagedRuleIndex[r.ID], h.stagedRuleIndex[name] = index, index
	}
}
