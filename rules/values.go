package rules

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"cel.dev/cel-go/common/ast"
	"cel.dev/cel-go/common/operators"
	"cel.dev/cel-go/common/overloads"

	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// reportImpossibleValues warns if a rule compares a fact, such as payment.hour, with a value that the fact
// can never have.
func (v *review) reportImpossibleValues(r *reviewedRule) {
	if r.Code != 0 && !isRiskCode(int64(r.Code)) {
		v.warn(r, "code %d is not a PCAC merchant risk type; the nearest is %d", r.Code, NearestRiskCode(int64(r.Code)))
	}
	c := &valueReview{condition: r.condition, loops: map[string]string{}, yuanAmountsInReason: amountsInYuan(r.ReasonEN + "\n" + r.ReasonZH)}
	ast.PreOrderVisit(c.root, ast.NewExprVisitor(c.visit))
	for _, text := range c.warnings {
		v.warn(r, "%s", text)
	}
}

// valueReview checks the values in one expression.
type valueReview struct {
	*condition
	loops               map[string]string // maps a loop variable to its list, such as payee.codes
	yuanAmountsInReason map[int64]bool    // yuan amounts mentioned in the rule's reason text
	warnings            []i18n.Text
}

func (c *valueReview) report(format string, args ...any) {
	if len(c.warnings) >= risk.MaxRuleNodes { // a long list can have thousands of wrong values
		return
	}
	text := i18n.Textf(format, args...)
	if !slices.ContainsFunc(c.warnings, func(other i18n.Text) bool { return other.String() == text.String() }) {
		c.warnings = append(c.warnings, text)
	}
}

func (c *valueReview) visit(e ast.Expr) {
	if e.Kind() == ast.ComprehensionKind {
		loop := e.AsComprehension()
		if f := c.fact(loop.IterRange()); f != nil && f.codes != nil {
			c.loops[loop.IterVar()] = f.name
		}
		return
	}
	if e.Kind() != ast.CallKind {
		return
	}
	if operand, texts := c.textComparison(e); operand != nil {
		c.reviewWords(operand, texts.words)
		return
	}
	if operand, spans := c.numberComparison(e); operand != nil {
		c.reviewNumbers(e, operand, spans)
		return
	}
	call := e.AsCall()
	switch call.FunctionName() {
	case operators.In:
		code, ok := c.constant(call.Args()[0])
		if f := c.fact(call.Args()[1]); ok && f != nil && f.codes != nil {
			c.reviewCode(f.name, code)
		}
	case overloads.StartsWith, overloads.EndsWith, overloads.Contains:
		c.reviewSubstringCall(call)
	case operators.Less, operators.LessEquals, operators.Greater, operators.GreaterEquals:
		c.reviewOrderOfWords(call)
	}
}

// reviewWords warns about words that are not in the fact's vocabulary.
func (c *valueReview) reviewWords(operand ast.Expr, words []string) {
	f := c.fact(operand)
	if f != nil && f.declared != nil {
		c.reviewDeclaredWords(f, words)
	}
	if f == nil || vocabularies[f.name] == nil {
		return
	}
	vocab := vocabularies[f.name]
	for _, word := range words {
		if !vocab.knows(word) {
			c.report("%s is compared with %q, which is not a %s; %s", f.name, word, i18n.Textf(vocab.name), vocab.suggest(word))
		}
	}
}

// reviewSubstringCall warns about a call of startsWith, endsWith or contains that matches no valid word.
func (c *valueReview) reviewSubstringCall(call ast.CallExpr) {
	if !call.IsMemberFunction() {
		return
	}
	f := c.fact(call.Target())
	text, ok := literalText(call.Args()[0])
	if !ok || f == nil || vocabularies[f.name] == nil || vocabularies[f.name].isValid != nil {
		return
	}
	vocab, wanted := vocabularies[f.name], substringTest{call.FunctionName(), text}
	if !slices.ContainsFunc(vocab.words, func(word string) bool { _, ok := wanted.matchingSpelling(word); return ok }) {
		c.report("%s.%s(%q) is never true, because no %s matches; %s", f.name, call.FunctionName(), text, i18n.Textf(vocab.name), vocab.suggest(text))
	}
}

// reviewNumbers warns about a number outside the fact's range, and about a comparison that is never
// true.
func (c *valueReview) reviewNumbers(e, operand ast.Expr, spans []span) {
	if codes := c.loops[identName(operand)]; codes != "" {
		for _, v := range comparedValues(e, spans) {
			c.reviewCode(codes, v)
		}
		if !slices.ContainsFunc(slices.Concat(merchantRiskCodes(), personCodes()), func(code int64) bool { return containsNumber(spans, code) }) {
			c.report("%s matches no PCAC merchant risk type (1 to 47 and 99); correct the number", c.partText(e))
		}
		return
	}
	f := c.fact(operand)
	if f == nil {
		return
	}
	possible := possibleNumbers(f)
	for _, v := range comparedValues(e, spans) {
		if !containsNumber(possible, v) {
			c.report("%s is compared with %d, but its value is always %s; correct the number", f.name, v, rangeText(f))
			return
		}
	}
	if len(intersect(possible, spans)) == 0 {
		c.report("%s is never true, because %s is %s; correct the number", c.partText(e), f.name, rangeText(f))
	}
	if f.name == "payment.amount" {
		c.warnIfAmountInYuan(e.AsCall().Args())
	}
}

// comparedValues returns the constants in a comparison with ==, != or in. It returns nil for any
// other comparison.
func comparedValues(e ast.Expr, spans []span) (values []int64) {
	switch e.AsCall().FunctionName() {
	case operators.NotEquals:
		spans = complement(spans)
	case operators.Equals, operators.In:
	default:
		return nil
	}
	for _, s := range spans {
		values = append(values, s.low)
	}
	return values
}

func identName(e ast.Expr) string {
	if e.Kind() != ast.IdentKind {
		return ""
	}
	return e.AsIdent()
}

// rangeText describes the value range of a numeric fact.
func rangeText(f *fact) i18n.Text {
	if d := f.declared; d != nil {
		return i18n.Textf("%d to %d, or %d by default", d.low, d.high, d.defaultValue)
	}
	switch f.name {
	case "payment.hour":
		return i18n.Textf("0 to 23, or -1 if the time is unknown")
	case "payment.weekday":
		return i18n.Textf("1 (Monday) to 7 (Sunday), or -1 if the time is unknown")
	}
	possible := possibleNumbers(f)
	if _, attribute, _ := strings.Cut(f.name, "."); attribute == "level" {
		return i18n.Textf("1 (most serious) to 3, or 0 if nothing is listed")
	}
	if possible[0].high == allNumbers[0].high {
		return i18n.Textf("0 or more")
	}
	return i18n.Textf("%d to %d", possible[0].low, possible[0].high)
}

func (c *valueReview) reviewCode(codes string, code int64) {
	if isRiskCode(code) && risk.IsVictimType(uint16(code)) {
		c.report("%s never contains %d, which is a risk type for victims; use %s.victim", codes, code, strings.TrimSuffix(codes, ".codes"))
	}
	if !isRiskCode(code) {
		c.report("%s is compared with %d, which is not a PCAC merchant risk type; the nearest is %d", codes, code, NearestRiskCode(code))
	}
}

// NearestRiskCode returns the merchant risk code with the smallest edit distance to code. Ties go
// to the numerically closest. The codes are defined by the Payment & Clearing Association of China
// (PCAC).
func NearestRiskCode(code int64) int64 {
	bestCode, minDifference := int64(0), int64(math.MaxInt64)
	for _, validCode := range merchantRiskCodes() {
		difference := 1_000*int64(problem.EditDistance(fmt.Sprint(code), fmt.Sprint(validCode))) + min(999, max(code-validCode, validCode-code))
		if difference < minDifference {
			bestCode, minDifference = validCode, difference
		}
	}
	return bestCode
}
