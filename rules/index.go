package rules

import (
	"math/bits"
	"slices"

	"cel.dev/cel-go/cel"
	"cel.dev/cel-go/common/ast"
	"cel.dev/cel-go/common/operators"

	"github.com/risknet/risknet/risk"
)

// bitsetWords is the number of 64-bit words needed to store one bit per rule.
const bitsetWords = (risk.MaxRules + 63) / 64

// bitset is a set of rules. Bit i stands for element i of [index.rules].
type bitset [bitsetWords]uint64

func (b *bitset) add(i int) { b[i/64] |= 1 << (i % 64) }

// index covers the rules of one phase. It quickly excludes those that cannot fire, without
// evaluating them. A rule is excluded if:
//
//   - a fact does not have the value that the rule requires
//   - the rule requires a listed subject, and no such subject is listed
//   - a condition shared with other rules is false
type index struct {
	rules               []*compiledRule
	bitsetLen           int
	unindexed           bitset       // rules that are not indexed by any value
	needsNoListing      bitset       // rules that can fire even if nothing is listed
	byWord              []valueIndex // by the values of wordFields, which often repeat between payments
	byOtherFact         []valueIndex // by the values of all other facts
	listingRequirements []listingRequirement
	gates               []gateIndex
	victimsRead         subjects                // the groups whose victim fact a rule reads
	reads               [len(wordFields)]bitset // for each of wordFields, the rules that read it
}

// valueIndex finds rules by the value of one fact, which is a string or a number.
type valueIndex struct {
	fact  *fact
	texts map[string]*bitset
	nums  map[int64]*bitset
}

// listingRequirement holds the rules that fire only if one of these subjects is listed.
type listingRequirement struct {
	anyOfSubjects subjects
	rules         bitset
}

// gateIndex holds the rules that share a condition.
type gateIndex struct {
	test  flagFunc
	rules bitset
}

// valueTest is a part of a rule's condition that compares a fact with constant values. It is true
// if the fact equals one of the values.
type valueTest struct {
	fact  *fact
	texts []string
	nums  []int64
}

// indexKeyChoice holds the comparisons under which a rule could be indexed. chosen is the
// candidate that the index uses, or nil.
type indexKeyChoice struct {
	candidates []valueTest
	chosen     *valueTest
}

// minRulesPerKey is the number of rules that must test a fact before the fact is indexed. With
// fewer rules, evaluating them is cheaper: a lookup costs about as much as two rules.
const minRulesPerKey = 2

// chooseKeys selects each rule's index key: the comparison whose values occur in the fewest rules.
func (p *Program) chooseKeys() {
	type pair struct {
		fact string
		text string
		num  int64
	}
	usesByValue, usesByFact := map[pair]int{}, map[string]int{}
	each := func(k *valueTest, do func(pair)) {
		for _, v := range k.texts {
			do(pair{fact: k.fact.name, text: v})
		}
		for _, v := range k.nums {
			do(pair{fact: k.fact.name, num: v})
		}
	}
	for _, r := range p.rules {
		for i := range r.indexKey.candidates {
			usesByFact[r.indexKey.candidates[i].fact.name]++
			each(&r.indexKey.candidates[i], func(v pair) { usesByValue[v]++ })
		}
	}
	for _, r := range p.rules {
		fewest := len(p.rules) + 1
		for i := range r.indexKey.candidates {
			k, maxUses := &r.indexKey.candidates[i], 0
			each(k, func(v pair) { maxUses = max(maxUses, usesByValue[v]) })
			if maxUses < fewest && usesByFact[k.fact.name] >= minRulesPerKey {
				fewest, r.indexKey.chosen = maxUses, k
			}
		}
	}
}

// minRulesPerGate is the number of rules that must share a condition before the index evaluates it
// once for all of them.
const minRulesPerGate = 4

// extractGates removes widely shared conditions from the rules, so that the index can evaluate each
// of them just once. It returns the conditions, keyed by their text.
func (p *Program) extractGates() map[string]*gate {
	gates := map[string]*gate{}
	for _, r := range p.rules {
		for i := range r.remainingGuards {
			g := &r.remainingGuards[i]
			if g.text == "" {
				continue
			}
			if gates[g.text] == nil {
				gates[g.text] = &gate{test: g.test, appearanceOrder: len(gates), gatedRules: map[*compiledRule]bool{}}
			}
			gates[g.text].gatedRules[r] = true
		}
	}
	for _, r := range p.rules {
		r.remainingGuards = slices.DeleteFunc(r.remainingGuards, func(g guard) bool {
			shared := gates[g.text]
			return shared != nil && len(shared.gatedRules) >= minRulesPerGate
		})
	}
	for text, g := range gates {
		if len(g.gatedRules) < minRulesPerGate {
			delete(gates, text)
		}
	}
	return gates
}

// gate is a condition that several rules share.
type gate struct {
	test            flagFunc
	appearanceOrder int // order of first appearance, for deterministic sorting
	gatedRules      map[*compiledRule]bool
}

func newIndex(rules []*compiledRule, phase risk.Phase, gates map[string]*gate) index {
	var x index
	for _, r := range rules {
		if !r.In(phase) {
			continue
		}
		i := len(x.rules)
		x.rules = append(x.rules, r)
		x.victimsRead |= r.victimsRead
		for field := range x.reads {
			if r.wordFieldsRead&(1<<field) != 0 {
				x.reads[field].add(i)
			}
		}
		if r.needsListingOf == 0 {
			x.needsNoListing.add(i)
		} else {
			x.rulesNeedingListing(r.needsListingOf).add(i)
		}
		if r.indexKey.chosen == nil {
			x.unindexed.add(i)
			continue
		}
		values := x.valuesOf(r.indexKey.chosen.fact)
		for _, v := range r.indexKey.chosen.texts {
			bitsetFor(values.texts, v).add(i)
		}
		for _, v := range r.indexKey.chosen.nums {
			bitsetFor(values.nums, v).add(i)
		}
	}
	x.bitsetLen = (len(x.rules) + 63) / 64
	order := func(a, b *gate) int { return a.appearanceOrder - b.appearanceOrder }
	var sorted []*gate
	for _, g := range gates {
		sorted = append(sorted, g)
	}
	slices.SortFunc(sorted, order)
	for _, g := range sorted {
		entry := gateIndex{test: g.test}
		for i, r := range x.rules {
			if g.gatedRules[r] {
				entry.rules.add(i)
			}
		}
		x.gates = append(x.gates, entry)
	}
	return x
}

// bitsetFor returns sets[value], creating it if necessary.
func bitsetFor[T comparable](sets map[T]*bitset, value T) *bitset {
	if sets[value] == nil {
		sets[value] = &bitset{}
	}
	return sets[value]
}

func (x *index) rulesNeedingListing(needs subjects) *bitset {
	at := slices.IndexFunc(x.listingRequirements, func(n listingRequirement) bool { return n.anyOfSubjects == needs })
	if at < 0 {
		at = len(x.listingRequirements)
		x.listingRequirements = append(x.listingRequirements, listingRequirement{anyOfSubjects: needs})
	}
	return &x.listingRequirements[at].rules
}

func (x *index) valuesOf(f *fact) *valueIndex {
	keys := &x.byOtherFact
	if slices.ContainsFunc(wordFields[:], func(w wordField) bool { return w.name == f.name }) {
		keys = &x.byWord
	}
	at := slices.IndexFunc(*keys, func(k valueIndex) bool { return k.fact == f })
	if at < 0 {
		at = len(*keys)
		*keys = append(*keys, valueIndex{fact: f, texts: map[string]*bitset{}, nums: map[int64]*bitset{}})
	}
	return &(*keys)[at]
}

// lookup returns the rules that match the fact's value in f, or nil if there are none.
func (k *valueIndex) lookup(f *Facts) *bitset {
	if k.fact.text != nil {
		return k.texts[k.fact.text(f)]
	}
	return k.nums[k.fact.num(f)]
}

// mark looks up f in each of keys, and adds the matching rules to marked.
func (x *index) mark(keys []valueIndex, f *Facts, marked *bitset) {
	for i := range keys {
		if matching := keys[i].lookup(f); matching != nil {
			for w := range x.bitsetLen {
				marked[w] |= matching[w]
			}
		}
	}
}

// narrowToCandidates updates marked to hold only the rules that might fire. On entry, marked must hold the
// rules that the payment's words do not exclude.
func (x *index) narrowToCandidates(f *Facts, listed subjects, marked *bitset) {
	n := x.bitsetLen
	x.mark(x.byOtherFact, f, marked)
	if listed == 0 {
		for w := range n {
			marked[w] &= x.needsNoListing[w]
		}
	} else {
		for i := range x.listingRequirements {
			if need := &x.listingRequirements[i]; need.anyOfSubjects&listed == 0 {
				marked.drop(&need.rules, n)
			}
		}
	}
	for i := range x.gates {
		if g := &x.gates[i]; marked.intersects(&g.rules, n) && !g.test(f) {
			marked.drop(&g.rules, n)
		}
	}
}

// markReaders marks the rules that read one of the given fields. They cannot be excluded, because
// the index matches the payment's words only in their exact spelling.
func (x *index) markReaders(fields wordSet, marked *bitset) {
	for i := range x.reads {
		for w := 0; fields&(1<<i) != 0 && w < x.bitsetLen; w++ {
			marked[w] |= x.reads[i][w]
		}
	}
}

func (b *bitset) drop(others *bitset, words int) {
	for w := range words {
		b[w] &^= others[w]
	}
}

func (b *bitset) intersects(others *bitset, words int) bool {
	for w := range words {
		if b[w]&others[w] != 0 {
			return true
		}
	}
	return false
}

// conjuncts splits a && b && c into its parts.
func conjuncts(e ast.Expr, list []ast.Expr) []ast.Expr {
	if e.Kind() == ast.CallKind && e.AsCall().FunctionName() == operators.LogicalAnd {
		for _, part := range e.AsCall().Args() {
			list = conjuncts(part, list)
		}
		return list
	}
	return append(list, e)
}

// subjectsNeedingListing returns a set of subjects such that e can be true only if one of them is
// listed. It returns zero if it cannot prove this: either e reads a fact that does not depend on
// listings, or e is true when nothing is listed.
func (c *closureCompiler) subjectsNeedingListing(e ast.Expr, guard flagFunc) subjects {
	var about subjects
	isProvable := true
	ast.PreOrderVisit(e, ast.NewExprVisitor(func(e ast.Expr) {
		f := c.fact(e)
		switch {
		case f == nil:
		case f.subjectSet == 0 || f.isKnownIfUnlisted:
			isProvable = false
		default:
			about |= f.subjectSet
		}
	}))
	if !isProvable || guard(&Facts{}) {
		return 0
	}
	return about
}

// parseValueTest recognizes `fact == value`, `fact in [value, …]`, and `||` chains of such tests on
// the same fact. For any other expression, it returns the zero value.
func (c *closureCompiler) parseValueTest(e ast.Expr) (k valueTest) {
	if e.Kind() != ast.CallKind {
		return valueTest{}
	}
	args := e.AsCall().Args()
	switch e.AsCall().FunctionName() {
	case operators.LogicalOr:
		a, b := c.parseValueTest(args[0]), c.parseValueTest(args[1])
		if a.fact == nil || a.fact != b.fact {
			return valueTest{}
		}
		return valueTest{a.fact, append(a.texts, b.texts...), append(a.nums, b.nums...)}
	case operators.Equals:
		for i := range args {
			f := c.fact(args[i])
			if f == nil {
				continue
			}
			if v, ok := literalText(args[1-i]); ok && f.text != nil {
				return valueTest{fact: f, texts: []string{v}}
			}
			if v, ok := c.constant(args[1-i]); ok && f.num != nil {
				return valueTest{fact: f, nums: []int64{v}}
			}
		}
	case operators.In:
		f := c.fact(args[0])
		if f == nil || len(literalElements(args[1])) > risk.MaxRuleNodes { // the index needs a bit set for each value
			return valueTest{}
		}
		if values, ok := constants(args[1], literalText); ok && f.text != nil {
			return valueTest{fact: f, texts: values}
		}
		if values, ok := constants(args[1], c.constant); ok && f.num != nil {
			return valueTest{fact: f, nums: values}
		}
	}
	return valueTest{}
}

// textOf returns a part of a condition as text, so that the same part can be found in other rules.
// It returns "" if the part cannot be printed.
func textOf(e ast.Expr, tree *cel.Ast) string {
	text, err := cel.ExprToString(e, tree.NativeRep().SourceInfo())
	if err != nil {
		return ""
	}
	return text
}

func hasFewerSubjects(a, b subjects) bool {
	return bits.OnesCount32(uint32(a)) < bits.OnesCount32(uint32(b))
}
