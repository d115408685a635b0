package rules

import (
	"fmt"
	"strconv"
	"strings"

	"cel.dev/cel-go/cel"
	"cel.dev/cel-go/common/ast"
	"cel.dev/cel-go/common/operators"
	"cel.dev/cel-go/common/types"
)

// explainTypeError returns a helpful message if the expression with the given id compares a fact,
// such as payment.amount, with a value of the wrong type. cel-go's own message mentions only the
// types. For any other error, it returns "".
func (c *compiler) explainTypeError(parsed *cel.Ast, id int64) (text string) {
	ast.PreOrderVisit(parsed.NativeRep().Expr(), ast.NewExprVisitor(func(e ast.Expr) {
		if e.ID() != id || e.Kind() != ast.CallKind {
			return
		}
		switch call := e.AsCall(); call.FunctionName() {
		case operators.Equals, operators.NotEquals, operators.Less, operators.LessEquals, operators.Greater, operators.GreaterEquals:
			if text = c.suggestValue(call.Args()[0], call.Args()[1]); text == "" {
				text = c.suggestValue(call.Args()[1], call.Args()[0])
			}
		}
	}))
	return text
}

// suggestValue returns advice on how to write value so that it matches the fact's type, or "" if
// there is no advice.
func (c *compiler) suggestValue(factExpr, value ast.Expr) string {
	name, _, _ := dottedName(factExpr)
	f := c.table.byName[name]
	if f == nil || value.Kind() != ast.LiteralKind {
		return ""
	}
	switch v := value.AsLiteral().(type) {
	case types.String:
		if _, err := strconv.ParseInt(string(v), 10, 64); f.num != nil && err == nil {
			return name + " is a number; leave out the quotes"
		}
	case types.Double:
		if f.num != nil && strings.Contains(name, "amount") {
			return name + " is a whole number, in minor units of the currency: 1 yuan is 100"
		}
		if f.num != nil {
			return name + " is a whole number; write the value without a decimal point"
		}
	case types.Int:
		if f.text != nil {
			return fmt.Sprintf(`%s is a string; write "%d" in quotes`, name, int64(v))
		}
	}
	return ""
}
