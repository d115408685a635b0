package rules

// Closures returns the number of rules that run as Go closures rather than in cel-go.
func (p *Program) Closures() int {
	n := 0
	for _, r := range p.rules {
		if r.celProgram == nil {
			n++
		}
	}
	return n
}

// RuleAffectedByUnknownWords returns the rule that [Program.UnknownWordsEffect] looks for, whatever the on_error advice.
func (p *Program) RuleAffectedByUnknownWords(f *Facts, d *Decision) *Rule {
	return p.findRuleAffectedByUnknownWords(f, d, d.hasMatched)
}
