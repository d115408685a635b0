package rules

import (
	"strings"

	"cel.dev/cel-go/cel"
	"cel.dev/cel-go/common/cost"
	"cel.dev/cel-go/common/env"
	"cel.dev/cel-go/common/operators"
	"cel.dev/cel-go/common/overloads"
	"cel.dev/cel-go/common/types"

	"github.com/risknet/risknet/risk"
)

// functions lists the CEL functions that a rule may call. None of them reads a clock. Regular
// expressions, conversions and dates are excluded, because they can make even a short rule
// expensive.
var functions = []string{
	operators.LogicalAnd, operators.LogicalOr, operators.LogicalNot, operators.NotStrictlyFalse, operators.Conditional,
	operators.Equals, operators.NotEquals, operators.Less, operators.LessEquals, operators.Greater, operators.GreaterEquals,
	operators.Add, operators.Subtract, operators.Multiply, operators.Divide, operators.Modulo, operators.Negate,
	operators.In, operators.Index, overloads.Size, overloads.StartsWith, overloads.EndsWith, overloads.Contains,
}

var macros = []string{operators.Exists, operators.All, operators.ExistsOne, operators.Filter, operators.Map}

// maxNesting is the maximum depth of nested loops.
const maxNesting = 1

// costModel is the revision of CEL's cost model used to estimate the cost of rules. It must never
// change, because the active rule set is recompiled whenever a node starts. With another model, a
// rule that was accepted could become too expensive, and the node would refuse the whole set.
const costModel = 1

// newEnvironment declares all facts and constants. Using any other name in a rule is an error.
func newEnvironment(t *factCatalog) (*cel.Env, error) {
	library := &env.LibrarySubset{IncludeMacros: macros}
	for _, name := range functions {
		library.IncludeFunctions = append(library.IncludeFunctions, env.NewFunction(name))
	}
	options := []cel.EnvOption{
		cel.StdLib(cel.StdLibSubset(library)),
		cel.ParserExpressionSizeLimit(maxConditionBytes(t.isOwn)),
		cel.ASTValidators(cel.ValidateComprehensionNestingLimit(maxNesting)),
		cel.EnableHiddenAccumulatorName(true),
		cel.DefaultUTCTimeZone(true),
		cel.CostModelVersion(costModel),
	}
	for _, f := range t.facts {
		options = append(options, cel.VariableWithDoc(f.name, f.celType(), f.doc.String()))
	}
	for a := risk.Allow; a.Valid(); a++ {
		options = append(options, cel.Constant(constantName(a), cel.IntType, types.Int(a)))
	}
	for name, value := range t.constants {
		options = append(options, cel.Constant(name, cel.IntType, types.Int(value)))
	}
	return cel.NewCustomEnv(options...)
}

// constantName returns the name of an advice in expressions, such as STEP_UP.
func constantName(a risk.Advice) string { return strings.ToUpper(a.String()) }

// sizeEstimator provides the maximum length of each fact for the cost estimate.
type sizeEstimator struct{ table *factCatalog }

func (s sizeEstimator) EstimateSize(node cost.AstNode) *cost.SizeEstimate {
	path := node.Path()
	if len(path) != 1 {
		return nil
	}
	f := s.table.byName[strings.TrimPrefix(path[0], ".")]
	if f == nil || f.size == 0 {
		return nil
	}
	return &cost.SizeEstimate{Min: 0, Max: f.size}
}

func (sizeEstimator) EstimateCallCost(string, string, *cost.AstNode, []cost.AstNode) *cost.CallEstimate {
	return nil
}

// activation provides the facts of a payment to cel-go.
type activation struct {
	table *factCatalog
	facts *Facts
}

func (a activation) ResolveName(name string) (any, bool) {
	f := a.table.byName[name]
	if f == nil {
		return nil, false
	}
	if f.isRequired() && a.facts.lacks(f.declared) {
		return types.WrapErr(lackingFactError{f.declared.Name}), true
	}
	return f.value(a.facts), true
}

func (activation) Parent() cel.Activation { return nil }
