package rules

import (
	"slices"
	"strings"

	"cel.dev/cel-go/cel"
	"cel.dev/cel-go/common/ast"

	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// checkNames records a problem for each undeclared name, and returns true if there are none. It
// runs before cel-go's type checker, which would report only the first part of a dotted name.
func (c *compiler) checkNames(r *Rule, parsed *cel.Ast) bool {
	n := &nameChecker{compiler: c, rule: r, info: parsed.NativeRep().SourceInfo(), bound: map[string]int{}, ok: true}
	n.walk(parsed.NativeRep().Expr())
	return n.ok
}

type nameChecker struct {
	*compiler
	rule  *Rule
	info  *ast.SourceInfo
	bound map[string]int // loop variables in scope
	ok    bool
}

func (n *nameChecker) walk(e ast.Expr) {
	if name, root, ok := dottedName(e); ok {
		n.check(name, root)
		return
	}
	switch e.Kind() {
	case ast.SelectKind:
		n.walk(e.AsSelect().Operand())
	case ast.CallKind:
		call := e.AsCall()
		if call.IsMemberFunction() {
			n.walk(call.Target())
		}
		n.walkAll(call.Args())
	case ast.ListKind:
		n.walkAll(e.AsList().Elements())
	case ast.MapKind:
		for _, entry := range e.AsMap().Entries() {
			n.walk(entry.AsMapEntry().Key())
			n.walk(entry.AsMapEntry().Value())
		}
	case ast.ComprehensionKind:
		n.walkLoop(e)
	}
}

func (n *nameChecker) walkAll(list []ast.Expr) {
	for _, e := range list {
		n.walk(e)
	}
}

func (n *nameChecker) walkLoop(e ast.Expr) {
	loop := e.AsComprehension()
	n.walk(loop.IterRange())
	for _, name := range []string{loop.IterVar(), loop.IterVar2()} {
		if n.hides(name) {
			n.report(e, "loop variable %q hides a fact; rename the variable", name)
		}
		n.bound[name]++
		defer func() { n.bound[name]-- }()
	}
	n.bound[loop.AccuVar()]++
	defer func() { n.bound[loop.AccuVar()]-- }()
	n.walkAll([]ast.Expr{loop.AccuInit(), loop.LoopCondition(), loop.LoopStep(), loop.Result()})
}

// hides reports whether a loop variable would shadow a constant, or the first part of a fact's
// name.
func (n *nameChecker) hides(name string) bool {
	for _, known := range n.table.names {
		if first, _, _ := strings.Cut(known, "."); first == name {
			return true
		}
	}
	return false
}

// check reports a name that is neither a loop variable nor declared. Extra parts after a declared
// name, as in payee.level.x, are left to the type checker.
func (n *nameChecker) check(name string, root ast.Expr) {
	name = strings.TrimPrefix(name, ".")
	first, _, _ := strings.Cut(name, ".")
	if n.bound[first] > 0 {
		return
	}
	known := n.table.names
	for _, k := range known {
		if name == k || strings.HasPrefix(name, k+".") {
			return
		}
	}
	for _, prefix := range []string{risk.FactPrefix, CounterPrefix} {
		if slices.Contains(known, prefix+name) {
			n.report(root, "undeclared fact %q; write %s", name, prefix+name)
			return
		}
	}
	if values := valuesOfCounter(name, known); len(values) > 0 {
		n.report(root, "undeclared fact %q; this counter gives %s. For distinct, it needs the key distinct; with only: paid, it has no largest amount and no times",
			name, strings.Join(values, ", "))
		return
	}
	n.report(root, "undeclared fact %q%s", name, problem.SuggestText(name, known))
}

func (n *nameChecker) report(e ast.Expr, format string, args ...any) {
	n.ok = false
	offset := 0
	if at, found := n.info.GetOffsetRange(e.ID()); found {
		offset = int(at.Start)
	}
	n.errorAt(n.rule, offset, format, args...)
}

// dottedName returns the expression a.b.c as one name, and its first part.
func dottedName(e ast.Expr) (name string, root ast.Expr, ok bool) {
	switch e.Kind() {
	case ast.IdentKind:
		return e.AsIdent(), e, true
	case ast.SelectKind:
		s := e.AsSelect()
		name, root, ok = dottedName(s.Operand())
		return name + "." + s.FieldName(), root, ok
	}
	return "", nil, false
}
