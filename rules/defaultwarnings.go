package rules

import (
	"slices"

	"cel.dev/cel-go/common/ast"
	"cel.dev/cel-go/common/operators"
)

// reportDefaults warns about a condition such as "facts.age < 7", which also holds for the default -1.
func (v *review) reportDefaults(r *reviewedRule) {
	for _, f := range r.reads {
		if f.declared == nil || f.isRequired() || !f.declared.hasSpecialDefault() {
			continue
		}
		if v.matchesDefaultByAccident(r, f) {
			v.warn(r, "also matches checks that lack %[1]s, because its default is %[2]s; exclude that value, test for it explicitly if intended, or declare the fact with required: true", f.name, f.declared.Default())
		}
	}
}

// matchesDefaultByAccident reports whether some check that lacks f matches the rule only through
// comparisons that take the default for a real value.
func (v *review) matchesDefaultByAccident(r *reviewedRule, f *fact) bool {
	whole := goal{r.condition, r.condition.root, true}
	withDefault, withoutAccidents := r.condition.withoutAssumptions(), r.condition.withoutAssumptions()
	hasAccident := false
	for _, g := range whole.comparisons() {
		if !slices.Contains(g.factsIn(g.e), f.name) {
			continue
		}
		found := v.probeDefault(g, f)
		if found.isMet != found.isMissed {
			result := found.isMet == g.want
			withDefault.assumed[g.e.ID()] = result
			withoutAccidents.assumed[g.e.ID()] = result
		}
		if found.isMetByDefault && !g.namesDefaultOf(f) {
			withoutAccidents.assumed[g.e.ID()] = !g.want
			hasAccident = true
		}
	}
	return hasAccident && isPossible(goal{withDefault, whole.e, true}, goal{withoutAccidents, whole.e, false})
}

// comparisons returns the goals that cannot be split, and that may help to meet g.
func (g goal) comparisons() []goal {
	var found []goal
	isSeen := map[goal]bool{}
	for remaining := []goal{g}; len(remaining) > 0; remaining = remaining[1:] {
		next := remaining[0]
		if isSeen[next] {
			continue
		}
		isSeen[next] = true
		required, alternatives := next.split()
		if required == nil && alternatives == nil {
			found = append(found, next)
		}
		remaining = append(remaining, required...)
		remaining = append(remaining, slices.Concat(alternatives...)...)
	}
	return found
}

// namesDefaultOf reports whether g asks for the default on purpose, as "facts.age == -1",
// "facts.age in [-1, 0]" and "facts.age < 0" do.
func (g goal) namesDefaultOf(f *fact) bool {
	isFact := func(e ast.Expr) bool { return e != nil && g.fact(e) == f }
	if operand, texts := g.textComparison(g.e); isFact(operand) {
		listsAcceptedWords := texts.isComplement != g.want
		return listsAcceptedWords
	}
	operand, accepted := g.numberComparison(g.e)
	if !isFact(operand) {
		return false
	}
	if !g.want {
		accepted = complement(accepted)
	}
	listsAcceptedNumbers := g.want && operandsOf(g.e, operators.In) != nil
	return listsAcceptedNumbers || len(intersect(accepted, []span{{f.declared.low, f.declared.high}})) == 0
}
