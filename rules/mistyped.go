package rules

import (
	"strconv"
	"strings"

	"cel.dev/cel-go/cel"
	"cel.dev/cel-go/common/ast"
	"cel.dev/cel-go/common/operators"
	"cel.dev/cel-go/common/types"

	"github.com/risknet/risknet/internal/i18n"
)

// explainTypeError returns a helpful message if the expression with the given id compares a fact,
// such as payment.amount, with a value of the wrong type. cel-go's own message mentions only the
// types. For any other error, it returns "".
func (c *compiler) explainTypeError(parsed *cel.Ast, id int64) (text i18n.Text) {
	ast.PreOrderVisit(parsed.NativeRep().Expr(), ast.NewExprVisitor(func(e ast.Expr) {
		if e.ID() != id || e.Kind() != ast.CallKind {
			return
		}
		switch call := e.AsCall(); call.FunctionName() {
		case operators.Equals, operators.NotEquals, operators.Less, operators.LessEquals, operators.Greater, operators.GreaterEquals:
			if text = c.suggestValue(call.Args()[0], call.Args()[1]); text.String() == "" {
				text = c.suggestValue(call.Args()[1], call.Args()[0])
			}
		}
	}))
	return text
}

// suggestValue returns advice on how to write value so that it matches the fact's type, or "" if
// there is no advice.
func (c *compiler) suggestValue(factExpr, value ast.Expr) i18n.Text {
	name, _, _ := dottedName(factExpr)
	f := c.table.byName[name]
	if f == nil || value.Kind() != ast.LiteralKind {
		return i18n.Text{}
	}
	switch v := value.AsLiteral().(type) {
	case types.String:
		if _, err := strconv.ParseInt(string(v), 10, 64); f.num != nil && err == nil {
			return i18n.Textf("%s is a number; leave out the quotes", name)
		}
	case types.Double:
		if f.num != nil && strings.Contains(name, "amount") {
			return i18n.Textf("%s is a whole number, in minor units of the currency: 1 yuan is 100", name)
		}
		if f.num != nil {
			return i18n.Textf("%s is a whole number; write the value without a decimal point", name)
		}
	case types.Int:
		if f.text != nil {
			return i18n.Textf(`%s is a string; write "%d" in quotes`, name, int64(v))
		}
	}
	return i18n.Text{}
}
