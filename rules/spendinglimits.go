package rules

import (
	"cmp"
	"slices"
	"strings"

	"cel.dev/cel-go/common/ast"
	"cel.dev/cel-go/common/operators"

	"github.com/risknet/risknet/risk"
)

// SpendingLimits returns the enforced rules that stop a payment because too much has been paid. p may be nil.
func (p *Program) SpendingLimits() (limits []*Rule) {
	if p == nil {
		return nil
	}
	for _, r := range p.rules {
		if p.capsPaidAmount(r) && r.Mode == On && r.Advice > risk.Observe {
			limits = append(limits, r.Rule)
		}
	}
	return limits
}

func (p *Program) capsPaidAmount(r *compiledRule) bool {
	return p.table.followsPaid(r.ast.NativeRep().Expr(), true) ||
		r.amount != nil && p.table.followsPaid(r.amount.ast.NativeRep().Expr(), false)
}

// emptyPaidCounters returns the paid counters among facts, as they are at a subject's first payment. Without
// them, a limit that requires its counter to be present would stop no payment of the sample.
func emptyPaidCounters(facts []*fact) (readings []Reading) {
	for _, f := range facts {
		if f.counter != nil && f.counter.Only == Paid {
			readings = append(readings, Reading{ID: f.counter.ID, Present: true})
		}
	}
	slices.SortFunc(readings, func(a, b Reading) int { return cmp.Compare(a.ID, b.ID) })
	return readings
}

// reversingOperand maps an operator to the position of the operand whose rise lowers the result.
var reversingOperand = map[string]int{
	operators.LogicalNot: 0, operators.Negate: 0, operators.Less: 0, operators.LessEquals: 0,
	operators.Subtract: 1, operators.Divide: 1, operators.Greater: 1, operators.GreaterEquals: 1,
}

// followsPaid reports whether a larger paid amount can raise e, or else lower it. A condition rises when it becomes true.
func (t *factCatalog) followsPaid(e ast.Expr, rises bool) bool {
	if e.Kind() == ast.IdentKind {
		return rises && t.byName[e.AsIdent()].isPaidAmount()
	}
	operator := e.AsCall().FunctionName() // empty if e is no call
	if slices.Contains([]string{operators.Equals, operators.NotEquals, operators.In, operators.Modulo}, operator) {
		return false
	}
	reversing, canReverse := reversingOperand[operator]
	for i, operand := range e.AsCall().Args() {
		if t.followsPaid(operand, rises != (canReverse && i == reversing)) {
			return true
		}
	}
	return false
}

// isPaidAmount returns false if f is nil.
func (f *fact) isPaidAmount() bool {
	if f != nil && f.counter != nil {
		return f.counter.Only == Paid && strings.HasSuffix(f.name, ".amount")
	}
	return f != nil && strings.HasSuffix(f.name, ".paid_amount_today") && f.isAboutToday
}
