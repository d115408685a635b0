package rules

import (
	"slices"

	"cel.dev/cel-go/cel"
	"cel.dev/cel-go/common/ast"
	"cel.dev/cel-go/common/cost"
	"cel.dev/cel-go/common/operators"
	"cel.dev/cel-go/common/overloads"
	"cel.dev/cel-go/common/types"

	"github.com/risknet/risknet/risk"
)

// An own rule may look a value up in a long list of constants, such as card prefixes. Such a list becomes a hash
// table, so it counts as one node, and as one unit of cost. The hub's rules keep the limits of package risk,
// because every node of the network must be able to compile them.

// maxConstants is the largest number of values in one list of an own rule.
const maxConstants = 5_000

// maxConditionBytes returns the maximum length of a rule's condition.
func maxConditionBytes(isOwn bool) int {
	if isOwn {
		return risk.MaxRuleSetBytes
	}
	return risk.MaxRuleBytes
}

// literalElements returns the elements of e if it is a list of literals, and otherwise nil.
func literalElements(e ast.Expr) []ast.Expr {
	isComputed := func(element ast.Expr) bool { return element.Kind() != ast.LiteralKind }
	if e.Kind() != ast.ListKind || slices.ContainsFunc(e.AsList().Elements(), isComputed) {
		return nil
	}
	return e.AsList().Elements()
}

// hasOneType reports whether the literals are all whole numbers, or all strings.
func hasOneType(literals []ast.Expr) bool {
	if len(literals) == 0 {
		return false
	}
	first := literals[0].AsLiteral().Type()
	differs := func(e ast.Expr) bool { return e.AsLiteral().Type() != first }
	return (first == types.IntType || first == types.StringType) && !slices.ContainsFunc(literals, differs)
}

// countConstants returns the number of values in the lists that follow the operator "in". It returns false if it has
// reported a problem.
func (c *compiler) countConstants(r *Rule, parsed *cel.Ast) (count int, ok bool) {
	before := len(c.reader.problems)
	ast.PreOrderVisit(parsed.NativeRep().Expr(), ast.NewExprVisitor(func(e ast.Expr) {
		operands := operandsOf(e, operators.In)
		if operands == nil {
			return
		}
		switch values := literalElements(operands[1]); {
		case len(values) > maxConstants:
			c.errorAt(r, 0, "a list has %d values; at most %d are allowed: split it, and join the parts with ||", len(values), maxConstants)
		case hasOneType(values):
			count += len(values)
		case len(values) > risk.MaxRuleNodes:
			c.errorAt(r, 0, "a list of %d values must contain only whole numbers or only strings; use one type for all values", len(values))
		}
	}))
	return count, len(c.reader.problems) == before
}

// lookupEstimator estimates the cost of a program that has the options of [celOptions].
type lookupEstimator struct{ sizeEstimator }

func (lookupEstimator) EstimateCallCost(_, overload string, _ *cost.AstNode, args []cost.AstNode) *cost.CallEstimate {
	if overload != overloads.InList || !hasOneType(literalElements(args[1].Expr())) {
		return nil
	}
	return &cost.CallEstimate{CostEstimate: cost.Estimate{Min: 1, Max: 1}}
}

// celOptions makes cel-go turn the lists of a long rule into hash tables.
func celOptions(isLong bool) []cel.ProgramOption {
	if !isLong {
		return nil
	}
	return []cel.ProgramOption{cel.EvalOptions(cel.OptOptimize)}
}

// maxScannedValues is the length up to which searching a list is as fast as hashing.
const maxScannedValues = 16

// isOneOf returns a function that reports whether an expression has one of the values.
func isOneOf[T comparable](get func(*Facts) T, values []T) flagFunc {
	if len(values) <= maxScannedValues {
		return func(f *Facts) bool { return slices.Contains(values, get(f)) }
	}
	set := make(map[T]bool, len(values))
	for _, value := range values {
		set[value] = true
	}
	return func(f *Facts) bool { return set[get(f)] }
}

// newerOwnFeature names a feature of the set that needs [namedListsProtocol], or returns "".
func (p *Program) newerOwnFeature() string {
	switch {
	case slices.ContainsFunc(p.rules, func(r *compiledRule) bool { return r.isLong }):
		return "long list of constants"
	case len(p.listNames) > 0: // perhaps only in a limit
		return "lists"
	}
	return ""
}
