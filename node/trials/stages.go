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
	head, err := s.state.RulesHead() // the checker runs the staged set, so look up the active set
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

// stagedID returns the name that answers use for a rule of a staged set, such as large@3.
func stagedID(id string, version uint32) string { return fmt.Sprintf("%s@%d", id, version) }

// AddStaged adds rows for the rules of a staged set that differ from the active rules. The rows are
// named like large@3. A row's Live field counts the payments at nodes that already run the staged
// set.
func (h *RuleHitCounter) AddStaged(staged *rules.Program) {
	ruleListIndex := map[string]*rules.Rule{}
	for _, r := range h.program.Rules() {
		ruleListIndex[r.ID] = r
	}
	h.stagedVersion, h.stagedRuleIndex = staged.Version, map[string]uint16{}
	for _, r := range staged.Rules() {
		if active := ruleListIndex[r.ID]; active != nil && sameRule(active, r) {
			continue
		}
		name, index := stagedID(r.ID, staged.Version), uint16(len(h.rules))
		h.rules = append(h.rules, countedRule{name, r.Mode})
		h.stagedRuleIndex[r.ID], h.stagedRuleIndex[name] = index, index
	}
}

func sameRule(a, b *rules.Rule) bool {
	return a.When == b.When && a.Advice == b.Advice && a.Phases == b.Phases && a.Mode == b.Mode
}
