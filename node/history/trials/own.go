package trials

import (
	"slices"

	"github.com/risknet/risknet/api/rpcerror"
	"github.com/risknet/risknet/api/stored"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/duty"
	"github.com/risknet/risknet/rules"
)

// A trial of an own set starts from the advice that the network gave at the time. All other trials
// see only the network's part of each answer, because the hub may get their counts.

var errOwnRulesOfOthers = rpcerror.Errorf(problem.Forbidden, "own: own rules are available only to the institution that runs this node; use one of your own nodes")

// answeringSets names the rule sets that made an answer.
type answeringSets struct {
	version uint32
	own     string
}

func setsOf(answer *apiv1.CheckResponse) answeringSets {
	return answeringSets{answer.GetRulesVersion(), answer.GetOwnRules()}
}

// ownPrograms returns the program of an earlier own set, or nil. The function itself may be nil.
type ownPrograms func(set string) *rules.Program

// collectedFacts returns what the node counted and looked up while these sets were in force.
func (sets answeringSets) collectedFacts(network func(uint32) *rules.NeededFacts, own ownPrograms) *rules.NeededFacts {
	collected := &rules.NeededFacts{}
	if needed := network(sets.version); needed != nil {
		collected.Merge(needed)
	}
	if own == nil || sets.own == "" {
		return collected
	}
	if program := own(sets.own); program != nil {
		collected.Merge(program.NeededFacts())
	}
	return collected
}

func (s *Service) ownProgram(set string) *rules.Program {
	if s.OwnRules == nil {
		return nil
	}
	return s.OwnRules.Program(set)
}

// AppendOwnFacts appends the facts that were stored with a decision.
func AppendOwnFacts(facts []risk.Fact, d *apiv1.Decision) []risk.Fact {
	for name, value := range d.OwnFacts {
		facts = append(facts, risk.Fact{Name: name, Value: value})
	}
	return facts[:min(len(facts), risk.MaxFacts)]
}

// decidingFacts returns the facts without which the programs cannot decide. A program may be nil.
func decidingFacts(programs ...*rules.Program) (names []string) {
	for _, program := range programs {
		if program != nil {
			names = append(names, program.DecidingFacts()...)
		}
	}
	return names
}

// isBeforeFacts reports whether one of the facts was not declared at the time of a decision.
func isBeforeFacts(d *apiv1.Decision, names []string) bool {
	return slices.ContainsFunc(names, func(name string) bool {
		_, wasDeclared := d.OwnFacts[name]
		return !wasDeclared
	})
}

// ownComparison is the part of a [Trial] for an own set.
type ownComparison struct {
	programs   ownPrograms
	needed     *ownInputs // what the changed rules read
	ruleInputs map[*rules.Rule]*ownInputs
	decision   *apiv1.Decision // the one being compared
	stored     []risk.Fact
	read       rules.OwnFacts
	recounter  *recounter // nil unless counters are being rebuilt
}

func (t *Trial) recounter() *recounter {
	if t.own == nil {
		return nil
	}
	return t.own.recounter
}

func (s *Service) newOwnTrial(active, candidate *rules.Program, examples int) *Trial {
	t := New(active, candidate, examples, s.lookupRecordedCounters)
	t.own = &ownComparison{programs: s.ownProgram, ruleInputs: map[*rules.Rule]*ownInputs{}}
	t.own.needed = t.own.inputsOf(t.changes.programs()...)
	return t
}

// prepareOwnSets loads a decision's own facts, and returns its duties without own rules.
func (t *Trial) prepareOwnSets(d *apiv1.Decision) duty.Fold {
	t.own.stored = AppendOwnFacts(t.own.stored[:0], d)
	t.own.decision = d
	t.facts.Own = &t.own.read
	return stored.FoldAnswer(d.Answer, func(r *apiv1.Reason) bool { return !r.Own || r.Rule == risk.ReasonStale })
}

// newOwnHits counts for the own set in force, also in answers of earlier sets with the same condition.
func (s *Service) newOwnHits(program *rules.Program) *RuleHitCounter {
	hits := NewHits(program, nil)
	hits.unchangedRules = func(sets answeringSets) map[string]bool {
		if earlier := s.ownProgram(sets.own); earlier != nil {
			return rulesWithSameCondition(program, earlier.Set())
		}
		return nil
	}
	return hits
}

func rulesWithSameCondition(program *rules.Program, earlier *rules.Set) map[string]bool {
	conditionOf := func(set *rules.Set, r *rules.Rule) string {
		condition := r.When
		for _, c := range set.CountersOf(r) {
			condition += c.Definition()
		}
		return condition
	}
	conditions, same := map[string]string{}, map[string]bool{}
	for _, r := range earlier.Rules {
		conditions[r.ID] = conditionOf(earlier, r)
	}
	for _, r := range program.Rules() {
		same[r.ID] = conditions[r.ID] == conditionOf(program.Set(), r)
	}
	return same
}
