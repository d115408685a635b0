package rules

import (
	"math"

	"cel.dev/cel-go/common/ast"
	"cel.dev/cel-go/common/operators"
)

// Arithmetic can fail, by an overflow or a division by zero. Its closures then set Facts.needsCEL,
// and the caller lets cel-go evaluate the whole expression. So a sum normally costs no allocation.

// checkedOperators return false if they are not sure of the result.
var checkedOperators = map[string]func(a, b int64) (int64, bool){
	operators.Add:      func(a, b int64) (int64, bool) { return a + b, (a+b > a) == (b > 0) },
	operators.Subtract: func(a, b int64) (int64, bool) { return a - b, (a-b < a) == (b > 0) },
	operators.Multiply: func(a, b int64) (int64, bool) { return a * b, math.Abs(float64(a)*float64(b)) < 1<<62 },
	operators.Divide:   func(a, b int64) (int64, bool) { return a / max(1, b), b > 0 },
	operators.Modulo:   func(a, b int64) (int64, bool) { return a % max(1, b), b > 0 },
}

// arithmetic returns a function for a call of one of checkedOperators, or nil.
func (c *closureCompiler) arithmetic(call ast.CallExpr) numFunc {
	compute := checkedOperators[call.FunctionName()]
	left, right := c.num(call.Args()[0]), c.num(call.Args()[1])
	if left == nil || right == nil {
		return nil
	}
	return func(f *Facts) int64 {
		result, isExact := compute(left(f), right(f))
		f.needsCEL = f.needsCEL || !isExact
		return result
	}
}
