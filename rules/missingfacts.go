package rules

import (
	"slices"

	"cel.dev/cel-go/common/ast"

	"github.com/risknet/risknet/risk"
)

// RulesWithMissingFacts holds the rules that cannot be evaluated for a past payment. A node
// collects some facts (rule inputs), such as payment counters, only if an active rule needs them.
// So the facts recorded for a past payment can lack values that a newer rule reads.
type RulesWithMissingFacts struct{ rules []ruleWithMissingFacts }

// ruleWithMissingFacts pairs a rule with the parts of its condition that can still be evaluated.
type ruleWithMissingFacts struct {
	*Rule
	knownConditions []flagFunc
}

// FindRulesWithMissingFacts returns the rules of p that read facts which the node did not collect
// in the past. The argument describes the facts that it did collect. Rules that never stop a
// payment are omitted.
func (p *Program) FindRulesWithMissingFacts(collected *NeededFacts) *RulesWithMissingFacts {
	result := &RulesWithMissingFacts{}
	for _, r := range p.rules {
		if r.Mode == Shadow || r.Advice <= risk.Observe || !r.readsUncollectedFacts(collected) {
			continue
		}
		c, rule := &closureCompiler{ast: r.ast.NativeRep(), table: p.table}, ruleWithMissingFacts{Rule: r.Rule}
		for _, e := range conjuncts(c.ast.Expr(), nil) {
			// Skip conditions on fields such as the channel. Their result depends on which spelling
			// of the value is tried.
			if test := c.flag(e); test != nil && c.wordFieldsIn(e) == 0 && !c.readsOnDemandFacts(e) {
				rule.knownConditions = append(rule.knownConditions, test)
			}
		}
		result.rules = append(result.rules, rule)
	}
	return result
}

// readsOnDemandFacts reports whether an expression reads facts that the node collects only on demand.
func (c *closureCompiler) readsOnDemandFacts(e ast.Expr) (reads bool) {
	ast.PreOrderVisit(e, ast.NewExprVisitor(func(e ast.Expr) {
		if f := c.fact(e); f != nil && (f.isPaymentCounter || f.counter != nil || f.isAboutProducts) {
			reads = true
		}
	}))
	return reads
}

// MayHaveStopped reports whether any of the rules might have stopped the payment with the facts f.
// A rule is excluded if one of its conditions on known facts is false.
func (m *RulesWithMissingFacts) MayHaveStopped(f *Facts) bool {
	phase := phaseOf(f.Payment.Phase)
	return slices.ContainsFunc(m.rules, func(r ruleWithMissingFacts) bool {
		return r.In(phase) && !slices.ContainsFunc(r.knownConditions, func(isTrue flagFunc) bool { return !isTrue(f) })
	})
}
