package rules

// This file keeps the names of earlier releases working.

// Deprecated: Use [SubjectFacts].
type About = SubjectFacts

// Deprecated: Use [Velocity].
type Moves = Velocity

// Deprecated: Use [FilledSubjects].
type Named = FilledSubjects

// Deprecated: Use [UnknownWord].
type Unknown = UnknownWord

// Deprecated: Use [NeededFacts].
type Wants = NeededFacts

// Deprecated: Use [IsRulesOnly].
func Alone(source []byte) bool { return IsRulesOnly(source) }

// Deprecated: Use [Program.RuleAffectedByUnknownWords].
func (p *Program) Missed(f *Facts, d *Decision) *Rule { return p.RuleAffectedByUnknownWords(f, d) }

// Deprecated: Use [Program.RulesWithUncollectedFacts].
func (p *Program) Uncounted(earlier *NeededFacts) (list []*Rule) {
	return p.RulesWithUncollectedFacts(earlier)
}

// Deprecated: Use [Program.NeededFacts].
func (p *Program) Wants() *NeededFacts { return p.NeededFacts() }
