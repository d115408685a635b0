package rules

import (
	"cel.dev/cel-go/cel"

	"github.com/risknet/risknet/risk"
)

// limitsProtocol is the first protocol in which the hub's rules may have a limit or a public reason.
const limitsProtocol = 9

// compiledLimit computes the amount up to which a rule lets a payment through.
type compiledLimit struct {
	closure    numFunc // may be nil
	celProgram cel.Program
	ast        *cel.Ast
}

// addLimit compiles a rule's limit, or reports its problems.
func (c *compiler) addLimit(rule *compiledRule) {
	expression := &Rule{ID: rule.ID, When: rule.Limit, when: rule.limit}
	checked := c.checkExpression(expression)
	if offset, message := c.reader.findYAMLChange(expression, true); checked != nil && message.String() != "" {
		c.errorAt(expression, offset, "%s", message)
	}
	if checked == nil || !c.checkCost(expression, checked) {
		return
	}
	if !checked.OutputType().IsExactType(cel.IntType) {
		c.errorAt(expression, 0, "limit must be a whole number of minor units, but its type is %s", checked.OutputType())
		return
	}
	celProgram, err := c.env.Program(checked, celOptions(c.isLong)...)
	if err != nil {
		c.errorAt(expression, 0, "failed to prepare the expression for evaluation: %v", err)
		return
	}
	closures := &closureCompiler{ast: checked.NativeRep(), table: c.table, allowsArithmetic: true}
	rule.amount = &compiledLimit{closure: closures.num(closures.ast.Expr()), celProgram: celProgram, ast: checked}
	rule.addNeededFacts(closures)
	rule.listingsRead |= closures.listingsRead()
}

// neededProtocol is like [Program.NeededProtocol], for the facts that l reads. l may be nil.
func (l *compiledLimit) neededProtocol(t *factCatalog) (protocol uint32, fact string) {
	if l == nil {
		return 0, ""
	}
	c := &closureCompiler{ast: l.ast.NativeRep(), table: t}
	for _, name := range c.factsIn(c.ast.Expr()) {
		if needed := t.byName[name].protocol; needed > protocol {
			protocol, fact = needed, name
		}
	}
	return protocol, fact
}

// compute returns no amount if l is nil or fails. The rule then stops the payment whatever its amount.
func (l *compiledLimit) compute(t *factCatalog, f *Facts, isStandard bool) risk.AmountLimit {
	if l == nil {
		return risk.AmountLimit{}
	}
	if !isStandard {
		original := f.Payment
		defer func() { f.Payment = original }()
		useStandardWords(&f.Payment)
	}
	if l.closure != nil {
		f.needsCEL = false
		if amount := l.closure(f); !f.needsCEL {
			return risk.AmountLimit{Amount: max(0, amount), IsSet: true}
		}
	}
	value, _, err := l.celProgram.Eval(activation{t, f})
	if err != nil {
		return risk.AmountLimit{}
	}
	amount, isNumber := value.Value().(int64)
	return risk.AmountLimit{Amount: max(0, amount), IsSet: isNumber}
}

func useStandardWords(p *risk.Payment) {
	for _, field := range wordFields {
		if standard, ok := field.vocabulary.Canonical(*field.value(p)); ok {
			*field.value(p) = standard
		}
	}
}

// limit returns the amount that an answer would have if only these rules spoke.
func (d *Decision) limit() risk.AmountLimit {
	var limits risk.Limits
	for i := range d.Fired {
		limits.Add(d.Given[i], d.Limits[i])
	}
	return limits.Smallest()
}
