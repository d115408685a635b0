package repotest

import (
	"go/ast"
	"slices"
	"strings"
	"testing"
)

// bilingualPackages lists the packages whose errors are shown to users and therefore need a Chinese
// text. Errors that wrap another error with %w are exempt.
var bilingualPackages = []string{"api/partner", "client/listfile"}

func TestUserFacingErrorsAreBilingual(t *testing.T) {
	for _, s := range sources(t) {
		if s.test || !slices.Contains(bilingualPackages, s.packageDir) {
			continue
		}
		ast.Inspect(s.file, func(n ast.Node) bool {
			call, ok := n.(*ast.CallExpr)
			if !ok || len(call.Args) == 0 {
				return true
			}
			fn, _ := call.Fun.(*ast.SelectorExpr)
			if fn == nil {
				return true
			}
			pkg, _ := fn.X.(*ast.Ident)
			if pkg == nil || pkg.Name+"."+fn.Sel.Name != "errors.New" && pkg.Name+"."+fn.Sel.Name != "fmt.Errorf" {
				return true
			}
			if text, isLiteral := call.Args[0].(*ast.BasicLit); isLiteral && !strings.Contains(text.Value, "%w") {
				t.Errorf("%s: %s has no Chinese sentence; use problem.Errorf", s.fset.Position(call.Pos()), text.Value)
			}
			return true
		})
	}
}
