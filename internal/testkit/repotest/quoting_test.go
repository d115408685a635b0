package repotest

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

var (
	// handQuotedFlag matches a flag whose value is put between quotes by a format or a concatenation.
	handQuotedFlag = regexp.MustCompile(`--[a-z-]+[ =](?:(?:'|\\")(?:[^'" ]*%|"$)|%(?:\[\d\])?q)`)
	columnValue    = regexp.MustCompile(`--column %`)
)

// People paste suggested commands into a shell, and the title of a column comes from somebody else's file.
func TestSuggestedFlagsAreQuotedForTheShell(t *testing.T) {
	for _, s := range sources(t) {
		if s.test || filepath.ToSlash(s.path) == "replay/payments.go" { // it suggests only fixed names
			continue
		}
		for _, place := range unquotedFlagValues(s.file) {
			t.Errorf("%s suggests a flag that a shell may misread; use problem.ShellQuote or problem.Mapping", s.fset.Position(place))
		}
	}
}

func TestUnquotedFlagValuesAreFound(t *testing.T) {
	for call, want := range map[string]int{
		`f("add --sheet '%s'", name)`:                  1,
		`f("add --sheet %q", name)`:                    1,
		`f("add --sheet '" + name + "'")`:              1,
		`f("add --column %s=-", title)`:                1,
		`f("add --column %s", problem.Mapping{a, b})`:  0,
		`f("such as --column 'contact number=phone'")`: 0,
	} {
		file, err := parser.ParseFile(token.NewFileSet(), "", "package p; var _ = "+call, 0)
		if err != nil {
			t.Fatal(err)
		}
		if got := len(unquotedFlagValues(file)); got != want {
			t.Errorf("%s: found %d, want %d", call, got, want)
		}
	}
}

func unquotedFlagValues(file *ast.File) (places []token.Pos) {
	ast.Inspect(file, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.BasicLit:
			if handQuotedFlag.MatchString(n.Value) {
				places = append(places, n.Pos())
			}
		case *ast.CallExpr:
			values := 0
			for _, arg := range n.Args {
				if literal, ok := arg.(*ast.BasicLit); ok {
					values += len(columnValue.FindAllString(literal.Value, -1))
				} else if strings.HasPrefix(types.ExprString(arg), "problem.Mapping{") {
					values--
				}
			}
			if values > 0 {
				places = append(places, n.Pos())
			}
		}
		return true
	})
	return places
}
