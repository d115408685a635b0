package rules

import (
	"slices"

	"cel.dev/cel-go/common/ast"

	"github.com/risknet/risknet/risk"
)

// RulesThatNeed finds the rules that cannot match as long as some facts are absent. An absent fact has
// its value from payment, or else its default. The result has the absent facts that each of these rules
// reads, by the rule's id.
func (p *Program) RulesThatNeed(isAbsent func(fact string) bool, payment risk.Payment) map[string][]string {
	empty := &Facts{Payment: payment, Own: &OwnFacts{}}
	p.ReadFacts(nil, empty.Own)
	needs := map[string][]string{}
	for _, r := range p.rules {
		c := newCondition(r.ast, p.table)
		isPresent := func(fact string) bool { return !isAbsent(fact) }
		absent := slices.DeleteFunc(c.factsIn(c.root), isPresent)
		if len(absent) > 0 && !(goal{c, c.root, true}).mayBeMet(empty, isPresent) {
			needs[r.ID] = absent
		}
	}
	return needs
}

// mayBeMet reports whether some values of the present facts might meet g, if the others are as in empty.
func (g goal) mayBeMet(empty *Facts, isPresent func(fact string) bool) bool {
	mayAllBeMet := func(goals []goal) bool {
		return !slices.ContainsFunc(goals, func(part goal) bool { return !part.mayBeMet(empty, isPresent) })
	}
	switch required, alternatives := g.split(); {
	case required != nil:
		return mayAllBeMet(required)
	case alternatives != nil:
		return slices.ContainsFunc(alternatives, mayAllBeMet)
	case slices.ContainsFunc(g.factsIn(g.e), isPresent):
		return true
	}
	test := g.flag(g.e)
	return test == nil || test(empty) == g.want
}

// factsIn returns the names of the facts that an expression reads.
func (c *closureCompiler) factsIn(e ast.Expr) (names []string) {
	ast.PreOrderVisit(e, ast.NewExprVisitor(func(e ast.Expr) {
		if f := c.fact(e); f != nil && !slices.Contains(names, f.name) {
			names = append(names, f.name)
		}
	}))
	return names
}
