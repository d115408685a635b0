package rules

import (
	"math/rand/v2"
	"slices"

	"cel.dev/cel-go/common/ast"
	"cel.dev/cel-go/common/types"
)

// The prover understands only comparisons with constants. For "payment.amount > facts.credit_line",
// lint instead evaluates the comparison with values at which its result is likely to change.

const (
	probesPerComparison = 300
	largestProbe        = 1_000_000_000_000 // leaves room for multiplications
)

// defaultProbe describes the results of a goal while one own fact has its default.
type defaultProbe struct {
	isMet, isMissed bool // for some values of the other facts
	isMetByDefault  bool // it was met where a declared value misses it
}

// probeDefault evaluates a goal that cannot be split, with and without the default of f.
func (v *review) probeDefault(g goal, f *fact) (found defaultProbe) {
	evaluate := v.evaluatorOf(g)
	names := g.factsIn(g.e)
	candidates := make([][]any, len(names))
	for i, name := range names {
		candidates[i] = g.probeValues(g.table.byName[name], f)
	}
	defaultValue := f.value(&Facts{})
	random := rand.New(rand.NewPCG(1, 1))
	values := map[string]any{}
	for range probesPerComparison {
		for i, name := range names {
			values[name] = candidates[i][random.IntN(len(candidates[i]))]
		}
		withValue := evaluate(values)
		values[f.name] = defaultValue
		withDefault := evaluate(values)
		found.isMet = found.isMet || withDefault == g.want
		found.isMissed = found.isMissed || withDefault == !g.want
		found.isMetByDefault = found.isMetByDefault || withDefault == g.want && withValue == !g.want
	}
	return found
}

// evaluatorOf returns a function that evaluates the expression of g to a bool, or to nil if it fails.
func (v *review) evaluatorOf(g goal) func(values map[string]any) any {
	fail := func(map[string]any) any { return nil }
	environment, err := v.environment()
	if err != nil {
		return fail
	}
	part := ast.NewCheckedAST(ast.NewAST(g.e, g.ast.SourceInfo()), g.ast.TypeMap(), g.ast.ReferenceMap())
	program, err := environment.PlanProgram(part)
	if err != nil {
		return fail
	}
	return func(values map[string]any) any {
		result, _, err := program.Eval(values)
		if err != nil {
			return nil
		}
		return result.Value()
	}
}

// allowedValues returns the values that the rule does not exclude.
func (g goal) allowedValues() *possibleValues {
	allowed := newPossibleValues()
	for _, e := range conjuncts(g.root, nil) {
		allowed.restrict(goal{g.condition, e, true})
	}
	return allowed
}

// probeValues returns at least one value of f. It leaves out the values that the rule excludes,
// unless f is the fact whose default is probed.
func (g goal) probeValues(f, probed *fact) (values []any) {
	allowed := newPossibleValues()
	if f != probed {
		allowed = g.allowedValues()
	}
	switch {
	case f.flag != nil:
		values = []any{false, true}
	case f.num != nil:
		values = g.probeNumbers(f, allowed)
	case f.text != nil:
		values = g.probeTexts(f, probed, allowed)
	}
	if len(values) == 0 {
		return []any{f.value(&Facts{})}
	}
	return values
}

// probeNumbers returns the ends of the fact's ranges, and the neighbours of the goal's constants.
func (g goal) probeNumbers(f *fact, allowed *possibleValues) (values []any) {
	spans, isRestricted := allowed.nums[f.name]
	if !isRestricted {
		spans = possibleNumbers(f)
	}
	numbers := []int64{0, 1}
	for _, literal := range literalsIn[types.Int](g.e) {
		numbers = append(numbers, int64(literal)-1, int64(literal), int64(literal)+1)
	}
	for _, number := range numbers {
		if containsNumber(spans, number) {
			values = append(values, number)
		}
	}
	for _, s := range spans {
		values = append(values, s.low, max(s.low, min(s.high, largestProbe)))
	}
	return values
}

// probeTexts returns the words of the goal, those of the declaration, and those that can make f equal to probed.
func (g goal) probeTexts(f, probed *fact, allowed *possibleValues) (values []any) {
	words := g.sharedWords(probed)
	for _, literal := range literalsIn[types.String](g.e) {
		words = append(words, string(literal))
	}
	if f.declared == nil {
		words = append(words, "")
	} else {
		words = slices.DeleteFunc(words, func(word string) bool { return !slices.Contains(f.declared.words, word) })
		words = append(words, f.declared.Default())
		words = append(words, f.declared.words[:min(len(f.declared.words), len(words)+2)]...)
	}
	texts := textSet{words: words}
	if restriction, isRestricted := allowed.texts[f.name]; isRestricted {
		texts = texts.intersect(restriction)
	}
	for _, word := range texts.words {
		values = append(values, word)
	}
	return values
}

// sharedWords returns, for each other text fact of the goal, a declared word of probed that this fact can also have.
// Without such a word, two facts would differ in every probe.
func (g goal) sharedWords(probed *fact) (words []string) {
	allowed := g.allowedValues()
	for _, name := range g.factsIn(g.e) {
		other := g.table.byName[name]
		if other == probed || other.text == nil {
			continue
		}
		shared := textSet{words: probed.declared.words}
		if other.declared != nil {
			shared = shared.intersect(textSet{words: other.declared.words})
		}
		if restriction, isRestricted := allowed.texts[name]; isRestricted {
			shared = shared.intersect(restriction)
		}
		if len(shared.words) > 0 {
			words = append(words, shared.words[0])
		}
	}
	return words
}

func literalsIn[T types.Int | types.String](e ast.Expr) (literals []T) {
	ast.PreOrderVisit(e, ast.NewExprVisitor(func(e ast.Expr) {
		if e.Kind() != ast.LiteralKind {
			return
		}
		if literal, ok := e.AsLiteral().(T); ok {
			literals = append(literals, literal)
		}
	}))
	return literals
}
