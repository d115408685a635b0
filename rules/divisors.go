package rules

import (
	"slices"
	"strings"

	"cel.dev/cel-go/common/ast"
	"cel.dev/cel-go/common/operators"
)

// reportZeroDivisors warns about "payer.count_1h * 100 / payer.count_24h > 50", which fails for every
// new payer.
func (v *review) reportZeroDivisors(r *reviewedRule) {
	var texts []string
	for _, divisor := range r.condition.findZeroDivisors(r.condition.root, nil) {
		texts = append(texts, r.condition.partText(divisor))
	}
	slices.Sort(texts)
	for _, text := range slices.Compact(texts) {
		r.dividesByZero = true
		v.warn(r, "divides by %[1]s, which can be 0, so the rule fails and on_error applies; put %[1]s > 0 && before the comparison", text)
	}
}

// findZeroDivisors returns the divisors in e that can be zero while the result depends on them. The
// result depends on e only if the goals in context are met.
func (c *condition) findZeroDivisors(e ast.Expr, context []goal) (divisors []ast.Expr) {
	if e.Kind() != ast.CallKind {
		return nil
	}
	name, operands := e.AsCall().FunctionName(), e.AsCall().Args()
	if (name == operators.Divide || name == operators.Modulo) && c.canBeZero(operands[1], context) {
		divisors = append(divisors, operands[1])
	}
	for i, operand := range operands {
		inner := slices.Clip(context)
		switch {
		case name == operators.LogicalAnd || name == operators.LogicalOr:
			inner = append(inner, goal{c, operands[1-i], name == operators.LogicalAnd})
		case name == operators.Conditional && i > 0:
			inner = append(inner, goal{c, operands[0], i == 1})
		}
		divisors = append(divisors, c.findZeroDivisors(operand, inner)...)
	}
	return divisors
}

// canBeZero reports whether the goals can be met while the divisor is zero. It looks only at own
// facts, and at expressions that are zero if their counters are.
func (c *condition) canBeZero(divisor ast.Expr, goals []goal) bool {
	zero := []span{{0, 0}}
	values := newPossibleValues()
	values.nums[c.partText(divisor)] = zero
	if f := c.fact(divisor); f != nil && f.declared != nil {
		if !containsNumber(f.declared.spans(), 0) {
			return false
		}
	} else if !c.isZeroWithoutPayments(divisor) {
		return false
	}
	for _, counter := range c.factsIn(divisor) {
		for _, other := range c.factsIn(c.root) {
			if isZeroWith(c.table.byName[other], c.table.byName[counter]) {
				values.nums[other] = zero
			}
		}
	}
	p := prover{steps: maxProofSteps}
	return p.isPossible(goals, values)
}

// isZeroWithoutPayments reports whether e reads only counters, and is zero if they all are.
func (c *condition) isZeroWithoutPayments(e ast.Expr) bool {
	names := c.factsIn(e)
	isOtherFact := func(name string) bool {
		return !c.table.byName[name].isPaymentCounter && c.table.byName[name].counter == nil
	}
	if len(names) == 0 || slices.ContainsFunc(names, isOtherFact) {
		return false
	}
	closures := c.closureCompiler
	closures.allowsArithmetic = true
	compute, empty := closures.num(e), &Facts{}
	return compute != nil && compute(empty) == 0 && !empty.needsCEL
}

// isZeroWith reports whether f is zero whenever counter is, because it counts the same events in a
// window that is not longer.
func isZeroWith(f, counter *fact) bool {
	if f.counter != nil {
		return f.counter == counter.counter && f.isAboutPayments() && counter.isAboutPayments()
	}
	return f.isPaymentCounter && countedEvents(f) == countedEvents(counter) && f.windows <= counter.windows
}

// countedEvents returns one text for counters of the same events, such as payer.count_1h and
// payer.amount_24h.
func countedEvents(f *fact) string {
	stem := f.name[:max(0, strings.LastIndexByte(f.name, '_'))] // without the window
	for _, measure := range []string{"count", "amount", "parties"} {
		stem = strings.TrimSuffix(stem, measure)
	}
	return stem
}
