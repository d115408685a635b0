package rules

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"sync"

	"cel.dev/cel-go/cel"
	"cel.dev/cel-go/common/ast"
	"cel.dev/cel-go/common/operators"
	"cel.dev/cel-go/common/types"

	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/duty"
)

// Warning describes a rule that compiles, but probably does not do what its author wants. Nodes run
// the rule anyway.
type Warning struct {
	Rule string // id of the rule
	Line int    // line of the rule in its file
	Text string // what is wrong, and what to do
	// StopsMany is set if the rule stops a large share of ordinary payments.
	StopsMany bool

	chinese string // the translation of Text
}

func (w Warning) String() string { return fmt.Sprintf("rule %q: %s", w.Rule, w.Text) }

// Chinese is like String, but in Chinese.
func (w Warning) Chinese() string {
	return i18n.Textf("rule %q: ", w.Rule).Chinese() + cmp.Or(w.chinese, w.Text)
}

// Warnings returns warnings in the order of the rules. It looks for rules that
//
//   - stop many payments in which nobody is listed
//   - can never be true
//   - are redundant, because another rule always gives the same or stricter advice
//   - compare a field with an impossible value, or use yuan where fen (1/100 yuan) are expected
//   - read payment counters but run only in the phase "post", in which payments are not counted
//   - advise limit for an amount, but name none
//   - multiply the result of a division, which has lost its fraction
//   - divide by a counter or an own fact that can be zero
//   - take a declared counter that is empty for proof that something is new
//   - match the default of an own fact by accident, or are own rules that a listing caps
func (p *Program) Warnings() []Warning {
	v := newReview(p)
	v.trySample()
	for _, r := range v.rules {
		v.reportImpossibleValues(r)
		v.reportEarlyDivision(r)
		if !r.warned && v.isImpossible(r) {
			v.warn(r, "can never be true: its conditions contradict each other; correct one of them")
			continue
		}
		v.reportZeroDivisors(r)
		v.reportDefaults(r)
		v.reportListingCap(r)
		v.reportStopRate(r)
		v.reportVelocity(r)
		v.reportMissingLimit(r)
		v.reportShortHistory(r)
		v.reportShortWindow(r)
	}
	v.reportCounterConditions()
	for _, r := range slices.Backward(v.rules) { // of two equal rules, report the later one
		v.reportRedundant(r)
	}
	slices.SortStableFunc(v.warnings, func(a, b Warning) int { return a.Line - b.Line })
	return v.warnings
}

// review holds the state of one call of Warnings.
type review struct {
	program        *Program
	environment    func() (*cel.Env, error)
	rules          []*reviewedRule
	warnings       []Warning
	proofStepsLeft int // remaining budget for proofs; see maxPairSteps
}

// reviewedRule is one rule in a review.
type reviewedRule struct {
	*compiledRule
	condition     *condition
	test          flagFunc               // nil if the rule needs the cel-go interpreter
	celProgram    cel.Program            // the interpreted rule, if test is nil
	reads         []*fact                // distinct inputs of the rule, in source order
	readings      []Reading              // its declared counters in the sample
	warned        bool                   // the rule already has a warning
	stopsMany     bool                   // it stops a large share of ordinary payments
	dividesByZero bool                   // it has a warning about a divisor
	isRedundant   bool                   // see [review.makesRedundant]
	ordinary      tally                  // results on ordinary payments
	blank         [blankFieldCount]tally // results on payments without one of blankFields
}

func newReview(p *Program) *review {
	v := &review{program: p, proofStepsLeft: maxPairSteps}
	v.environment = sync.OnceValues(func() (*cel.Env, error) { return newEnvironment(p.table) })
	programs, err := p.celPrograms()
	for i, r := range p.rules {
		c := newCondition(r.ast, p.table)
		rule := &reviewedRule{compiledRule: r, condition: c, test: c.flag(c.root)}
		if rule.test == nil && err == nil {
			rule.celProgram = programs[i]
		}
		ast.PreOrderVisit(c.root, ast.NewExprVisitor(func(e ast.Expr) {
			if f := c.fact(e); f != nil && !slices.Contains(rule.reads, f) {
				rule.reads = append(rule.reads, f)
			}
		}))
		if p.capsPaidAmount(r) {
			rule.readings = emptyPaidCounters(rule.reads)
		}
		v.rules = append(v.rules, rule)
	}
	return v
}

func (v *review) warn(r *reviewedRule, format string, args ...any) {
	r.warned = true
	v.warnings = append(v.warnings, Warning{Rule: r.ID, Line: r.Line, Text: fmt.Sprintf(format, args...), StopsMany: r.stopsMany,
		chinese: i18n.Textf(format, args...).Chinese()})
}

// isImpossible reports whether the rule is provably never true. It returns false for a rule that
// can fail, because a failure affects the advice.
func (v *review) isImpossible(r *reviewedRule) bool {
	return r.test != nil && !isPossible(goal{r.condition, r.condition.root, true})
}

// reportVelocity warns if a rule reads payment counters but runs in neither of the phases "pre" and
// "in". A node counts payments only in those phases.
func (v *review) reportVelocity(r *reviewedRule) {
	if len(r.counters) == 0 || r.In(risk.PhasePre) || r.In(risk.PhaseIn) {
		return
	}
	i := slices.IndexFunc(r.reads, func(f *fact) bool { return f.isPaymentCounter || f.counter != nil })
	if i < 0 { // only its limit reads a counter
		return
	}
	v.warn(r, "%s counts only payments that are checked in phase pre or in, so it stays 0 if payments are checked only in phase %s; add pre and in to the rule's phases",
		r.reads[i].name, strings.Join(r.PhaseNames(), " or "))
}

func (v *review) reportMissingLimit(r *reviewedRule) {
	readsAmount := slices.ContainsFunc(r.reads, func(f *fact) bool { return f.name == "payment.amount" })
	if r.Advice == risk.Limit && r.amount == nil && readsAmount {
		v.warn(r, "tests payment.amount but names no limit, so each payment system applies its own cap; add the largest amount in the field limit")
	}
}

// reportEarlyDivision warns if a rule multiplies a quotient. It skips a / n * n, because that rounds
// a down on purpose.
func (v *review) reportEarlyDivision(r *reviewedRule) {
	isFound := false
	ast.PreOrderVisit(r.ast.NativeRep().Expr(), ast.NewExprVisitor(func(e ast.Expr) {
		if factors := operandsOf(e, operators.Multiply); factors != nil {
			isFound = isFound || losesFraction(factors[0], factors[1]) || losesFraction(factors[1], factors[0])
		}
	}))
	if isFound {
		v.warn(r, "integer division drops the fraction, so 16 / 20 * 100 is 0; multiply first, as in 16 * 100 / 20")
	}
}

// losesFraction reports whether quotient is a division by something other than the constant factor.
func losesFraction(quotient, factor ast.Expr) bool {
	operands := operandsOf(quotient, operators.Divide)
	if operands == nil {
		return false
	}
	divisor := operands[1]
	return divisor.Kind() != ast.LiteralKind || factor.Kind() != ast.LiteralKind || divisor.AsLiteral().Equal(factor.AsLiteral()) != types.True
}

// operandsOf returns the operands of e if it applies the operator, and nil otherwise.
func operandsOf(e ast.Expr, operator string) []ast.Expr {
	if e.Kind() != ast.CallKind || e.AsCall().FunctionName() != operator {
		return nil
	}
	return e.AsCall().Args()
}

// PhaseNames returns the names of the phases in which a rule runs.
func (r *Rule) PhaseNames() (names []string) {
	for phase := risk.PhasePre; phase < risk.Phases; phase++ {
		if r.In(phase) {
			names = append(names, phase.String())
		}
	}
	return names
}

// reportRedundant warns if, in each of r's phases, another rule makes r redundant.
func (v *review) reportRedundant(r *reviewedRule) {
	if r.Mode == Shadow || r.warned || r.test == nil || r.Limit != "" {
		return
	}
	var coveringRules []string
	for phase := risk.PhasePre; phase < risk.Phases; phase++ {
		if !r.In(phase) {
			continue
		}
		i := slices.IndexFunc(v.rules, func(other *reviewedRule) bool { return other.In(phase) && v.makesRedundant(other, r) })
		if i < 0 {
			return
		}
		if name := fmt.Sprintf("%q", v.rules[i].ID); !slices.Contains(coveringRules, name) {
			coveringRules = append(coveringRules, name)
		}
	}
	r.isRedundant = true
	v.warn(r, "never changes the advice: whenever it is true, %s gives the same or stricter advice; remove this rule or make its advice stricter", strings.Join(coveringRules, " or "))
}

// makesRedundant reports whether other is true whenever r is, with advice that covers r's duties. It
// returns false if other is itself redundant, so that the author can safely remove all reported
// rules at once.
func (v *review) makesRedundant(other, r *reviewedRule) bool {
	return other != r && other.Limit == "" && other.Mode != Shadow && !other.stopsMany && !other.isRedundant && other.test != nil &&
		other.Advice >= r.Advice && duty.Covers(other.Advice, r.Advice) && canAdviseAsMuch(other, r) && v.implies(r, other)
}

// canAdviseAsMuch reports whether other's advice cap is at least as high as r's.
//
// Each condition on listings tests a group of subjects, and each group has a cap. The rule's cap is
// the lowest of these; see [Program.Decide]. Adding subjects to a group never lowers its cap. So it
// is enough that each of other's groups contains one of r's groups.
func canAdviseAsMuch(other, r *reviewedRule) bool {
	for _, otherGroup := range other.listingGroups {
		if !slices.ContainsFunc(r.listingGroups, func(group subjects) bool { return otherGroup&subjectAny != 0 || group&^otherGroup == 0 }) {
			return false
		}
	}
	return true
}

// maxPairSteps limits the proofs about pairs of rules to about a second. In sets of a thousand
// rules or more, redundant rules may therefore be missed.
const maxPairSteps = 500_000

// implies reports whether other is provably true whenever r is.
func (v *review) implies(r, other *reviewedRule) bool {
	// r cannot constrain a payment field that it does not read. Facts about subjects are different,
	// because one can imply another.
	for _, f := range other.reads {
		if f.subjectSet == 0 && !slices.Contains(r.reads, f) {
			return false
		}
	}
	if v.proofStepsLeft <= 0 || r.indexKey.acceptsValueRejectedBy(&other.indexKey) {
		return false
	}
	p := prover{steps: min(maxProofSteps, v.proofStepsLeft)}
	stepsBefore := p.steps
	holds := !p.isPossible([]goal{{r.condition, r.condition.root, true}, {other.condition, other.condition.root, false}}, newPossibleValues())
	v.proofStepsLeft -= stepsBefore - p.steps
	return holds
}

// acceptsValueRejectedBy reports whether, for some fact, k accepts a value that o rejects. If so,
// k's rule does not imply o's rule. This shortcut avoids a proof for most pairs in a large set.
func (k *indexKeyChoice) acceptsValueRejectedBy(o *indexKeyChoice) bool {
	for i := range k.candidates {
		candidate := &k.candidates[i]
		for j := range o.candidates {
			other := &o.candidates[j]
			if candidate.fact == other.fact && (!isSubset(candidate.texts, other.texts) || !isSubset(candidate.nums, other.nums)) {
				return true
			}
		}
	}
	return false
}

func isSubset[T comparable](subset, set []T) bool {
	return !slices.ContainsFunc(subset, func(element T) bool { return !slices.Contains(set, element) })
}
