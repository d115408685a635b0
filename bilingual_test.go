package risknet

import (
	"go/ast"
	"go/token"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"unicode"
)

// formatVerb matches a verb of a format, such as %d or %[2]s.
var formatVerb = regexp.MustCompile(`%(?:\[(\d+)\])?[-+# 0-9.]*(?:\[(\d+)\])?([a-zA-Z%])`)

// verbsByArgument maps each 1-based argument index of a format to its verb, such as "d" for %d.
func verbsByArgument(format string) map[int]string {
	verbs, next := map[int]string{}, 1
	for _, match := range formatVerb.FindAllStringSubmatch(format, -1) {
		if match[3] == "%" {
			continue
		}
		if number := match[1] + match[2]; number != "" {
			next, _ = strconv.Atoi(number)
		}
		verbs[next] = match[3]
		next++
	}
	return verbs
}

// constantText returns the value of a string constant. It returns false for any other expression.
func constantText(expr ast.Expr) (string, bool) {
	switch expr := expr.(type) {
	case *ast.BasicLit:
		text, err := strconv.Unquote(expr.Value)
		return text, err == nil
	case *ast.BinaryExpr:
		left, isLeftConstant := constantText(expr.X)
		right, isRightConstant := constantText(expr.Y)
		return left + right, isLeftConstant && isRightConstant && expr.Op == token.ADD
	}
	return "", false
}

// isBilingualConstructor reports whether a function's parameters end like those of
// bilingual.Errorf: (chinese, english string, args ...any).
func isBilingualConstructor(fn *ast.FuncDecl) bool {
	var names []string
	for _, param := range fn.Type.Params.List {
		for _, name := range param.Names {
			names = append(names, name.Name)
		}
	}
	return strings.HasSuffix(strings.Join(names, " "), "chinese english args")
}

// go vet checks the English format of a bilingual error. This test checks the Chinese format.
func TestChineseFormatsMatchArguments(t *testing.T) {
	constructors := map[string]int{} // function name -> index of the Chinese argument
	for _, s := range sources(t) {
		for _, decl := range s.file.Decls {
			if fn, ok := decl.(*ast.FuncDecl); ok && isBilingualConstructor(fn) {
				constructors[s.file.Name.Name+"."+fn.Name.Name] = fn.Type.Params.NumFields() - 3
			}
		}
	}
	calls := 0
	for _, s := range sources(t) {
		ast.Inspect(s.file, func(n ast.Node) bool {
			call, ok := n.(*ast.CallExpr)
			if !ok {
				return true
			}
			name := s.file.Name.Name + "."
			switch fn := call.Fun.(type) {
			case *ast.Ident:
				name += fn.Name
			case *ast.SelectorExpr:
				if pkg, ok := fn.X.(*ast.Ident); ok {
					name = pkg.Name + "." + fn.Sel.Name
				}
			}
			index, isConstructor := constructors[name]
			if !isConstructor || call.Ellipsis.IsValid() {
				return true
			}
			calls++
			if problem := validateChineseFormat(call.Args[index], call.Args[index+1], len(call.Args)-index-2); problem != "" {
				t.Errorf("%s: the Chinese sentence %s", s.fset.Position(call.Pos()), problem)
			}
			return true
		})
	}
	if calls < 10 {
		t.Errorf("got %d calls of bilingual constructors, want at least 10", calls)
	}
}

func isHan(r rune) bool { return unicode.Is(unicode.Han, r) }

func validateChineseFormat(chineseArg, englishArg ast.Expr, argCount int) string {
	chinese, isChineseConstant := constantText(chineseArg)
	english, isEnglishConstant := constantText(englishArg)
	switch {
	case !isChineseConstant || !isEnglishConstant:
		return "must be a string literal, as must the English sentence"
	case !strings.ContainsFunc(chinese, isHan) && strings.ContainsFunc(formatVerb.ReplaceAllString(chinese, ""), unicode.IsLetter):
		return "has no Chinese character"
	}
	englishVerbs := verbsByArgument(english)
	for index, chineseVerb := range verbsByArgument(chinese) {
		isSameVerb := chineseVerb == englishVerbs[index] || chineseVerb == "v" || strings.Contains("sqvw", chineseVerb) && strings.Contains("sqvw", englishVerbs[index])
		if index > argCount || englishVerbs[index] != "" && !isSameVerb || chineseVerb == "w" {
			return "formats argument " + strconv.Itoa(index) + " as %" + chineseVerb + ", but the English sentence uses %" + englishVerbs[index]
		}
	}
	return ""
}

// bilingualPackages lists the packages whose errors are shown to users and therefore need a Chinese
// text. Errors that wrap another error with %w are exempt.
var bilingualPackages = []string{"partner", "client/listfile"}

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
			if text, isConstant := constantText(call.Args[0]); isConstant && !strings.Contains(text, "%w") {
				t.Errorf("%s: %q has no Chinese sentence; use bilingual.Errorf", s.fset.Position(call.Pos()), text)
			}
			return true
		})
	}
}
